package runcheck

import (
	"io"
	"io/fs"
	"path"
	"runtime"
	"strings"

	"al.essio.dev/pkg/shellescape"

	"vcn/internal/plaintext"
)

// hasModes is false where files have no executable bit. There the upload gives scripts one.
var hasModes = runtime.GOOS != "windows"

// script is the beginning of a file that is sent.
type script struct {
	name    string
	raw     string
	text    string // UTF-8 with "\n"
	isWhole bool
}

// readScript reads a file that a command needs. It is false if its content in the cluster is not known.
func (c *checker) readScript(p process, word string) (script, bool) {
	name, ok := c.findFile(p, word)
	if !ok || c.anyFileEdited {
		return script{}, false
	}
	file, err := c.Files.Open(name)
	if err != nil {
		return script{}, false
	}
	defer file.Close()
	raw, err := io.ReadAll(io.LimitReader(file, scriptBytesMax))
	return script{name, string(raw), string(plaintext.Decode(raw)), len(raw) < scriptBytesMax}, err == nil
}

// interpreter returns the program that the first line names, also through env, and that line's words.
func (s script) interpreter() (program string, words []string) {
	line, _, _ := strings.Cut(s.text, "\n")
	line, ok := strings.CutPrefix(line, "#!")
	if words = strings.Fields(line); !ok || len(words) == 0 {
		return "", nil
	}
	if path.Base(words[0]) == "env" && len(words) == 2 {
		return words[1], words
	}
	return words[0], words
}

// foreignSystem returns the system that a compiled program is for, or "" if nodes may run it.
func (s script) foreignSystem() string {
	const elfMachine, arm64 = 18, "\xb7\x00"
	switch {
	case strings.HasPrefix(s.raw, "\xcf\xfa\xed\xfe"), strings.HasPrefix(s.raw, "\xca\xfe\xba\xbe\x00\x00\x00"):
		return "macOS"
	case strings.HasPrefix(s.raw, "MZ") && strings.Contains(s.raw, "PE\x00\x00"):
		return "Windows"
	case strings.HasPrefix(s.raw, "\x7fELF") && strings.HasPrefix(s.raw[min(elfMachine, len(s.raw)):], arm64):
		return "ARM"
	}
	return ""
}

// checkEncoding warns of a byte order mark, of UTF-16, and of the line ends of Windows if they do harm.
func (c *checker) checkEncoding(p process, s script, lineEndsHarm bool) {
	fault := ""
	switch {
	case strings.HasPrefix(s.raw, "\xff\xfe"), strings.HasPrefix(s.raw, "\xfe\xff"):
		fault = "is in UTF-16"
	case strings.HasPrefix(s.raw, "\ufeff"):
		fault = "begins with a byte order mark (BOM)"
	case lineEndsHarm:
		fault = "has the line ends of Windows (CRLF)"
	}
	if fault != "" {
		c.warn(p, "%s %s; save it as plain UTF-8 with LF, or run: dos2unix %s", s.name, fault, shellescape.Quote(s.name))
	}
}

// firstCommandHasCRLF ignores comments, and what later lines may have as data.
func (s script) firstCommandHasCRLF() bool {
	for line := range strings.Lines(s.raw) {
		if line != "\n" && !strings.HasPrefix(strings.TrimSpace(line), "#") {
			return strings.HasSuffix(line, "\r\n")
		}
	}
	return false
}

// checkShellFile checks a script that a shell is told to read.
func (c *checker) checkShellFile(p process, word string) {
	if c.rolls["conda"] && isOneOf(word, "activate deactivate") { // the roll has these files in PATH
		c.assumeAnything(p)
		return
	}
	s, ok := c.readScript(p, word)
	if !ok {
		c.assumeAnything(p)
		return
	}
	c.checkShellScript(p, s)
}

func (c *checker) checkShellScript(p process, s script) {
	c.checkEncoding(p, s, s.firstCommandHasCRLF())
	if !s.isWhole {
		c.assumeAnything(p)
		return
	}
	c.checkShell(p, s.name, s.text)
}

// isOwnProgram reports whether a word without a directory means a program of the directory.
// It warns if PATH will not lead there.
func (c *checker) isOwnProgram(p process, word string) bool {
	if c.lookUp(word) != regular || p.dirChanged || isCommonProgram(word) {
		return false
	}
	if p.searchesDir {
		return true
	}
	// Without an extension the name may also be that of a node's program.
	mayBeInstalled := !strings.Contains(word, ".") && (c.mayHaveOtherPrograms(p) || !c.isExecutable(word))
	if mayBeInstalled || p.pathChanged || c.touched[word] {
		return false
	}
	c.warn(p, "%s runs %s, and programs are not sought in the directory; write %s", p.at, word, spelledLike("./", word))
	return true
}

func (c *checker) isExecutable(name string) bool {
	info, err := fs.Stat(c.Files, name)
	return err == nil && info.Mode()&0o100 != 0
}

// checkExecutable checks a file that the kernel starts. It reports whether it has read the file's commands.
func (c *checker) checkExecutable(p process, word string) bool {
	s, ok := c.readScript(p, word)
	if !ok {
		return false
	}
	if system := s.foreignSystem(); system != "" {
		if !c.anyFileMade {
			c.warn(p, "%s is a program for %s, and nodes have Linux on x86-64; build it in the cluster, with %s", s.name, system, c.rollsFlag("devel"))
		}
		return false
	}
	if hasModes && !c.isExecutable(s.name) && !c.modesChanged && !c.anyFileMade {
		c.warn(p, "%s runs %s, which is not executable; run: chmod +x %s", p.at, word, shellescape.Quote(s.name))
	}
	if strings.Contains(s.text, "\x00") {
		return false
	}
	// The kernel takes a carriage return for a part of the interpreter's name.
	program, _ := s.interpreter()
	firstLine, _, _ := strings.Cut(s.raw, "\n")
	c.checkEncoding(p, s, program != "" && strings.HasSuffix(firstLine, program+"\r"))
	return c.checkInterpreted(p.child(), s)
}

// checkInterpreted checks the interpreter of a script, and its commands if that is a shell. It reports whether it is one.
func (c *checker) checkInterpreted(p process, s script) bool {
	program, words := s.interpreter()
	p.at = position{s.name, 1}
	if name := systemProgram(program); name != "" {
		c.checkInstalled(p, name)
	} else if isAbsolute(program) && !c.mayExist(program) && !c.mayBeMade(program) {
		c.warn(p, "%s needs %s, which the cluster does not have; write #!/usr/bin/env %s", p.at, program, path.Base(program))
	}
	if len(words) > 0 && !isOneOf(path.Base(program), "sh bash dash") {
		return false
	}
	c.checkShellScript(p, s)
	return true
}
