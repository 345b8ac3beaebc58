package webui

import (
	"cmp"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"vcn/api"
)

const (
	// tableRows is how many rows one page of a list has.
	tableRows = 25
	// shortListMax is the length up to which a list has no filters. Clusters are cards then.
	shortListMax = 8
)

// listTable is a list that sorts, filters and has pages. Its address holds all of that, so links and a form do it
// without scripts. The templates are in pages/shared/list-table.html. A page writes only its rows.
type listTable[T any] struct {
	Path       string // of the page
	Anchor     string // the fragment that leads to the list, if the page has more above it
	Noun       string // what a row is, such as cluster
	SearchHint string // what the search looks at
	Columns    []tableColumn[T]
	Filters    []tableFilter[T]
	rowsMax    int // of one page; default: tableRows
	// defaultSort is the key of a column, after a "-" if it is descending.
	defaultSort string
	// searched returns the texts of a row that the search looks at. Only fill calls it.
	searched func(T) []string

	Rows  []T // of this page
	Total int // of all pages
	query url.Values
	page  int // from 1
}

// tableColumn is a column of a listTable. One without a key does not sort.
type tableColumn[T any] struct {
	Key, Head string
	Number    bool // it is aligned to the right
	// largestFirst says that the first click sorts it descending.
	largestFirst bool
	// compare orders two rows. Only fill calls it.
	compare func(a, b T) int
}

func textColumn[T any](key, head string, text func(T) string) tableColumn[T] {
	return tableColumn[T]{Key: key, Head: head, compare: func(a, b T) int { return cmp.Compare(strings.ToLower(text(a)), strings.ToLower(text(b))) }}
}

func numberColumn[T any, N int | int64 | float64](key, head string, amount func(T) N) tableColumn[T] {
	return tableColumn[T]{Key: key, Head: head, Number: true, largestFirst: true, compare: func(a, b T) int { return cmp.Compare(amount(a), amount(b)) }}
}

func timeColumn[T any](key, head string, when func(T) time.Time) tableColumn[T] {
	return tableColumn[T]{Key: key, Head: head, compare: func(a, b T) int { return when(a).Compare(when(b)) }}
}

// tableFilter is a field that narrows a listTable. The value of its first choice is empty.
type tableFilter[T any] struct {
	Name, Label string
	Choices     []choice
	// open says that it takes any value, such as a project that is gone.
	open bool
	// passes reports whether a row has a value that is not empty. Only fill calls it.
	passes func(row T, value string) bool
}

// projectFilter offers some projects. Without any it shows only if the address names one.
func projectFilter[T any](projects []api.Project, of func(T) []string) tableFilter[T] {
	f := tableFilter[T]{Name: "project", Label: "Project", Choices: []choice{{"", "Any"}}, open: true,
		passes: func(row T, name string) bool { return slices.Contains(of(row), name) }}
	for _, p := range projects {
		f.Choices = append(f.Choices, choice{p.Name, p.Name})
	}
	return f
}

// read takes search, filters, order and page from the address of a request.
func (t *listTable[T]) read(r *http.Request) error {
	given := r.URL.Query()
	t.query, t.page, t.rowsMax = url.Values{}, 1, cmp.Or(t.rowsMax, tableRows)
	var wrong []api.FieldError
	take := func(name string, allowed []string) {
		value := strings.TrimSpace(given.Get(name))
		switch {
		case value == "":
		case allowed == nil || slices.Contains(allowed, value):
			t.query.Set(name, value)
		default:
			wrong = append(wrong, api.FieldError{Field: name, Value: value, Want: "one of " + strings.Join(allowed, ", ")})
		}
	}
	take("search", nil)
	take("sort", t.sortKeys())
	for _, f := range t.Filters {
		take(f.Name, f.allowed())
	}
	if text := given.Get("page"); text != "" {
		const pagesMax = 1 << 20
		page, err := strconv.Atoi(text)
		if err != nil || page < 1 {
			wrong = append(wrong, api.FieldError{Field: "page", Value: text, Want: "a whole number from 1"})
		}
		t.page = min(page, pagesMax)
	}
	if len(wrong) > 0 {
		return api.Invalid("the list cannot be shown", wrong)
	}
	return nil
}

func (t *listTable[T]) sortKeys() (keys []string) {
	for _, c := range t.Columns {
		if c.Key != "" {
			keys = append(keys, c.Key, "-"+c.Key)
		}
	}
	return keys
}

// allowed returns the values that a filter takes, or nil if it takes any.
func (f tableFilter[T]) allowed() (values []string) {
	if f.open {
		return nil
	}
	for _, c := range f.Choices[1:] {
		values = append(values, c.Value)
	}
	return values
}

// fill reads the address, and takes the rows of its page from a whole list. Rows that are equal keep their order.
func (t *listTable[T]) fill(r *http.Request, all []T) error {
	if err := t.read(r); err != nil {
		return err
	}
	rows := slices.DeleteFunc(slices.Clone(all), func(row T) bool { return !t.passes(row) })
	key, descending := strings.CutPrefix(t.order(), "-")
	compare := t.Columns[slices.IndexFunc(t.Columns, func(c tableColumn[T]) bool { return c.Key == key })].compare
	slices.SortStableFunc(rows, func(a, b T) int {
		if descending {
			return compare(b, a)
		}
		return compare(a, b)
	})
	t.takePage(rows)
	return nil
}

// takePage takes the rows of its page from a list that is filtered and sorted.
func (t *listTable[T]) takePage(rows []T) {
	t.setTotal(len(rows))
	t.Rows = rows[t.offset():min(t.offset()+t.rowsMax, len(rows))]
}

func (t *listTable[T]) passes(row T) bool {
	for _, f := range t.Filters {
		if value := t.Value(f.Name); value != "" && !f.passes(row, value) {
			return false
		}
	}
	search := strings.ToLower(t.Value("search"))
	return search == "" || strings.Contains(strings.ToLower(strings.Join(t.searched(row), "\n")), search)
}

// setTotal says how many rows there are. A page beyond the last becomes the last, because lists shrink while people
// look at them. It reports whether that has happened.
func (t *listTable[T]) setTotal(total int) (moved bool) {
	last := max(1, (total+t.rowsMax-1)/t.rowsMax)
	moved = t.page > last
	t.Total, t.page = total, min(t.page, last)
	return moved
}

func (t *listTable[T]) offset() int   { return (t.page - 1) * t.rowsMax }
func (t *listTable[T]) order() string { return cmp.Or(t.Value("sort"), t.defaultSort) }

// Value returns what the address has for the search, the order or a filter.
func (t *listTable[T]) Value(name string) string { return t.query.Get(name) }

// Narrowed reports whether the address has a search or a filter.
func (t *listTable[T]) Narrowed() bool {
	return t.query.Has("search") || slices.ContainsFunc(t.Filters, func(f tableFilter[T]) bool { return t.query.Has(f.Name) })
}

// HasFilters reports whether the page shows the form of the filters.
func (t *listTable[T]) HasFilters() bool { return t.Total > shortListMax || t.Narrowed() }

// Options returns the choices of a filter, or nil if there is nothing to choose.
func (t *listTable[T]) Options(f tableFilter[T]) (out []picked) {
	value := t.Value(f.Name)
	for _, c := range f.Choices {
		out = append(out, picked{c, c.Value == value})
	}
	if !slices.ContainsFunc(out, func(p picked) bool { return p.Chosen }) {
		out = append(out, picked{choice{value, value}, true})
	}
	if len(out) < 2 {
		return nil
	}
	return out
}

// Sorted returns the aria-sort of a column, which is empty unless the list is sorted by it.
func (t *listTable[T]) Sorted(c tableColumn[T]) string {
	switch t.order() {
	case c.Key:
		return "ascending"
	case "-" + c.Key:
		return "descending"
	}
	return ""
}

// SortLink returns the address that sorts by a column, or that reverses its order.
func (t *listTable[T]) SortLink(c tableColumn[T]) string {
	if order := t.order(); order == c.Key || c.largestFirst && order != "-"+c.Key {
		return t.link("sort", "-"+c.Key)
	}
	return t.link("sort", c.Key)
}

// First and Last return the places of this page's rows, from 1.
func (t *listTable[T]) First() int { return t.offset() + 1 }
func (t *listTable[T]) Last() int  { return t.offset() + len(t.Rows) }

// Previous returns the address of the page before, or "".
func (t *listTable[T]) Previous() string {
	if t.page == 1 {
		return ""
	}
	return t.link("page", strconv.Itoa(t.page-1))
}

// Next returns the address of the next page, or "".
func (t *listTable[T]) Next() string {
	if t.Last() >= t.Total {
		return ""
	}
	return t.link("page", strconv.Itoa(t.page+1))
}

// LiveAddress returns the stream that has the same rows whenever they change.
func (t *listTable[T]) LiveAddress() string { return "/live" + t.link("page", strconv.Itoa(t.page)) }

// link returns the address of the list's first page, with one parameter set.
func (t *listTable[T]) link(name, value string) string {
	query := maps.Clone(t.query)
	query.Set(name, value)
	return t.Path + "?" + query.Encode() + t.Anchor
}
