package people

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"vcn/api"
	"vcn/internal/lazyregexp"
)

// SkippedRow is a row of a list that gives nobody an account.
type SkippedRow struct {
	Line   int    `json:"line"`
	Text   string `json:"text,omitempty"` // how the row begins
	Reason string `json:"reason"`
}

func (s SkippedRow) String() string {
	if s.Text == "" {
		return fmt.Sprintf("line %d is skipped: %s", s.Line, s.Reason)
	}
	return fmt.Sprintf("line %d (%q) is skipped: %s", s.Line, s.Text, s.Reason)
}

// Reasons that both tables and lines have.
const (
	isComment = "it is a comment"
	isHeading = "it is a heading or names a group"
	isTotal   = "it is a total or a setting of the table"
	isTest    = "it is the test student of a learning platform"
	isNobody  = "it has no name, login or address"
)

// skip notes a row that names nobody. A key in it would be lost, so that is a fault.
func (r *reader) skip(line int, text, reason string) {
	if reason != isComment {
		r.open = false
	}
	if !isKeyLike(text) {
		text, _, _ = strings.Cut(text, "\n")
		r.skipped = append(r.skipped, SkippedRow{line, shorten(api.Hide(text)), reason})
	} else if reason == isComment {
		r.skipped = append(r.skipped, SkippedRow{line, "", "it is a comment, and its key is not used"})
	} else {
		r.bad(line, "", "the name, the login or the address of the key's owner in its column")
	}
}

// shorten returns the beginning of a long text.
func shorten(text string) string {
	const most = 60
	if len(text) <= most {
		return text
	}
	return strings.ToValidUTF8(text[:most], "") + "…"
}

// These patterns match texts that are folded by [fold].
var (
	total = lazyregexp.New(`^(?:[0-9 ]*(?:(?:grand|sub|class|group|overall) ?)?(?:totals?|totale|totaal|totalt|sum|summe|somme|suma|gesamt|insgesamt|gesamtsumme|anzahl|count|` +
		`average|averages|mean|median|durchschnitt|mittelwert|moyenne|promedio|points possible|mogliche punkte|points possibles|puntos posibles|manual posting|muted|read only)` +
		`(?: (?:of|number|students?|participants?|people|teilnehmer|teilnehmende|schuler|studierende|points|score|group(?: [a-z])?|[0-9]+))*` +
		`|(?:number of )?[0-9 ]*(?:students|participants|people|persons|members|records|rows|teilnehmende|studierende|personen|eleves|etudiants|alumnos)[0-9 ]*|[0-9]+ (?:teilnehmer|schuler))$`)
	heading = lazyregexp.New(`^(?:(?:lab |project |tutorial )?(?:group|team|section|class|course|cohort|gruppe|klasse|kurs|groupe|equipe|classe|grupo|equipo|gruppo|groep)(?: .+)` +
		`|(?:klass?|grupp|grupa|gruppa|grup|ryhma|skupina|turma|table|tabelle|tableau|tabla|tabella|tabela|tabell?|taulukko|tablitsa|sheet|blatt|blad|feuille|feuil|hoja|foglio|planilha|arkusz)` +
		`(?: [a-z]|(?: [a-z]*)?[0-9].*)` + // some of these words are also names
		`|.*\b(?:class ?list|roster|list of|student list|participant list|teilnehmerliste|klassenliste|kursliste|liste des|lista de)\b.*` +
		`|.*\b(?:semester|wintersemester|sommersemester|term|spring|summer|autumn|fall|winter|exported|generated|printed|stand)\b.*\b20[0-9][0-9]\b.*` +
		`|tutors|teachers|instructors|staff|waitlist|waiting list|no group|ungrouped|unassigned|page [0-9]+(?: of [0-9]+)?)$`)
	testStudent = lazyregexp.New(`^(?:test student|student test|teststudent(?: in)?|demo student|zzdemo zzstudent|.*previewuser)$`)
)

// fullName has the shape of most names: several words, each with a capital and further letters.
var fullName = lazyregexp.New(`^\p{Lu}[\pL'’-]+(?: \p{Lu}\p{Ll}[\pL'’-]*)+$`)

// noteTitle doubts the first person of a list without a header, if only the others look like people.
func (r *reader) noteTitle() {
	odd := func(p Person) bool {
		return p.Mail == "" && len(p.Keys) == 0 && (!strings.Contains(p.Name, " ") || strings.ContainsAny(p.Name, "0123456789"))
	}
	if len(r.people) > 1 && (len(r.choices) > 0 || odd(r.people[0]) && !slices.ContainsFunc(r.people[1:], odd)) {
		r.note("line %d: %q is read as a person. If it is a title, name this line as the header", r.people[0].Line, r.people[0].Label())
	}
}

// nobodyIn returns why the texts that should name a person name none. It is empty if they may.
func nobodyIn(texts ...string) string {
	if slices.ContainsFunc(texts, func(t string) bool { return strings.Contains(t, "@") }) {
		return ""
	}
	reason := ""
	for _, text := range texts {
		folded := fold(shorten(text))
		switch {
		case !strings.ContainsFunc(text, unicode.IsLetter), text == unsaved: // a count beside "Total"
		case strings.Contains(text, ", ") && strings.Count(text, " ") == 1 && fullName.MatchString(spoken(text)): // "Gruppe, Otto"
			return ""
		case total.MatchString(folded):
			reason = isTotal
		case strings.HasSuffix(text, ":"), heading.MatchString(folded) && strings.Contains(text, " "), heading.MatchString(folded) && unicode.IsUpper(rune(text[0])):
			reason = isHeading
		default:
			return ""
		}
	}
	return reason
}

// isTestStudent is true of the accounts with which teachers look at their own course.
func (p Person) isTestStudent() bool {
	return p.Mail == "" && len(p.Keys) == 0 && testStudent.MatchString(fold(shorten(p.Name))) || strings.HasSuffix(p.Login, "_previewuser")
}
