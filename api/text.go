package api

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"vcn/internal/lazyregexp"
)

// Text is a message for people, in typed parts. The values of its parts, joined, are the plain message. A
// wording.Reader formats each part for the command line, the web UI or a mail.
type Text []Part

// Part is a piece of a Text.
type Part struct {
	Kind  PartKind `json:"kind,omitempty" doc:"such as time, size, number, field, hint or code; absent for plain words. Show the value of an unknown kind as it is"`
	Value string   `json:"value" doc:"the part as the plain message has it"`
}

// PartKind is the type of a part's value. Later releases may add kinds.
type PartKind string

// The kinds of parts.
const (
	PartWords  PartKind = ""       // shown as they are, like all text that people have typed
	PartTime   PartKind = "time"   // RFC 3339
	PartSize   PartKind = "size"   // such as 2.5GiB
	PartNumber PartKind = "number" // a count; not a port, a year or an id
	PartField  PartKind = "field"  // the path of a field in a request, such as atEnd.warn
	PartHint   PartKind = "hint"   // names a command or a flag; the message is complete without it
	PartCode   PartKind = "code"   // a command or a setting that the reader needs, exactly as it is typed
)

// Texter is a value that words itself in a Text.
type Texter interface{ Text() Text }

// String returns the plain message.
func (t Text) String() string {
	var b strings.Builder
	for _, p := range t {
		b.WriteString(p.Value)
	}
	return b.String()
}

// WithoutHints returns the text for readers who have no shell.
func (t Text) WithoutHints() Text {
	return slices.DeleteFunc(slices.Clone(t), func(p Part) bool { return p.Kind == PartHint })
}

// Textf formats like fmt.Sprintf, and keeps the types of the arguments: a time.Time and a Quantity become typed parts,
// and a Text or a Texter keeps its parts. A time.Duration is written by FormatDuration. Argument indexes such as %[1]s
// are not supported.
func Textf(format string, args ...any) (t Text) {
	if false {
		_ = fmt.Sprintf(format, args...) // makes go vet check the callers
	}
	for {
		words, verb, rest := nextVerb(format)
		t, format = t.add(Part{Value: words}), rest
		switch {
		case verb == "":
			return t
		case verb == "%%" || len(args) == 0:
			t = t.add(Part{Value: fmt.Sprintf(verb, args[:0]...)})
		default:
			t, args = t.add(argumentText(verb, args[0])...), args[1:]
		}
	}
}

// nextVerb cuts a format around its first verb.
func nextVerb(format string) (words, verb, rest string) {
	words, rest, found := strings.Cut(format, "%")
	if !found {
		return words, "", ""
	}
	end := min(len(rest)-len(strings.TrimLeft(rest, "+-# .0123456789"))+1, len(rest))
	return words, "%" + rest[:end], rest[end:]
}

func argumentText(verb string, arg any) Text {
	switch arg := arg.(type) {
	case Text:
		return arg
	case Texter:
		return arg.Text()
	case time.Time:
		return Text{{PartTime, arg.Format(time.RFC3339)}}
	case time.Duration:
		return Words(FormatDuration(arg))
	}
	return Words(fmt.Sprintf(verb, arg))
}

// add appends parts, and merges neighbouring words. It may change the last part of t.
func (t Text) add(parts ...Part) Text {
	for _, p := range parts {
		switch last := len(t) - 1; {
		case p.Value == "":
		case p.Kind == PartWords && last >= 0 && t[last].Kind == PartWords:
			t[last].Value += p.Value
		default:
			t = append(t, p)
		}
	}
	return t
}

// Words returns a text of plain words.
func Words(s string) Text { return Text(nil).add(Part{Value: s}) }

// Number returns a count, which readers may write with thousands separators.
func Number[N ~int | ~int64](n N) Text { return Text{{PartNumber, strconv.FormatInt(int64(n), 10)}} }

// Field returns the name of a field of a request. Each reader sees the name that she knows: a flag or a label.
func Field(path string) Text { return Text{{PartField, path}} }

// Hint returns an aside for readers who have a shell, with a leading space and in parentheses. The web UI leaves it out.
func Hint(format string, args ...any) Text {
	return Text{{PartHint, " (" + fmt.Sprintf(format, args...) + ")"}}
}

// Verbatim returns a command or a setting that every reader needs. The web UI shows it as code. Use Hint if a page can do
// the step.
func Verbatim(format string, args ...any) Text {
	return Text(nil).add(Part{PartCode, fmt.Sprintf(format, args...)})
}

// Text returns the size, rounded for people.
func (q Quantity) Text() Text { return Text{{PartSize, q.Short()}} }

// ExactSize returns a size that the plain message does not round.
func ExactSize(q Quantity) Text { return Text{{PartSize, q.String()}} }

// TextOf returns a message that the API has both as a string and in parts. The string is authoritative, so that a caller
// may shorten or replace it alone. If the parts do not spell it, only its times are typed.
func TextOf(plain string, parts Text) Text {
	if parts.String() != plain {
		return Stored(plain).Text()
	}
	return parts
}

// Fields returns the two fields in which the API gives a message. It leaves out the parts if TextOf finds the same ones.
func (t Text) Fields() (plain string, parts Text) {
	if plain = t.String(); slices.Equal(t, Stored(plain).Text()) {
		return plain, nil
	}
	return plain, t
}

// JoinTexts joins the texts that are not empty.
func JoinTexts(separator string, texts ...Text) (joined Text) {
	for _, t := range texts {
		if len(joined) > 0 && len(t) > 0 {
			joined = joined.add(Part{Value: separator})
		}
		joined = joined.add(t...)
	}
	return joined
}

// Stored is a message that exists only as a string: an event of an earlier release, the status line of a node or a
// reservation, or what a host has reported. Such messages have their times in RFC 3339.
type Stored string

var storedTime = lazyregexp.New(`\b\d{4}-\d\d-\d\dT\d\d:\d\d(:\d\d)?(Z|[+-]\d\d:\d\d)`)

// Text returns the message with its times as typed parts. It changes no character.
func (s Stored) Text() (t Text) {
	done := 0
	for _, at := range storedTime.FindAllStringIndex(string(s), -1) {
		t, done = t.add(Part{Value: string(s[done:at[0]])}, Part{PartTime, string(s[at[0]:at[1]])}), at[1]
	}
	return t.add(Part{Value: string(s[done:])})
}

// With is Text for a message that may quote known texts. Each exact quotation gets the parts of its text, and earlier
// texts take precedence. It changes no character.
func (s Stored) With(known ...Text) Text {
	for i, text := range known {
		if before, after, found := strings.Cut(string(s), text.String()); found && len(text) > 0 {
			return Stored(before).With(known[i+1:]...).add(text...).add(Stored(after).With(known[i:]...)...)
		}
	}
	return s.Text()
}
