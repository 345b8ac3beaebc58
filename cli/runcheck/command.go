package runcheck

import (
	"path"
	"slices"
	"strings"

	"al.essio.dev/pkg/shellescape"
	"mvdan.cc/sh/v3/syntax"

	"vcn/internal/lazyregexp"
	"vcn/internal/shellquote"
)

const (
	operators = "| || && ; & < > >> 2> 2>> &> 2>&1 >&2"
	// takesOperators are programs to which such a word is data, or that hand it to a shell.
	takesOperators = "[ awk egrep eval expr fgrep find grep parallel printf sed ssh test tr watch xargs zgrep"
)

var (
	separatorOption = lazyregexp.New(`^-[dFst]$|^--?[\w-]*(sep|delim)[\w-]*$`)
	plainWord       = lazyregexp.New(`^[\w./+@:,-]+$`)
)

// checkCommand checks the run's own words, which no shell reads.
func (c *checker) checkCommand(p process, words []string) {
	c.checkSecrets(p, words)
	if c.isShellLine(words) {
		line := strings.Join(words, " ")
		advice := "sh -c " + shellquote.Quote(c.hideSecrets(line))
		if fields := strings.Fields(line); !slices.ContainsFunc(fields, func(w string) bool { return !plainWord.MatchString(w) }) {
			advice = c.hideSecrets(strings.Join(fields, " "))
		}
		c.warn(p, "the command's program is the one word %s, and no shell splits it; write -- %s", shellquote.Quote(c.hideSecrets(words[0])), advice)
		c.checkShell(p, "", line)
		return
	}
	for len(words) > 0 && isAssignment(words[0]) {
		name, _, _ := strings.Cut(words[0], "=")
		flag := shellescape.Quote(words[0])
		if c.hideSecrets(flag) != flag {
			flag = name + "=…"
		}
		c.warn(p, "the command has %s=… before its program, and no shell reads that; write --env %s before --", name, flag)
		p.setVariable(name)
		words = words[1:]
	}
	if operator := bareOperator(words); operator != "" {
		line := shellLine(words)
		c.warn(p, "the command has the word %s, and no shell reads it; write -- sh -c %s", operator, shellquote.Quote(c.hideSecrets(line)))
		c.checkShell(p, "", line)
		return
	}
	c.checkCall(p, words)
}

func isAssignment(word string) bool {
	name, _, found := strings.Cut(word, "=")
	return found && syntax.ValidName(name)
}

// isShellLine reports whether the first word is a whole command line, as ssh takes it.
func (c *checker) isShellLine(words []string) bool {
	first := words[0]
	if !strings.ContainsAny(first, " \t\n|;&<>") || isAssignment(first) && len(words) > 1 {
		return false
	}
	name, _ := c.nameInDir(first)
	if c.lookUp(name) != absent {
		return false
	}
	// A path may have blanks. It is a line only if its first field is a program by itself.
	program := strings.Fields(first + " .")[0]
	if !strings.ContainsAny(program, `/\`) || isAssignment(program) {
		return true
	}
	return c.lookUp(path.Clean(program)) == regular || systemProgram(program) != ""
}

// bareOperator returns the first word that was meant for a shell, or "".
func bareOperator(words []string) string {
	for i, word := range words {
		if isOneOf(path.Base(word), takesOperators) {
			return ""
		}
		if i == 0 || !isOneOf(word, operators) {
			continue
		}
		lacksOperand := i == len(words)-1 && !isOneOf(word, "& 2>&1 >&2")
		isSeparator := isOneOf(word, "| ; &") && separatorOption.MatchString(words[i-1])
		if !lacksOperand && !isSeparator {
			return word
		}
	}
	return ""
}

// shellLine returns the words as a line in which only the operators have a meaning for the shell.
func shellLine(words []string) string {
	quoted := slices.Clone(words)
	for i, word := range words {
		if !isOneOf(word, operators) {
			quoted[i] = shellescape.Quote(word)
		}
	}
	return strings.Join(quoted, " ")
}
