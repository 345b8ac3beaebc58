package audit

import (
	"cmp"
	"reflect"
	"slices"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
	"vcn/internal/plaintext"
)

const (
	changesMax = 20 // objects in one entry
	whoItself  = "vcn"
	whoUnknown = "unknown"
)

// entryOf returns the entry of a command. It reports false for what a host or the leader repeats at each
// start, unless that has changed something. v gives the names of people.
func entryOf(a fsm.Applied, v *fsm.View) (api.AuditEntry, bool) {
	o := a.Origin
	if a.Type == fsm.TypeReservationReseat {
		o = caller.Origin{} // it moves the promises of others, who must not learn for whom
	}
	e := api.AuditEntry{Time: a.Time, Index: a.Index, Who: o.Who, Person: o.Person, Token: o.Token, From: o.From, Request: o.Request, What: words(a.Command)}
	if o == (caller.Origin{}) {
		e.Who = whoItself
	}
	rows := a.Rows()
	slices.SortStableFunc(rows, func(x, y fsm.RowChange) int { return cmp.Compare(rank(a, x), rank(a, y)) })
	for _, row := range rows {
		if s, ok := row.After.(*model.Session); ok && e.Who == "" { // whoever logs in has no token yet
			e.Person, e.Who = s.Person, nameOf(v, s.Person)
		}
		switch {
		case rank(a, row) == unlisted || reflect.DeepEqual(row.Before, row.After):
		case len(e.Changes) == changesMax:
			e.MoreChanges++
		default:
			if c := changeOf(row, v); len(c.Fields) > 0 || c.Effect != changed {
				e.Changes = append(e.Changes, c)
			}
		}
	}
	switch {
	case a.Reservation != nil:
		e.Project, e.Object = a.Reservation.Project, a.Reservation.Name
	case len(e.Changes) > 0:
		e.Project, e.Object = e.Changes[0].Project, cmp.Or(e.Changes[0].Name, e.Changes[0].ID)
	}
	repeated := a.Type == fsm.TypeHostRegister || a.Type == fsm.TypeRollsRegister
	return e, !repeated || len(e.Changes) > 0
}

// The ranks of rows. The first row of an entry says whose entry it is.
const (
	subject = iota
	ofSite
	ofProject
	other
	unlisted // there is one for each node, and the reservation says what matters of them
)

func rank(a fsm.Applied, c fsm.RowChange) int {
	row := cmp.Or(c.After, c.Before)
	switch r := row.(type) {
	case *model.Volume, *model.Lease:
		return unlisted
	case *model.Host, *fsm.Meta, *model.Forgotten, *model.PeerBar:
		return ofSite
	case *model.Project, *model.PersonBar:
		return subject
	case *model.Reservation:
		if a.Reservation != nil && a.Reservation.ID == r.ID {
			return subject
		}
	}
	if projectOf(row) != "" {
		return ofProject
	}
	return other
}

// projectOf returns the project that a row belongs to: a row says it in a field named Project.
func projectOf(row any) string {
	if p, ok := row.(*model.Project); ok {
		return p.Name
	}
	return textField(reflect.ValueOf(row), "Project")
}

// The effects of a command on a row.
const created, changed, removed = "created", "changed", "removed"

func changeOf(c fsm.RowChange, v *fsm.View) api.AuditChange {
	row := reflect.ValueOf(cmp.Or(c.After, c.Before))
	out := api.AuditChange{Kind: words(row.Elem().Type().Name()), Name: plaintext.Clip(api.Hide(cmp.Or(textField(row, "Name"), textField(row, "Account"))), valueBytesMax, "…"),
		ID: textField(row, "ID"), Project: projectOf(row.Interface()), Effect: changed}
	if person := textField(row, "Person"); out.Name == "" && person != "" {
		out.Name = nameOf(v, person)
	}
	if bar, ok := row.Interface().(*model.PeerBar); ok {
		h, _ := v.Host(bar.Host)
		out.ID, out.Name = bar.Host, h.Name
	}
	switch {
	case c.Before == nil:
		out.Effect = created
	case c.After == nil:
		out.Effect = removed
	}
	out.Fields, out.Cut = changedFields(c.Before, c.After)
	return out
}

func nameOf(v *fsm.View, person string) string {
	p, _ := v.Person(person)
	return plaintext.Clip(cmp.Or(p.Name, p.Mail, p.Subject, person), valueBytesMax, "…")
}

// textField returns a string field of a struct, or "" if it has none of that name.
func textField(v reflect.Value, name string) string {
	if v = reflect.Indirect(v); v.Kind() == reflect.Struct {
		if f := v.FieldByName(name); f.Kind() == reflect.String {
			return f.String()
		}
	}
	return ""
}
