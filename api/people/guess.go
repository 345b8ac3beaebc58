package people

import (
	"slices"
	"strings"
	"unicode"

	"vcn/internal/lazyregexp"
)

// sampleRowsMax bounds the rows from which the meaning of a column is guessed.
const sampleRowsMax = 50

func (t table) sample() []row { return t.rows[:min(len(t.rows), sampleRowsMax)] }

// mostly reports whether a test holds for most sampled rows that have a cell in a column.
func (t table) mostly(i int, test func(row) bool) bool {
	votes := 0
	for _, x := range t.sample() {
		if x.cell(i) != "" && test(x) {
			votes++
		} else if x.cell(i) != "" {
			votes--
		}
	}
	return votes > 0
}

// thirdParty matches folded titles that speak of somebody beside the person of a row.
var thirdParty = lazyregexp.New(`\b(?:pi\b|supervis|advis[oe]r|tutor|mentor|teacher|instructor|lecturer|profess?[oe]u?r|manager|sponsor|parent|guardian|mother|father|emergency` +
	`|betreu|lehrer|lehrkraft|dozent|prufer|ausbilder|eltern|erziehungsber|mutter|vater|notfall|vorgesetzt|encadrant|tuteur|enseignant|direct[oe]u?r|responsa[bv]` +
	`|padre|madre|docent|relatore|genitor|orientador|begeleider|ouder|handledare|ve[ij]leder|ohjaaja|promotor|opiekun|rodzic|vedouci|danisman|rukovoditel|roditel` +
	`|dao shi|zhi dao jiao|bao hu zhe|jia chang|jidogyosu)`)

// namesThirdParty is false of long titles: a form's question may mention the teacher.
func namesThirdParty(title string) bool {
	folded := fold(shorten(title))
	return strings.Count(folded, " ") < 7 && thirdParty.MatchString(folded)
}

const ofThirdParty = "it seems to be about somebody else"

// dropThirdParties leaves out columns such as "Email (supervisor)", or "Email" below "Supervisor". If all
// columns are such, the list is one of supervisors.
func (t table) dropThirdParties() {
	var over row
	if len(t.above) > 0 {
		over = t.above[len(t.above)-1]
	}
	spans := slices.ContainsFunc(over.cells, func(c string) bool { return titled(c).role == whole })
	var drop []int
	kept, label := slices.Clone(t.columns), ""
	for i, c := range t.columns {
		if over.cell(i) != "" {
			label = over.cell(i)
		}
		title := t.head.cell(i)
		if c.role == unused || t.about[i].Chosen || !namesThirdParty(title) && !(namesThirdParty(label) && (spans || slices.Index(t.head.cells, title) < i)) {
			continue
		}
		if drop = append(drop, i); c.role != key { // a tutor's key may be in every row on purpose
			kept[i] = column{}
		}
	}
	if kept.identify() {
		for _, i := range drop {
			t.columns[i], t.about[i].doubt = kept[i], ofThirdParty
		}
	}
}

// guessKeys takes each column with a key for one of keys, because forms have questions as titles.
// It also finds out whether logins have a '#' before them.
func (t *table) guessKeys() {
	hashes := make([]int, len(t.columns))
	for _, x := range t.rows {
		for i, c := range x.cells[:x.width()] {
			if strings.HasPrefix(c, "#") && !cellError.MatchString(c) {
				hashes[i]++
			}
			if role := t.columns[i].role; (role == unused || role > key) && !t.about[i].Chosen && isKeyCell(c) {
				t.columns[i] = column{key, rankMore}
			}
		}
	}
	t.hashed = slices.ContainsFunc(t.head.cells, func(c string) bool { return fold(shorten(c)) == "end of line indicator" }) // Brightspace
	for i, c := range t.columns {
		t.hashed = t.hashed || hashes[i] > 0 && hashes[i] == t.about[i].cells && (c.role == login || c.role == number)
	}
}

var nameShape = lazyregexp.New(`^[\pL\pM .'’-]*(?:\p{Lu}[\pL\pM'’]|\p{Lo})[\pL\pM .'’-]*$`)

// guessSplitNames finds the two parts of names below one title, as a merged cell leaves them.
func (t table) guessSplitNames() {
	for i := 1; i < len(t.columns); i++ {
		left, right := t.about[i-1], t.about[i]
		if t.columns[i-1].role != whole || left.Chosen || right.Chosen || right.Title != "" && right.Title != left.Title || 4*right.cells < 3*left.cells {
			continue
		}
		seen := map[string]int{} // remarks and groups repeat themselves
		if t.mostly(i, func(x row) bool {
			seen[x.cell(i)]++
			return seen[x.cell(i)] == 1 && nameShape.MatchString(x.cell(i)) && !strings.Contains(x.cell(i-1), " ")
		}) {
			t.columns[i-1].role, t.columns[i] = given, column{family, t.columns[i-1].rank}
			t.about[i].doubt = "the title of the column before it seems to span both"
		}
	}
}

// guessMail decides which addresses are the people's own. Whoever has the address gets the personal link,
// so a column without a known title counts only if its addresses are made of the people's names.
func (t table) guessMail() {
	people := map[int]Person{}
	for _, x := range t.sample() {
		people[x.line] = t.valuesOf(x).person(t)
	}
	own := func(i int) bool { return t.mostly(i, func(x row) bool { return people[x.line].spells(x.cell(i)) }) }
	for i := 1; i < len(t.columns); i++ { // Name, Supervisor, Email
		if t.columns[i].role == mail && !t.about[i].Chosen && t.columns[i-1].role == unused && t.columns[:i].identify() && namesThirdParty(t.head.cell(i-1)) && !own(i) &&
			t.mostly(i, func(x row) bool { return mentions(x.cell(i), x.cell(i-1)) }) {
			t.columns[i], t.about[i].doubt = column{}, ofThirdParty
		}
	}
	for i, c := range t.columns {
		switch a := &t.about[i]; {
		case c.role == mail && (c.rank > t.columns.best(mail) || slices.Contains(t.columns[:i], c)):
			a.doubt = "it counts only where a row has no other address"
		case c.role == mail && strings.ContainsAny(a.Title, "([") && !own(i): // no list has all words for somebody else
			a.doubt = "check that its addresses are the people's own"
		case c.role != unused || a.Chosen || a.doubt != "" || t.columns.has(mail):
		case !t.mostly(i, func(x row) bool { return mailbox.MatchString(x.cell(i)) }):
		case namesThirdParty(a.Title):
			a.doubt = ofThirdParty
		case own(i):
			t.columns[i], a.doubt = column{mail, rankMore}, "its addresses resemble the people's names"
		default:
			a.doubt = "nothing shows that its addresses are the people's own"
		}
	}
}

// spells reports whether an address is made of the person's name, login or number. The family name is not
// enough, because parents have it too.
func (p Person) spells(mail string) bool {
	local := fold(shorten(localPart(mail)))
	for _, id := range []string{p.Login, p.Number} {
		if id = fold(shorten(id)); len(id) > 2 && strings.Contains(local, id) {
			return true
		}
	}
	local = strings.Join(strings.FieldsFunc(local, func(r rune) bool { return !unicode.IsLetter(r) }), "")
	return slices.ContainsFunc([]string{shorten(p.Name), Spell(shorten(p.Name))}, func(name string) bool {
		words := strings.Fields(fold(name))
		if len(words) == 0 {
			return false
		}
		first, last := words[0], words[len(words)-1]
		return strings.Contains(local, first) && strings.Contains(local, last) ||
			slices.Contains([]string{first, first[:1] + last, last + first[:1], first + last[:1], first[:1] + last[:1]}, local)
	})
}

// mentions reports whether an address has a word of a name.
func mentions(mail, name string) bool {
	local := fold(shorten(localPart(mail)))
	return slices.ContainsFunc(strings.Fields(fold(shorten(name))), func(w string) bool { return len(w) > 2 && strings.Contains(local, w) })
}
