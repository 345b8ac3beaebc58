package runcheck

import (
	"strings"
	"unicode"
)

// The options of sbatch, srun and salloc. One that is not listed has a value.
const (
	// valuedOptions are those whose values are looked at.
	valuedOptions = `chdir constraint cpus-per-task gpus gpus-per-node gpus-per-socket gpus-per-task gres jobid mem mem-per-cpu mem-per-gpu
		nodes ntasks ntasks-per-node partition time time-min tmp wrap`
	// switchOptions have no value, or one only behind "=".
	switchOptions = `bcast bell compress contiguous disable-status exact exclusive external-launcher get-user-env help hold ignore-pbs immediate
		kill-command kill-on-bad-exit label multi-prog nice no-allocate no-bell no-kill no-requeue no-shell oom-kill-step overcommit overlap
		oversubscribe parsable preserve-env propagate pty quiet quit-on-interrupt reboot requeue resv-ports send-libs spread-job stepmgr
		test-only unbuffered usage use-min-nodes verbose version wait x11`
	shortSwitches = "EHOQVWXZhlsuv"
	shortOptional = "IKk" // the rest of the word is their value
)

var shortOptions = map[byte]string{
	'C': "constraint", 'D': "chdir", 'G': "gpus", 'N': "nodes", 'O': "overcommit", 'V': "version", 'W': "wait",
	'c': "cpus-per-task", 'h': "help", 'n': "ntasks", 'p': "partition", 't': "time",
}

// option is an option of a job, as it was written.
type option struct {
	value string
	text  string
	at    position
}

// options has the options of a job by their long names.
type options map[string]option

func (o options) has(name string) bool {
	_, ok := o[name]
	return ok
}

// set gives an option its value. The ways to ask for memory replace each other.
func (o options) set(name string, to option) {
	if isOneOf(name, "mem mem-per-cpu mem-per-gpu") {
		delete(o, "mem")
		delete(o, "mem-per-cpu")
	}
	o[name] = to
}

// read adds the options at the beginning of the words, as getopt reads them, and returns the other words.
func (o options) read(program string, words []string, at position) []string {
	for len(words) > 0 && len(words[0]) > 1 && words[0][0] == '-' {
		text := words[0]
		words = words[1:]
		if text == "--" {
			break
		}
		name, value, needsValue := o.split(program, text)
		if needsValue && len(words) > 0 {
			value, text, words = words[0], text+" "+words[0], words[1:]
		}
		o.set(name, option{value, text, at})
	}
	return words
}

// split returns the long name and the value that a word has. It sets the switches before the last option of a word such as -Wn4.
func (o options) split(program, word string) (name, value string, needsValue bool) {
	isSwitch := func(name string) bool { return isOneOf(name, switchOptions) && (name != "wait" || program == "sbatch") }
	if long, isLong := strings.CutPrefix(word, "--"); isLong {
		name, value, hasValue := strings.Cut(long, "=")
		name = completeOption(name)
		return name, value, !hasValue && !isSwitch(name)
	}
	for i := 1; i < len(word); i++ {
		letter := word[i : i+1]
		name, value = shortOptions[word[i]], word[i+1:]
		if !strings.Contains(shortSwitches, letter) || name == "wait" && !isSwitch(name) {
			return name, value, value == "" && !strings.Contains(shortOptional, letter)
		}
		o[name] = option{}
	}
	return name, "", false
}

// completeOption returns the option that alone begins with a prefix, or else the prefix.
func completeOption(prefix string) string {
	if prefix == "tasks-per-node" {
		return "ntasks-per-node"
	}
	var matches []string
	for name := range strings.FieldsSeq(valuedOptions + " " + switchOptions) {
		if strings.HasPrefix(name, prefix) {
			matches = append(matches, name)
		}
	}
	if len(matches) != 1 {
		return prefix
	}
	return matches[0]
}

// directives returns the options of the #SBATCH lines before a script's first command. Of a heterogeneous job it
// returns those of the first part.
func directives(s script) options {
	o, number := options{}, 0
	for line := range strings.Lines(s.text) {
		number++
		if trimmed := strings.TrimSpace(line); trimmed != "" && trimmed[0] != '#' {
			break
		}
		rest, isDirective := strings.CutPrefix(line, "#SBATCH")
		if isDirective && len(o.read("sbatch", directiveWords(rest), position{s.name, number})) > 0 {
			break
		}
	}
	return o
}

// directiveWords splits a line as sbatch does. Unlike in a shell, nothing is expanded, and "#" begins a comment also inside a word.
func directiveWords(line string) (words []string) {
	var word strings.Builder
	var quote rune
	endWord := func() {
		if word.Len() > 0 {
			words = append(words, word.String())
			word.Reset()
		}
	}
	escaped := false
	for _, r := range line {
		switch {
		case unicode.IsSpace(r) && quote == 0:
			endWord()
			escaped = false
		case escaped:
			word.WriteRune(r)
			escaped = false
		case r == '\\':
			escaped = true
		case r == quote:
			quote = 0
		case quote == 0 && (r == '"' || r == '\''):
			quote = r
		case quote == 0 && r == '#':
			endWord()
			return words
		default:
			word.WriteRune(r)
		}
	}
	endWord()
	return words
}
