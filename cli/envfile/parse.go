package envfile

import (
	"fmt"
	"strings"

	"vcn/internal/lazyregexp"
)

const blanks = " \t"

var (
	// head matches what stands before a value: "export", the name, and "=".
	head = lazyregexp.New(`^[ \t]*(export[ \t]+)?([A-Za-z_][A-Za-z0-9_]*)[ \t]*(=|$|[ \t]#)`)
	// comment begins only behind a blank, so a password may have "#".
	comment       = lazyregexp.New(`[ \t]#`)
	otherVariable = lazyregexp.New(`[ \t][A-Za-z_][A-Za-z0-9_]*=`)
)

// escapes are those of double quotes. Before any other character, a backslash stays.
var escapes = map[byte]string{'n': "\n", 'r': "\r", 't': "\t", '"': `"`, '\\': `\`, '$': "$", '`': "`", '\n': ""}

// parser reads the text of one file.
type parser struct {
	file   string
	rest   string
	line   int // on which rest begins
	refuse func(where, want string)
}

func (p *parser) readEntries() (entries []entry) {
	for p.rest != "" {
		if line := strings.TrimLeft(p.restOfLine(), blanks); line != "" && line[0] != '#' {
			where := fmt.Sprintf("%s:%d", p.file, p.line)
			if e, want := p.readEntry(); want != "" {
				p.refuse(where, want)
			} else {
				e.where = where
				entries = append(entries, e)
			}
		}
		p.skip(min(len(p.restOfLine())+1, len(p.rest)))
	}
	return entries
}

func (p *parser) restOfLine() string {
	line, _, _ := strings.Cut(p.rest, "\n")
	return line
}

func (p *parser) skip(n int) {
	p.line += strings.Count(p.rest[:n], "\n")
	p.rest = p.rest[n:]
}

// readEntry reads up to the last line of an entry. want says what would be right, if the entry is wrong.
func (p *parser) readEntry() (e entry, want string) {
	m := head.FindStringSubmatch(p.restOfLine())
	if m == nil {
		return e, wantName + "; a value of several lines needs quotes"
	}
	isExport := m[1] != ""
	if e.name, e.hasValue = m[2], m[3] == "="; !e.hasValue {
		return e, ""
	}
	p.skip(len(m[0]))
	line := p.restOfLine()
	if value := strings.TrimLeft(line, blanks); strings.HasPrefix(value, `"`) || strings.HasPrefix(value, "'") {
		p.skip(len(line) - len(value))
		return e, p.readQuoted(&e)
	}
	e.value = strings.Trim(comment.Split(line, 2)[0], blanks)
	e.hasReference = reference.MatchString(e.value)
	if isExport && otherVariable.MatchString(e.value) {
		return e, "one variable on each line, or quotes around the value"
	}
	return e, ""
}

// readQuoted reads a value in quotes. As in a shell, it may have several parts, with an escaped quote between them.
func (p *parser) readQuoted(e *entry) (want string) {
	var value strings.Builder
	for {
		switch {
		case strings.HasPrefix(p.rest, `\'`):
			value.WriteByte('\'')
			p.skip(2)
		case strings.HasPrefix(p.rest, "'"), strings.HasPrefix(p.rest, `"`):
			text, length, isClosed := unquote(p.rest)
			if !isClosed {
				p.rest = ""
				return "a closing quote for the value that begins here"
			}
			if p.rest[0] == '"' && reference.MatchString(strings.ReplaceAll(p.rest[1:length-1], `\$`, "")) {
				e.hasReference = true
			}
			value.WriteString(text)
			p.skip(length)
		default:
			e.value = value.String()
			after := strings.TrimLeft(strings.TrimPrefix(p.restOfLine(), ";"), blanks)
			if after != "" && after[0] != '#' {
				return `only a comment behind the closing quote; inside double quotes, write a quote as \"`
			}
			return ""
		}
	}
}

// unquote returns the content of the quotes with which a text begins, and their length in the text.
func unquote(text string) (content string, length int, isClosed bool) {
	var b strings.Builder
	quote := text[0]
	for i := 1; i < len(text); i++ {
		if text[i] == quote {
			return b.String(), i + 1, true
		}
		if quote == '"' && text[i] == '\\' && i+1 < len(text) {
			if escaped, ok := escapes[text[i+1]]; ok {
				b.WriteString(escaped)
				i++
				continue
			}
		}
		b.WriteByte(text[i])
	}
	return "", 0, false
}
