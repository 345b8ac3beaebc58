package people

import (
	"slices"
	"strings"

	"vcn/internal/lazyregexp"
)

// recipient is somebody on a line. Either part may be empty.
type recipient struct{ name, mail string }

var (
	// link is what a mail program writes after an address that can be clicked.
	link = lazyregexp.New(`(@[^\s<>]+) ?<mailto:[^<>]*>`)
	// lastFirst is a name as address books have it.
	lastFirst = lazyregexp.New(`^[^,\t|]+, [^,\t|]+$`)
)

// recipients cuts a line into people. A line of one person may have the address anywhere. On a line
// of several, each name stands before its address, and not everybody has one.
func recipients(line string) []recipient {
	if strings.Contains(line, "<mailto:") {
		line = link.ReplaceAllString(line, "$1")
	}
	mails := mailbox.FindAllStringSubmatchIndex(line, -1)
	bracketed := slices.ContainsFunc(mails, func(m []int) bool { return line[m[0]] == '<' })
	parts := partsOf(line)
	switch {
	case len(parts) == 0:
		return nil
	case len(mails) == 0 && strings.Contains(line, "; ") && !slices.ContainsFunc(parts, func(p string) bool { return !lastFirst.MatchString(p) }):
		return withoutAddresses(line)
	case len(mails) == 0:
		return []recipient{{name: line}}
	case len(mails) == 1 && (!bracketed || !strings.Contains(line, ";") && !strings.HasPrefix(line[mails[0][1]:], ",")):
		m := mails[0]
		return []recipient{{line[:m[0]] + ";" + line[m[1]:], line[m[2]:m[3]]}}
	}
	var out []recipient
	from, commas := 0, len(mails) > 1 && !strings.Contains(line, ";")
	for _, m := range mails {
		before := strings.TrimLeft(line[from:m[0]], "',; \t")
		if i := strings.LastIndexByte(before, ';'); i >= 0 && (bracketed || len(partsOf(before)) > 1 && strings.Contains(before, ", ")) {
			out, before = append(out, withoutAddresses(before[:i])...), before[i+1:]
		} else if family, given, ok := strings.Cut(strings.Trim(before, ", "), ", "); ok && commas &&
			before[0] != '"' && strings.Contains(family, " ") && strings.Contains(given, " ") {
			before = family + ";" + given // one person or two: it is refused
		}
		out, from = append(out, recipient{before, line[m[2]:m[3]]}), m[1]
	}
	if rest := line[from:]; strings.ContainsAny(rest, ",;") || len(partsOf(brackets.ReplaceAllString(rest, ""))) > 0 {
		out = append(out, withoutAddresses(rest)...)
	}
	return out
}

// withoutAddresses returns the people of a text that has ';' between their names.
func withoutAddresses(text string) []recipient {
	var out []recipient
	for name := range strings.SplitSeq(text, ";") {
		if len(partsOf(name)) > 0 {
			out = append(out, recipient{name: name})
		}
	}
	return out
}

// displayName returns the name in a cell such as "Anna Muster <anna@school.example>".
func displayName(cell string) string {
	name, _, ok := strings.Cut(cell, "<")
	if !ok || strings.Contains(name, "@") {
		return ""
	}
	return spoken(strings.Trim(name, `"' `))
}
