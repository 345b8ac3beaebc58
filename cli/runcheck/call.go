package runcheck

import (
	"path"
	"strings"

	"vcn/internal/lazyregexp"
)

// wrapper is a program that runs the command behind its own options.
type wrapper struct {
	switches string // options without a value
	valued   string // options whose value is the next word
	operands int    // words between the options and the command
}

var mpirun = wrapper{
	switches: "--oversubscribe --use-hwthread-cpus --report-bindings",
	valued:   "-n -np --np -N -x -H -host --host -hostfile --hostfile -machinefile --map-by --bind-to",
}

var wrappers = map[string]wrapper{
	"command": {switches: "-p"},
	"env":     {switches: "-i --ignore-environment", valued: "-u --unset"},
	"exec":    {},
	"ionice":  {valued: "-c -n"},
	"mpiexec": mpirun,
	"mpirun":  mpirun,
	"nice":    {valued: "-n --adjustment"},
	"nohup":   {},
	"setsid":  {switches: "-f --fork -w --wait"},
	"stdbuf":  {switches: "-oL -eL", valued: "-i -o -e"},
	"taskset": {switches: "-c --cpu-list", operands: 1},
	"time":    {switches: "-a -p -v --verbose", valued: "-f -o --format --output"},
	"timeout": {switches: "-v --foreground --preserve-status --verbose", valued: "-k -s --kill-after --signal", operands: 1},
}

// interpreters have the file of their program as the first operand.
var interpreters = map[string]wrapper{
	"python":  {switches: "-B -E -I -O -OO -s -u", valued: "-W -X"},
	"Rscript": {switches: "--vanilla --no-save --no-restore --verbose"},
	"perl":    {switches: "-w"},
	"julia":   {valued: "-p -t"},
	"node":    {},
	"ruby":    {},
}

var (
	pythonName   = lazyregexp.New(`^python[\d.]*$`)
	withNumber   = lazyregexp.New(`^-[a-z]?-?\d+$`)
	shellOptions = lazyregexp.New(`^[-+][aceflouvxE]+$`)
)

// skipOptions returns the words behind the options and operands. It returns nil if an option is not known.
func (w wrapper) skipOptions(words []string) []string {
	for len(words) > 0 && strings.HasPrefix(words[0], "-") {
		option := words[0]
		words = words[1:]
		if option == "--" {
			break
		}
		name, _, hasValue := strings.Cut(option, "=")
		switch {
		case isOneOf(option, w.switches), withNumber.MatchString(option), hasValue && isOneOf(name, w.valued):
		case isOneOf(option, w.valued) && len(words) > 0:
			words = words[1:]
		default:
			return nil
		}
	}
	return words[min(w.operands, len(words)):]
}

// checkCall checks a simple command.
func (c *checker) checkCall(p process, words []string) {
	if len(words) == 0 {
		return
	}
	name := systemProgram(words[0])
	if name == "" || c.isOwnProgram(p, words[0]) {
		c.checkOperands(p, words[1:])
		if !c.checkExecutable(p, words[0]) {
			c.noteEffects(p, words)
		}
		return
	}
	c.checkInstalled(p, name)
	if pythonName.MatchString(name) {
		name = "python"
	}
	w, isWrapper := wrappers[name]
	switch {
	case isWrapper:
		c.checkWrapped(p, name, w, words)
	case isOneOf(name, "sh bash dash"):
		c.checkShellCall(p, words)
	case isOneOf(name, ". source") && len(words) > 1:
		c.checkShellFile(p, words[1])
	case name == "sbatch":
		c.checkSbatch(p, words[1:])
	case isOneOf(name, "srun salloc"):
		c.checkSrun(p, name, words[1:])
	default:
		if interpreter, ok := interpreters[name]; ok {
			if rest := interpreter.skipOptions(words[1:]); len(rest) > 0 {
				c.findFile(p, rest[0])
			}
		}
		if !isOneOf(name, "echo printf grep sed ssh "+testsOperands) {
			c.checkOperands(p, words[1:])
		}
		c.noteEffects(p, words)
	}
}

// systemProgram returns the name of the node's program that a word means. It returns "" for another path.
func systemProgram(word string) string {
	dir, name := path.Split(word)
	if !isKnown(word) || strings.Contains(word, `\`) || dir != "" && !isOneOf(dir, "/bin/ /usr/bin/") {
		return ""
	}
	return name
}

func (c *checker) checkWrapped(p process, name string, w wrapper, words []string) {
	rest := w.skipOptions(words[1:])
	if rest == nil {
		c.noteEffects(p, words)
		return
	}
	if name != "command" {
		p = p.child()
	}
	for name == "env" && len(rest) > 0 && isAssignment(rest[0]) {
		variable, _, _ := strings.Cut(rest[0], "=")
		p.setVariable(variable)
		rest = rest[1:]
	}
	p.searchesDir = w == mpirun
	c.checkCall(p, rest)
}

// checkShellCall checks sh FILE and sh -c TEXT.
func (c *checker) checkShellCall(p process, words []string) {
	rest, hasText := words[1:], false
	for len(rest) > 0 && (shellOptions.MatchString(rest[0]) || isOneOf(rest[0], "-- --login --norc --noprofile --posix")) {
		option := rest[0]
		rest = rest[1:]
		if shellOptions.MatchString(option) {
			hasText = hasText || strings.Contains(option, "c")
			rest = rest[min(strings.Count(option, "o"), len(rest)):]
		}
	}
	p = p.child()
	switch {
	case len(rest) == 0, strings.HasPrefix(rest[0], "-"), !isKnown(rest[0]):
		c.assumeAnything(p)
	case hasText:
		c.checkShell(p, "", rest[0])
	default:
		c.checkOperands(p, rest[1:])
		c.checkShellFile(p, rest[0])
	}
}
