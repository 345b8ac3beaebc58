package api

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"al.essio.dev/pkg/shellescape"

	"vcn/internal/lazyregexp"
)

// advisedLineMax bounds the command line that a message repeats.
const advisedLineMax = 300

var (
	// plainWord matches what a list in YAML has without quotes.
	plainWord = lazyregexp.New(`^-{0,2}[A-Za-z0-9_./][A-Za-z0-9_./=+-]*$`)
	// assignment matches a first word that a shell takes for a variable.
	assignment = lazyregexp.New(`^\s*[A-Za-z_][A-Za-z0-9_]*=`)
)

// CommandWarning says that the program's name looks like a whole command line. It is empty otherwise, and for nil.
func (r *Run) CommandWarning() string {
	if r == nil || len(r.Command) == 0 || !strings.ContainsFunc(r.Command[0], unicode.IsSpace) {
		return ""
	}
	line := strings.TrimSpace(r.Command[0] + " " + shellescape.QuoteCommand(r.Command[1:]))
	return fmt.Sprintf("run.command: all of %q is taken for the name of a program; if it is none, write %s", cut(Hide(r.Command[0]), keyHeadMax), wantCommandList(line))
}

// wantCommandList returns the list that does what a shell does with a line. It repeats no secret.
func wantCommandList(line string) string {
	words, simple := splitWords(strings.TrimSpace(line))
	if !simple || assignment.MatchString(line) {
		words = []string{"sh", "-c", strings.TrimSpace(line)}
	}
	if len(words) == 0 || len(line) > advisedLineMax || Hide(line) != line || strings.ContainsFunc(strings.TrimSpace(line), unicode.IsControl) {
		return "a list, such as [sbatch, job.sh], or [sh, -c, 'LINE'] for a line that needs a shell"
	}
	for i, word := range words {
		if !plainWord.MatchString(word) || slices.Contains([]string{"null", "true", "false"}, strings.ToLower(word)) {
			words[i] = "'" + strings.ReplaceAll(word, "'", "''") + "'"
		}
	}
	return "a list: [" + strings.Join(words, ", ") + "]"
}

// splitWords splits a line at spaces, and removes its quotes. simple is false if a shell would do more than that.
func splitWords(line string) (words []string, simple bool) {
	var quote rune
	inWord := false
	for _, r := range line {
		if quote == 0 && r == ' ' {
			inWord = false
			continue
		}
		if !inWord {
			words, inWord = append(words, ""), true
		}
		switch {
		case quote == 0 && (r == '\'' || r == '"'):
			quote = r
		case r == quote:
			quote = 0
		case quote == 0 && strings.ContainsRune("\\$`&|;<>()*?[]{}#~!", r), quote == '"' && strings.ContainsRune("\\$`", r):
			return nil, false
		default:
			words[len(words)-1] += string(r)
		}
	}
	return words, quote == 0
}
