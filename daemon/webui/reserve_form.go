package webui

import (
	"cmp"
	"context"
	"embed"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/people"
)

// reserveForm is what somebody has typed, by the names of the fields. It goes back into the
// page as it is.
type reserveForm struct{ url.Values }

// firstForm is what the form holds before somebody changes it: a cluster that works.
func firstForm() reserveForm {
	return reserveForm{url.Values{"workers": {"2"}, "for": {"8h"}, "rolls": {"slurm"}}}
}

// Label returns a field's name for people.
func (f reserveForm) Label(name string) string {
	if i := slices.IndexFunc(formFields, func(field formField) bool { return field.name == name }); i >= 0 {
		return formFields[i].label
	}
	return name
}

// Has is true if one of the values of a field is this one.
func (f reserveForm) Has(field, value string) bool { return slices.Contains(f.Values[field], value) }

// Any is true if one of the fields has a value.
func (f reserveForm) Any(fields ...string) bool {
	return slices.ContainsFunc(fields, func(name string) bool { return strings.TrimSpace(f.Get(name)) != "" })
}

// text returns a field without white space around it.
func (f reserveForm) text(field string) string { return strings.TrimSpace(f.Get(field)) }

// words splits a field at commas, white space and line ends.
func (f reserveForm) words(field string) []string {
	return strings.FieldsFunc(f.Get(field), func(r rune) bool { return r == ',' || r == ' ' || r == '\n' || r == '\r' || r == '\t' })
}

// take replaces what an offer changes.
func (f reserveForm) take(offer string) {
	changes, err := url.ParseQuery(offer)
	if err != nil {
		return // somebody else's text: the form stays as it is
	}
	for _, name := range []string{"start", "for", "workers", "cpus", "memory", "disk"} {
		if v := changes.Get(name); v != "" {
			f.Set(name, v)
		}
	}
}

// fill replaces the fields that a blueprint has an opinion on. Names, people and keys stay.
func (f reserveForm) fill(s api.Spec) {
	for _, field := range formFields {
		if field.preset {
			f.Values[field.name] = field.values(s)
		}
	}
}

// formReader makes a specification of a form, and collects what is wrong with it.
type formReader struct {
	reserveForm
	errs []api.FieldError // by fields of the form
}

func (r *formReader) bad(field, value string, err error) {
	var e api.FieldError
	if errors.As(err, &e) {
		r.errs = append(r.errs, api.FieldError{Field: field, Value: value, Want: e.Want})
	} else {
		r.errs = append(r.errs, api.FieldError{Field: field, Value: value, Want: err.Error()})
	}
}

func (r *formReader) number(field string) int {
	text := r.text(field)
	if text == "" {
		return 0
	}
	n, err := strconv.Atoi(text)
	if err != nil {
		r.bad(field, text, errors.New("a whole number"))
	}
	return n
}

func (r *formReader) size(field string) api.Quantity {
	text := r.text(field)
	if text == "" {
		return 0
	}
	q, err := api.ParseQuantity(text)
	if err != nil {
		r.bad(field, text, err)
	}
	return q
}

// wanted is a form as a specification.
type wanted struct {
	api.Spec
	People  people.List       // of the list in the form
	Errs    []api.FieldError  // by fields of the form
	Codes   []api.CodeAccount // of people who have no key
	Members []string          // account names
	Own     string            // account of whoever reserves; empty without one
	NoKey   bool              // nobody has given a key yet: that alone is no error of the form
}

// read makes a specification of the form. Times without an offset are of the visitor's zone.
func (f reserveForm) read(ctx context.Context, v *visit) wanted {
	r := &formReader{reserveForm: f}
	w := wanted{Spec: api.Spec{Slot: r.slot(v.Zone), Workers: []api.WorkerGroup{{}}}}
	for _, field := range formFields {
		if field.read != nil {
			field.read(r, field.name, &w.Spec)
		}
	}
	own := api.User{Name: cmp.Or(f.text("user"), accountOfKey(f.text("key"))), Keys: keysIn(f.Get("key")), Admin: true}
	w.NoKey = len(own.Keys) == 0
	w.Users = []api.User{own}
	if u, ok := v.person().OwnAccount(); ok && w.NoKey && !f.Any("user") {
		u.Admin, own.Name = true, "" // vcnctl finds the profile by itself
		w.NoKey, w.Users[0] = false, u
	}
	w.Members = f.words("members")
	for _, name := range w.Members {
		if name != w.Users[0].Name || w.NoKey {
			w.Users = append(w.Users, api.User{Name: name})
		}
	}
	r.people(ctx, v, &w)
	if w.NoKey && (len(w.Users) > 1 || w.AllMembers) { // whoever reserves for others needs no account
		w.NoKey, w.Users = false, w.Users[1:]
	} else {
		w.Own = own.Name
	}
	accounts, codes := len(w.Users), len(w.Codes)
	if len(w.Each) > 0 { // each cluster has one of them
		accounts, codes = accounts+1, 0
	}
	if err := people.Room(accounts, codes); err != nil {
		r.bad("people", fmt.Sprintf("%d people", len(w.People.People)), err)
	}
	w.Errs = r.errs
	return w
}

// slot reads when the cluster is wanted, and how often.
func (r *formReader) slot(zone *time.Location) api.Slot {
	s := api.Slot{Start: cmp.Or(r.text("start"), api.StartAsap)}
	if s.Start != api.StartAsap {
		s.Zone = zone.String()
	}
	if rule := r.text("repeat"); rule != "" {
		s.Repeat = rule
		if times := r.number("times"); times != 0 {
			s.Repeat += ";COUNT=" + strconv.Itoa(times)
		} else if !strings.Contains(rule, "UNTIL=") && !strings.Contains(rule, "COUNT=") {
			s.Repeat += ";COUNT=1" // so that only one field is wrong
			r.bad("times", r.text("times"), errors.New("how often, such as 10"))
		}
		if s.Start == api.StartAsap {
			r.bad("start", "", errors.New("the first date and time of the series"))
		}
	}
	return s
}

// people reads the list of people, and gives each an account.
func (r *formReader) people(ctx context.Context, v *visit, w *wanted) {
	if r.Any(unreadList) {
		r.bad("people", "", errors.New("a file that can be read ("+r.text(unreadList)+")"))
	}
	if !r.Any("people") {
		return
	}
	size, each := people.AccountSizeMax, r.Any("each")
	if each {
		size = min(size, api.NameSizeMax-len(w.Name)-1)
	}
	known, err := people.OfSpec(ctx, v, w.Spec, each)
	if err == nil {
		w.People, err = known.Read(ctx, []byte(r.Get("people")), embed.FS{}, max(size, 1)) // there are no files beside it
	}
	var wrong people.Fault
	if errors.As(err, &wrong) {
		for _, e := range api.Short(wrong) {
			r.errs = append(r.errs, api.FieldError{Field: "people", Value: e.Value, Want: e.Want + " (" + e.Field + ")"})
		}
	} else if err != nil {
		r.bad("people", "", fmt.Errorf("another try: it is not known who has an account already (%w)", err))
	}
	for _, p := range w.People.People {
		u := api.User{Name: p.Account, Keys: p.Keys, Admin: each, Person: p.Identity()}
		switch {
		case p.Place == people.Taken:
			r.bad("people", p.Label(), errors.New(`another name in a column "login": the account `+p.Account+" is somebody else's"))
		case each:
			w.Each = append(w.Each, u)
		case p.Place == people.New:
			w.Users = append(w.Users, u)
		}
		if p.Place == people.Keyless || p.Place == people.Waits { // only clusters that this form books get codes
			w.Codes = append(w.Codes, api.CodeAccount{Name: u.Name, Admin: u.Admin, Person: u.Person})
		}
		if p.Place == people.New && slices.ContainsFunc(known.Codes, func(k api.KeyCode) bool { return k.Account == p.Account }) {
			w.People.Notes = append(w.People.Notes, fmt.Sprintf("%s has a cluster and a code, and the key of line %d is left out", p.Label(), p.Line))
		}
	}
}

// remarks returns what the author of a list is told: the notes, and the rows that are skipped.
func remarks(l people.List) []string {
	out := slices.Clone(l.Notes)
	for _, s := range l.Skipped {
		out = append(out, s.String())
	}
	return out
}

// keysIn returns the keys in a text, one a line.
func keysIn(text string) []string {
	var keys []string
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); line != "" && !strings.HasPrefix(line, "#") {
			keys = append(keys, line)
		}
	}
	return keys
}

// accountOfKey returns the account that a key's comment names, as alice@laptop does.
func accountOfKey(key string) string {
	const otherwise = "owner"
	fields := strings.Fields(key)
	if len(fields) < 3 {
		return otherwise
	}
	name, _, _ := strings.Cut(strings.ToLower(fields[2]), "@")
	if api.AccountFault(name) != "" {
		return otherwise
	}
	return name
}
