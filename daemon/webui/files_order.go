package webui

import (
	"cmp"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"

	"vcn/api"
)

// fileOrders compares rows by each column. The parameter sort names one, with "-" before it for the reverse.
var fileOrders = map[string]func(a, b fileRow) int{
	"name": func(a, b fileRow) int { return strings.Compare(strings.ToLower(a.Name), strings.ToLower(b.Name)) },
	"size": func(a, b fileRow) int { return cmp.Compare(a.SizeBytes, b.SizeBytes) },
	"date": func(a, b fileRow) int { return a.Modified.Compare(b.Modified) },
}

// sortRows sorts rows that are in the API's order. Folders stay first.
func sortRows(rows []fileRow, order string) {
	column, reversed := strings.CutPrefix(order, "-")
	compare := fileOrders[column]
	if compare == nil {
		return
	}
	folders := len(rows)
	if i := slices.IndexFunc(rows, func(f fileRow) bool { return f.Kind != api.FileFolder }); i >= 0 {
		folders = i
	}
	for _, group := range [][]fileRow{rows[:folders], rows[folders:]} {
		slices.SortStableFunc(group, func(a, b fileRow) int {
			if reversed {
				a, b = b, a
			}
			return compare(a, b)
		})
	}
}

// columnHead is the head of a column by which the list can be sorted.
type columnHead struct {
	Label, Address string
	Sorted         string // the value of aria-sort; empty for the other columns
}

// Head returns the head of a column. Its link sorts in the order first, or reverses the present one.
func (b filesBody) Head(label, first string) columnHead {
	head, column, now := columnHead{Label: label}, strings.TrimPrefix(first, "-"), cmp.Or(b.Sort, "name")
	switch b.Sort = first; now {
	case column:
		head.Sorted, b.Sort = "ascending", "-"+column
	case "-" + column:
		head.Sorted, b.Sort = "descending", column
	}
	head.Address = b.To("", b.Path, "find", b.Find)
	return head
}

// Choice returns the value of the row's checkbox. A form would not keep the bytes of each name.
func (f fileRow) Choice() string { return url.QueryEscape(f.ExactName()) }

// Destinations returns the folders that the form for moving proposes.
func (b filesBody) Destinations() (names []string) {
	for _, f := range b.Rows {
		if f.Kind == api.FileFolder {
			names = append(names, f.Name)
		}
	}
	if b.Path != "." {
		names = append(names, "..", "~")
	}
	for _, m := range b.Date.Volumes {
		if !m.ReadOnly {
			names = append(names, m.Mount)
		}
	}
	return names
}

// typedFolder returns the path of a folder as a shell would read it in dir.
func typedFolder(dir, typed string) string {
	if inHome, ok := strings.CutPrefix(typed+"/", "~/"); ok {
		return path.Clean("./" + inHome)
	}
	if path.IsAbs(typed) {
		return path.Clean(typed)
	}
	return path.Join(dir, typed)
}

// moveFiles moves the chosen entries of a folder into another. It stops at the first one that fails.
func (s *Server) moveFiles(w http.ResponseWriter, r *http.Request, v *workspaceVisit) error {
	date, err := v.running()
	if err != nil {
		return err
	}
	dir, typed, chosen := pathOf(r), strings.TrimSpace(r.PostFormValue("to")), r.PostForm["chosen"]
	if len(chosen) == 0 || typed == "" {
		return s.showFiles(w, r, v, dir, wrongForm("Nothing was moved.", "Tick one or more entries, and name the folder that gets them."))
	}
	for moved, choice := range chosen {
		name, _ := url.QueryUnescape(choice) // a wrong one is empty
		if name != path.Base(name) {
			return s.showFiles(w, r, v, dir, wrongForm("This folder has no such entry.", "Load the page again."))
		}
		if err := v.API.RenameFile(r.Context(), date.Reservation, v.Account, path.Join(dir, name), path.Join(typedFolder(dir, typed), name)); err != nil {
			return s.showFiles(w, r, v, dir, stoppedAfter("the move", moved, "item", err))
		}
	}
	return s.backToFiles(w, r, v, dir, nil, "moved", strconv.Itoa(len(chosen)))
}

// stoppedAfter adds to an error how many things were done before it, if any were.
func stoppedAfter(work string, done int, thing string, err error) error {
	if err == nil || done == 0 {
		return err
	}
	p := *problemOf(err)
	p.Kind = ""
	p.Describe(api.Textf("%s has stopped after %s: %s", work, count(done, thing), p.Description()))
	return &p
}
