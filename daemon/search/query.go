package search

import (
	"net/mail"
	"slices"
	"strings"
	"unicode"

	"vcn/api/people"
)

// A rank says how well something matches. Higher is better.
type rank int

const (
	noMatch rank = iota
	partial      // each word of the query is in one of its names
	exact        // the query is one of its names
)

// query is a typed text, spelled so that capitals and accents make no difference.
type query struct {
	whole string
	words []string
}

// parse reads a text. Of a sender as mail programs write it, such as Ana Lind <ana@example.org>, it takes the address.
// byName is what to try if that finds nothing: the sender's name, or the words before the @.
func parse(text string) (q, byName query) {
	address, err := mail.ParseAddress(strings.TrimPrefix(text, "mailto:"))
	if err != nil {
		return newQuery(text), query{}
	}
	name := address.Name
	if name == "" {
		name, _, _ = strings.Cut(address.Address, "@")
	}
	return newQuery(address.Address), query{words: strings.FieldsFunc(spell(name), func(r rune) bool { return !unicode.IsLetter(r) })}
}

func newQuery(text string) query {
	words := strings.Fields(spell(text))
	return query{whole: strings.Join(words, " "), words: words}
}

// spell is people.Spell, which most names do not need.
func spell(text string) string {
	if strings.ContainsFunc(text, func(r rune) bool { return r > unicode.MaxASCII || r == '\'' }) {
		return people.Spell(text)
	}
	return strings.ToLower(text)
}

// match ranks a thing by its names.
func (q query) match(names ...string) rank {
	if len(q.words) == 0 {
		return noMatch
	}
	spelled := make([]string, len(names))
	for i, name := range names {
		spelled[i] = spell(name)
	}
	if q.whole != "" && slices.Contains(spelled, q.whole) {
		return exact
	}
	for _, word := range q.words {
		if !slices.ContainsFunc(spelled, func(name string) bool { return strings.Contains(name, word) }) {
			return noMatch
		}
	}
	return partial
}

// matchWithID is match for a thing with an id. A part of an id is no match: short words would be in most of them.
func (q query) matchWithID(id string, names ...string) rank {
	if q.whole == id {
		return exact
	}
	return q.match(names...)
}
