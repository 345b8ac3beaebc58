package runcheck

import (
	"path"
	"slices"
	"strings"

	"vcn/internal/lazyregexp"
)

// Programs of every node, by what they may change.
const (
	changesNothing = `: basename break cat continue cut date df dirname du echo exit false free grep head hostname id ls lscpu nproc
		printenv printf pwd read return scancel seq set shift shopt sinfo sleep squeue tail tr trap true ulimit umask uname unset wait wc whoami`
	testsOperands  = "[ command test type which hash"
	writesOperands = "cp ln mkdir mv rm tee touch"
	editsFiles     = "dos2unix fromdos patch xargs"
	changesPath    = "conda mamba micromamba ml module spack"
)

var editOption = lazyregexp.New(`^(-[a-zE]*i|--in-place|-exec)`)

// noteEffects records what a program, whose inside is not read, may change for later commands.
func (c *checker) noteEffects(p process, words []string) {
	name, operands := path.Base(words[0]), words[1:]
	switch {
	case !isKnown(name), isOneOf(name, "alias eval"):
		c.assumeAnything(p)
	case isOneOf(name, changesNothing):
	case isOneOf(name, "cd pushd popd"):
		p.dirChanged = true
	case isOneOf(name, changesPath):
		p.pathChanged = true
		c.anyFileMade = c.anyFileMade || !isOneOf(name, "ml module")
	case name == "chmod":
		c.modesChanged = true
	case isOneOf(name, testsOperands):
		c.touch(operands...)
	case isOneOf(name, writesOperands):
		c.noteWritten(operands...)
	default:
		c.touch(operands...)
		c.anyFileMade = true
		c.anyFileEdited = c.anyFileEdited || mayEditFiles(name, operands)
		c.installed = c.installed || name == "sudo" || slices.Contains(operands, "install")
	}
}

// mayEditFiles reports whether a command is of those that change scripts which they do not name in full.
func mayEditFiles(name string, operands []string) bool {
	return isOneOf(name, editsFiles) || isOneOf(name, "find perl sed") && slices.ContainsFunc(operands, editOption.MatchString)
}

// assumeAnything records commands that cannot be read.
func (c *checker) assumeAnything(p process) {
	p.dirChanged, p.pathChanged = true, true
	c.anyFileMade, c.installed = true, true
}

// noteWritten records files or directories that are written.
func (c *checker) noteWritten(words ...string) {
	c.touch(words...)
	for _, word := range words {
		base := path.Base(word)
		c.anyFileMade = c.anyFileMade || !isKnown(base) || base == "."
	}
}

// touch ends the warnings about the programs and files that the words name.
func (c *checker) touch(words ...string) {
	for _, word := range words {
		c.touched[path.Base(word[strings.LastIndex(word, "=")+1:])] = true
	}
}

// mayBeMade reports whether an earlier command may have made a file, or a directory above it.
func (c *checker) mayBeMade(name string) bool {
	return c.anyFileMade || slices.ContainsFunc(strings.Split(name, "/"), func(part string) bool { return c.touched[part] })
}
