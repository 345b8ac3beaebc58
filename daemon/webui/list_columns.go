package webui

import (
	"net/url"
	"slices"
	"strings"

	"vcn/api/people"
)

// listColumns shows which column of a list was read as what, with the fields that correct it.
type listColumns struct {
	Layout  people.Layout
	Columns []people.Column
	Refused bool
}

func columnsOf(l people.List, form url.Values) listColumns {
	return listColumns{layoutOf(form), l.Columns, len(l.People) == 0}
}

// Uses returns what a column can be read as.
func (listColumns) Uses() []people.Use { return people.Uses() }

// layoutOf returns the corrections of a form.
func layoutOf(form url.Values) people.Layout {
	return people.Layout{Header: strings.TrimSpace(form.Get("header")),
		Columns: slices.DeleteFunc(slices.Clone(form["column"]), func(choice string) bool { return choice == "" })}
}

// layoutFlags returns the flags of vcnctl for the same corrections.
func layoutFlags(l people.Layout) (words []string) {
	if l.Header != "" {
		words = []string{"--header", l.Header}
	}
	for _, choice := range l.Columns {
		words = append(words, "--column", choice)
	}
	return words
}

// needsPreview reports whether the author of a list must see how it was read before it is used.
func needsPreview(l people.List) bool {
	return len(remarks(l)) > 0 || slices.ContainsFunc(l.Columns, people.Column.LeavesOut)
}
