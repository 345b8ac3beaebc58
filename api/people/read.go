package people

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"unicode"

	"vcn/api"
)

// Person is somebody on a list.
type Person struct {
	Name    string   // as people write it: the given name first; may be empty
	Login   string   // as the list has it; may be empty
	Mail    string   // may be empty
	Keys    []string // lines for authorized_keys; may be empty
	Account string   // valid, and nobody else's on the list
	Line    int      // where the list names this person first
	Number  string   // such as a student number; may be empty
	Place   Place    // beside the accounts that were known
	Link    bool     // the list was read with [Known.Links]

	// Recorded is the identity that the account of a person who [Has] one records. It is zero if the list cannot correct it.
	Recorded api.Identity

	former former
	beside bool // the row has another person further left
}

// Label returns what the list calls the person.
func (p Person) Label() string { return cmp.Or(p.Name, p.Login, p.Mail) }

// Identity returns what an account records of the person.
func (p Person) Identity() api.Identity {
	return api.Identity{Name: p.Name, Login: p.Login, Mail: p.Mail, Number: p.Number}
}

// User returns the account of a person who is [New].
func (p Person) User() api.User {
	return api.User{Name: p.Account, Keys: p.Keys, Link: p.Link, Person: p.Identity()}
}

// List is a list that was understood.
type List struct {
	People  []Person
	Notes   []string     // what its author may not expect, a sentence each
	Skipped []SkippedRow // by line
	Columns []Column     // those with content
}

// Fault is every line of a list that cannot be understood.
type Fault []api.FieldError

func (f Fault) Error() string {
	lines := make([]string, len(f))
	for i, e := range f {
		lines[i] = e.String()
	}
	return strings.Join(lines, "; ")
}

// PeopleMax bounds a list. It is more than any cluster takes, so that the limit of the cluster
// is what its reader is told.
const PeopleMax = 10_000

// reader collects what a list says.
type reader struct {
	ctx     context.Context
	files   fs.FS // beside the list
	people  []Person
	skipped []SkippedRow
	columns []Column
	widths  int // of all tables so far
	header  int // its line, as the layout has it
	choices []choice
	faults  Fault
	notes   []string
	// open says that the last entry is a person. A key on a line of its own belongs to this person.
	open bool
}

// Read reads a list for a cluster of which k is known. People keep the accounts that they have. Keys that the list only
// names are read from files. Accounts are at most accountSize long. An error is a [Fault], or the cause of the context's end.
// Beside a [Fault] the list has only its columns, so that the user can correct them.
func (k Known) Read(ctx context.Context, b []byte, files fs.FS, accountSize int) (List, error) {
	r := &reader{ctx: ctx, files: files}
	text, note, err := TextContext(ctx, b)
	var f api.FieldError
	if errors.As(err, &f) {
		return List{}, Fault{f}
	} else if err != nil {
		return List{}, err
	}
	if note != "" {
		r.note("%s", note)
	}
	for _, step := range []func(){
		func() { r.takeLayout(k.Layout); r.readText(text) },
		func() { r.nameAccounts(accountSize) },
		r.unite,
		func() { r.nameFormer(text, accountSize) },
		r.findKeys,
		func() { r.place(k, accountSize) },
		r.noteShared,
	} {
		step()
		if ctx.Err() != nil {
			return List{}, context.Cause(ctx)
		}
		if len(r.faults) > 0 {
			return List{Columns: r.columns}, r.faults
		}
	}
	slices.SortStableFunc(r.skipped, func(a, b SkippedRow) int { return cmp.Compare(a.Line, b.Line) })
	return List{People: r.people, Notes: r.notes, Skipped: r.skipped, Columns: r.columns}, nil
}

// readText reads the entries of a list.
func (r *reader) readText(text string) {
	t, ok := r.findTable(text)
	if ok {
		r.readTable(t)
		r.checkChoices()
	} else {
		r.readLines(text)
		if !strings.Contains(text, ">;") && t.survey(row{}) { // the recipients of a mail are no columns
			r.report(t, UseMixed)
		}
	}
	if t.head.line == 0 && r.header == 0 {
		r.noteTitle()
	}
	switch {
	case len(r.people) > PeopleMax:
		r.bad(r.people[PeopleMax].Line, "", fmt.Sprintf("a list of at most %d people", PeopleMax))
	case len(r.skipped) > PeopleMax:
		r.bad(r.skipped[PeopleMax].Line, "", fmt.Sprintf("a list with at most %d rows that name nobody", PeopleMax))
	case len(r.faults)+len(r.people) > 0:
	case len(r.skipped) > 0:
		last := r.skipped[len(r.skipped)-1]
		r.bad(0, "", fmt.Sprintf("at least one person; %s", last))
	default:
		r.bad(0, "", "at least one person")
	}
}

// stopped is true when more reading is of no use.
func (r *reader) stopped() bool {
	return r.ctx.Err() != nil || r.widths > allColumnsMax || max(len(r.people), len(r.skipped), len(r.faults)) > PeopleMax
}

func (r *reader) note(format string, args ...any) {
	r.notes = append(r.notes, fmt.Sprintf(format, args...))
}

// bad reports a line. Of the whole list it is line 0.
func (r *reader) bad(line int, value, want string) {
	field := "list"
	if line > 0 {
		field = fmt.Sprintf("line %d", line)
	}
	r.faults = append(r.faults, api.FieldError{Field: field, Value: value, Want: want})
}

// add takes an entry of the list that names somebody.
func (r *reader) add(p Person) {
	if value, want := p.wrong(); want != "" {
		r.bad(p.Line, value, want)
	} else {
		r.people = append(r.people, p)
	}
	if strings.ContainsAny(p.Name, "&+/") || strings.Contains(p.Name, " and ") {
		r.note("line %d: %q is read as one person", p.Line, shorten(p.Name))
	}
	if !api.HasASCIIMailbox(p.Mail) {
		r.note("line %d: vcn cannot send mail to %q, because the part before the @ is not ASCII; give another address, or send the link yourself", p.Line, shorten(p.Mail))
	}
	r.open = true
}

// addKeys gives keys that stand alone to the person above them.
func (r *reader) addKeys(line int, keys []string) {
	switch {
	case len(keys) > 0 && !r.open:
		r.bad(line, "", "the name of the person above the key")
	case len(r.people) > 0:
		last := &r.people[len(r.people)-1]
		last.Keys = append(last.Keys, keys...)
	}
}

// signsInNoName are the signs of Windows-1252 that names do not have, as in "MÃ¼ller" and "Wa³êsa".
const signsInNoName = "€‚ƒ†‡ˆ‰˜™¡¢£¤¥¦§¨©¬®¯±²³¶¸¹¼½¾¿×÷"

// wrong returns a value that no person can have, and what is wanted instead. Both are empty if
// all is well.
func (p Person) wrong() (value, want string) {
	for _, text := range []string{p.Name, p.Login, p.Mail, p.Number} {
		switch {
		case strings.Contains(text, unsaved):
			return "", "the value of each formula, which the workbook lacks. Open it in a spreadsheet, and save it again"
		case isKeyLike(text):
			return "", "the key in a column of its own; is the line shifted by a column?"
		case len(text) > api.IdentitySizeMax, strings.ContainsFunc(text, unicode.IsControl):
			return shorten(text), fmt.Sprintf("one line of at most %d bytes in each field", api.IdentitySizeMax)
		}
	}
	for _, text := range []string{p.Name, p.Login} {
		switch {
		case strings.ContainsAny(text, "#=<>{}[]"):
			return text, "a name or a login, and nothing else"
		case strings.ContainsAny(text, "\ufffd?"):
			return text, "the whole name: a letter was lost when the list was saved. Save it as UTF-8"
		case strings.ContainsAny(text, signsInNoName):
			return text, `a name without signs; they replace accents when a list is saved in the wrong encoding. Correct the name, and save the list as "CSV UTF-8"`
		}
	}
	switch {
	case strings.Contains(p.Mail+p.Number, "\ufffd"):
		return p.Label(), "the whole row: a character of its address or number is broken. If the file is cut off, copy it again"
	case shortened.MatchString(p.Login):
		return p.Login, "the whole login: a spreadsheet has shortened the number. Format that column as text"
	case p.Login == "" && accountOf(p.Name) == "" && accountOf(localPart(p.Mail)) == "",
		p.Login != "" && accountOf(p.Login) == "":
		return p.Label(), "a name or a login with letters or digits"
	case p.Name != "" && !strings.ContainsFunc(p.Name, unicode.IsLetter):
		return p.Name, "a name with letters; is the line shifted by a column?"
	case p.Mail != "" && !address.MatchString(p.Mail):
		return p.Mail, "an address such as anna@school.example"
	}
	return "", ""
}
