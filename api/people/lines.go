package people

import (
	"slices"
	"strings"

	"vcn/internal/lazyregexp"
)

// addressPattern is an address. An apostrophe may stand inside its first part.
const addressPattern = `[^\s<>()\[\]"',;:|@][^\s<>()\[\]",;:|@]*@[^\s<>()\[\]"',;:|@]+`

var (
	address = lazyregexp.New(`^` + addressPattern + `$`)
	// mailbox is an address with its brackets, as mail programs write it.
	mailbox = lazyregexp.New(`[<(\[]?(?:mailto:)?(` + addressPattern + `)[>)\]]?`)
	// bullet is what stands before the items of a list, or before the recipients of a mail.
	bullet = lazyregexp.New(`^(?:[-*•·–]\s+|[0-9]{1,4}[.)]\s+|(?i:to|cc|bcc|an|à|para|aan):\s*)`)
	// border is what separates parts of a line.
	border    = lazyregexp.New(`[;\t|]`)
	brackets  = lazyregexp.New(`\s*\([^()]*\)`)
	shortened = lazyregexp.New(`^[0-9][.,][0-9]+[Ee]\+[0-9]+$`)
	// rule is a line that is only drawn, or a fence of Markdown.
	rule = lazyregexp.New("^(?:[-=_*~+|:;,.\\s]+|```[a-z]*\\s*)$")
)

const wantColumns = `a first line that names the columns, such as "first name;last name;mail;key"; or one name on each line, such as "Muster, Anna"`

// readLines reads a text without a header: each line is a person, or a key of the person above.
func (r *reader) readLines(text string) {
	var block strings.Builder
	n, blockLine, title := 0, 0, titleOfAddresses(text)
	for line := range strings.Lines(text) {
		if n++; r.stopped() {
			return
		}
		line = strings.TrimSpace(line)
		switch {
		case block.Len() > 0 || strings.HasPrefix(line, ssh2Begin): // a key on several lines, as PuTTY writes it
			if block.Len() == 0 {
				blockLine = n
			}
			if block.WriteString(line + "\n"); strings.HasPrefix(line, ssh2End) {
				r.addKeys(blockLine, r.readKeys(blockLine, block.String()))
				block.Reset()
			}
		case line == "":
		case line[0] == '#':
			r.skip(n, line, isComment)
		case rule.MatchString(line):
			r.skip(n, line, isNobody)
		case n == title:
			r.skip(n, line, "it is taken for the title of the addresses below it")
		default:
			r.readLine(n, bullet.ReplaceAllString(line, ""))
		}
	}
	if block.Len() > 0 {
		r.bad(blockLine, "", "the whole key, with its last line: "+ssh2End)
	}
}

// titleOfAddresses returns the number of a first line that speaks of mail and stands above an
// address. It is 0 if there is none.
func titleOfAddresses(text string) int {
	rest := strings.TrimLeft(text, " \t\n")
	first, below, _ := strings.Cut(rest, "\n")
	second, _, _ := strings.Cut(strings.TrimSpace(below), "\n")
	if strings.Contains(first, "@") || !address.MatchString(strings.Trim(second, "\" \t")) || !speaksOfMail.MatchString(fold(first)) {
		return 0
	}
	return 1 + strings.Count(text[:len(text)-len(rest)], "\n")
}

var speaksOfMail = lazyregexp.New(`\b(?:e?mail|add?ress|contact|kontakt|recipient|correo|courriel)`)

// readLine reads a person, several people as a mail program lists them, or a key.
func (r *reader) readLine(n int, line string) {
	var keys []string
	hasKeys := isKeyText(line)
	if hasKeys {
		at := keyAt(line)
		if isOptions(line[:at]) {
			r.addKeys(n, r.readKeys(n, line))
			return
		}
		keys, line = r.readKeys(n, strings.Trim(line[at:], `"`)), line[:at]
	}
	if strings.Contains(strings.ToLower(line), ".pub") {
		line = pubFile.ReplaceAllStringFunc(line, func(file string) string {
			if strings.Contains(file, "@") || r.stopped() { // an address such as anna@uni.pub.example
				return file
			}
			keys, hasKeys = append(keys, r.readKeyFile(n, file)...), true
			return ""
		})
	}
	all := recipients(line)
	switch {
	case len(all) == 0 && hasKeys:
		r.addKeys(n, keys)
	case len(all) == 0:
		r.skip(n, line, isNobody)
	case len(all) > 1 && hasKeys:
		r.bad(n, "", "one person on a line with a key")
	default:
		for _, one := range all[:min(len(all), PeopleMax+1)] {
			r.addNamed(Person{Line: n, Mail: one.mail, Keys: keys}, one.name)
		}
	}
}

// keyAt returns where the first key of a text begins, and 0 for a key in another form.
func keyAt(text string) int {
	if at := keyStart.FindStringIndex(text); at != nil {
		return at[0]
	}
	return 0
}

// isOptions is true of options that may stand before a key, and of nothing at all.
func isOptions(text string) bool {
	text = strings.TrimSpace(text)
	return text == "" || strings.ContainsAny(text, "=") || strings.HasPrefix(text, "restrict") || strings.HasPrefix(text, "no-")
}

// addNamed adds a person whose name is what is left of a line.
func (r *reader) addNamed(p Person, text string) {
	parts := partsOf(brackets.ReplaceAllString(text, ""))
	switch {
	case r.refuseLines(p.Line, parts...):
		return
	case len(parts) > 1, len(parts) == 1 && (strings.Count(parts[0], ",") > 1 || strings.Count(parts[0], ",") > strings.Count(parts[0], ", ")):
		r.bad(p.Line, strings.Join(parts, "; "), wantColumns)
		return
	case len(parts) == 1:
		p.Name = spoken(parts[0])
	}
	why := ""
	if p.Mail == "" && len(p.Keys) == 0 {
		why = nobodyIn(parts...)
	}
	switch {
	case why != "":
		r.skip(p.Line, strings.TrimSpace(text), why)
	case p.isTestStudent():
		r.skip(p.Line, p.Name, isTest)
	case p.Label() != "":
		r.add(p)
	case len(p.Keys) > 0:
		r.bad(p.Line, "", "the name of the key's owner")
	default:
		r.skip(p.Line, strings.TrimSpace(text), isNobody)
	}
}

// partsOf returns the parts of a line that are not empty.
func partsOf(text string) []string {
	parts := border.Split(text, -1)
	for i := range parts {
		parts[i] = strings.Trim(parts[i], `"', `)
	}
	return slices.DeleteFunc(parts, func(part string) bool { return part == "" })
}

// spoken returns a name as it is spoken: "Müller, Jürgen (7b)" is Jürgen Müller.
func spoken(name string) string {
	name = strings.TrimSpace(brackets.ReplaceAllString(name, ""))
	if last, first, ok := strings.Cut(name, ","); ok {
		name = strings.TrimSpace(first) + " " + strings.TrimSpace(last)
	}
	return squeezed(strings.ReplaceAll(name, ",", " "))
}

// squeezed returns a text with single spaces between its words.
func squeezed(text string) string { return strings.Join(strings.Fields(text), " ") }

// addressed moves an address to its place if it stands where a name or a login should.
func (p Person) addressed() Person {
	for _, at := range []*string{&p.Name, &p.Login} {
		if m := mailbox.FindStringSubmatch(*at); m != nil && m[0] == *at {
			if *at = ""; p.Mail == "" {
				p.Mail = m[1]
			}
		}
	}
	return p
}
