package webui

import (
	"bytes"
	"context"
	"embed"
	"encoding/csv"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/people"
	"vcn/api/wording"
)

// newcomersFound is the most newcomers whom a long table shows alone after they were added.
const newcomersFound = 10

// addPeopleBody is the forms that add people to a course.
type addPeopleBody struct {
	courseAt
	Way       string // list, person or members
	Typed     url.Values
	Listed    []people.Person // of a list that is looked at: first the new ones, then the corrected and the absent ones
	New       int
	Corrected int
	Absent    map[string]int // by account: how many of the chosen dates lack an existing account, and get it
	Columns   listColumns
	Notes     []string // what the author of the list may not expect
	Problem   *api.Problem
}

// Has is true of a person who has an account already.
func (addPeopleBody) Has(p people.Person) bool { return p.Place == people.Has }

// Action says what the list does, such as "Add 2 people and correct 1 person". It is empty if nothing differs.
func (b addPeopleBody) Action() string {
	var parts []string
	if b.New > 0 {
		parts = append(parts, "add "+persons(b.New))
	}
	if len(b.Absent) > 0 {
		parts = append(parts, "add "+persons(len(b.Absent))+" to more dates")
	}
	if b.Corrected > 0 {
		parts = append(parts, "correct "+persons(b.Corrected))
	}
	return wording.Capital(strings.Join(parts, " and "))
}

// GetsNewLink reports whether a person's correction replaces an address.
func (addPeopleBody) GetsNewLink(p people.Person) bool {
	e, _ := p.Correction()
	return p.Recorded.LosesAddress(e.Over(p.Recorded))
}

func (s *Server) addPeople(w http.ResponseWriter, r *http.Request, v *visit, c courseAt) error {
	b := addPeopleBody{courseAt: c, Way: r.URL.Query().Get("way")}
	if b.Way != "person" && (b.Way != "members" || c.Each) {
		b.Way = "list"
	}
	if b.Which.Following = true; c.Each {
		b.Which = whichDates{}
	}
	if r.Method == http.MethodPost {
		f, notes, err := readReserveForm(r)
		if err != nil {
			return err
		}
		b.Typed, b.Notes, b.Which.Following = f.Values, notes, f.Get(datesField) != datesThis
		var added []string
		var changed bool
		switch {
		case b.Way == "members":
			added = f.words("members")
			changed, err = b.addMembers(r, v, added)
		case f.Any(unreadList):
			err = api.Invalid("The file cannot be read.", nil)
		default:
			added, err = b.addList(r, v)
			changed = len(added) > 0
		}
		if err != nil {
			b.Problem, b.Listed = problemOf(err), nil
		} else if b.Listed == nil {
			b.showAdded(w, r, added, changed)
			return nil
		}
	}
	return s.showCourseForm(w, v, "course-add", "Add people to "+c.Label(), b.Problem, b)
}

// showAdded leads to the table, and in a long one to the newcomers.
func (b *addPeopleBody) showAdded(w http.ResponseWriter, r *http.Request, added []string, changed bool) {
	done, search := "added", ""
	switch {
	case !changed:
		done = "known"
	case b.Way == "members":
		done = "changed"
	case b.Corrected > 0:
		done = "corrected"
	}
	if len(b.Users)+len(added) > peopleShown && len(added) <= newcomersFound {
		search = strings.Join(added, ", ")
	}
	leadBack(w, r, done, b.Below("/people", "search", search))
}

// addMembers gives members of the project accounts. Accounts that are there stay as they are.
func (b *addPeopleBody) addMembers(r *http.Request, v *visit, names []string) (changed bool, err error) {
	var ch api.Change
	if all := b.Typed.Get("allmembers") != ""; all != b.Cluster.Spec.AllMembers {
		ch.AllMembers = &all
	}
	for _, name := range names {
		u := api.User{Name: name}
		if i := slices.IndexFunc(b.Users, func(u api.User) bool { return u.Name == name }); i >= 0 {
			u = b.Users[i]
		}
		ch.AddUsers = append(ch.AddUsers, u)
	}
	return b.changePeople(r, v, ch)
}

// addList applies the list of the form, and returns the accounts that it has added or corrected. If the visitor wants to
// look first, or the list has corrections or remarks that were not shown yet, it only sets Listed.
func (b *addPeopleBody) addList(r *http.Request, v *visit) (accounts []string, err error) {
	list, err := b.readPeople(r.Context(), v)
	b.Columns = columnsOf(list, b.Typed)
	if err != nil {
		return nil, err
	}
	absent, err := b.findAbsent(r.Context(), v, list)
	if err != nil {
		return nil, err
	}
	var add []api.User
	var fresh, corrected, returning, same []people.Person
	for _, p := range list.People {
		switch u := p.User(); {
		case p.Place == people.Taken:
			return nil, api.Invalid("The account "+p.Account+" is somebody else's. Give "+p.Label()+" another login.", nil)
		case p.Place != people.Has:
			u.Admin = b.Each || b.Typed.Get("admin") != ""
			add, fresh = append(add, u), append(fresh, p)
		case len(p.Differences()) > 0:
			corrected = append(corrected, p)
		case b.Absent[p.Account] > 0:
			returning = append(returning, p)
		default:
			same = append(same, p)
		}
	}
	b.New, b.Corrected, b.Notes = len(add), len(corrected), append(b.Notes, remarks(list)...)
	needsLook := len(b.Notes) > 0 || b.Corrected > 0 || b.Way == "list" && needsPreview(list)
	if do := b.Typed.Get("do"); do == "look" || do != "sure" && needsLook {
		b.Listed = slices.Concat(fresh, corrected, returning, same)
		return nil, nil
	}
	if err := b.addAccounts(r, v, add, absent); err != nil {
		return nil, err
	}
	for _, u := range slices.Concat(add, absent) {
		accounts = append(accounts, u.Name)
	}
	for _, p := range corrected {
		accounts = append(accounts, p.Account)
	}
	if b.Corrected > 0 {
		_, err = v.EditPeople(context.WithoutCancel(r.Context()), b.ID, list.Corrections()...)
	}
	return accounts, err
}

// findAbsent returns the existing accounts of a list that some of the chosen dates lack, and sets Absent.
func (b *addPeopleBody) findAbsent(ctx context.Context, v *visit, list people.List) (accounts []api.User, err error) {
	var names []string
	for _, p := range list.People {
		if b.Has(p) {
			names = append(names, p.Account)
		}
	}
	var absences []people.Absence
	switch {
	case b.Each: // each person has only their own cluster
	case b.Which.Following:
		absences, err = people.Absences(ctx, v, b.Course, b.from(), names)
	default:
		absences = people.AbsencesOn([]api.Reservation{b.Cluster}, b.Users, names)
	}
	b.Absent = map[string]int{}
	for _, absence := range absences {
		b.Absent[absence.User.Name], accounts = absence.Dates, append(accounts, absence.User)
	}
	return accounts, err
}

// addAccounts gives newcomers accounts and links, and adds existing accounts to the dates that lack them.
func (b *addPeopleBody) addAccounts(r *http.Request, v *visit, newcomers, absent []api.User) (err error) {
	switch {
	case len(newcomers)+len(absent) == 0:
		return nil
	case b.Each:
		spec := b.eachSpec(v.Now)
		spec.Each = newcomers
		_, err = v.ReserveSeries(r.Context(), spec, false, "")
	default:
		_, err = b.changePeople(r, v, api.Change{AddUsers: slices.Concat(newcomers, absent)})
	}
	var links api.LinksRequest
	for _, u := range newcomers {
		links.Accounts = append(links.Accounts, u.Name)
	}
	if err == nil && len(newcomers) > 0 {
		_, err = v.MakeLinks(context.WithoutCancel(r.Context()), b.ID, links)
	}
	return err
}

// readPeople reads the list, or the one person, beside the accounts and homes of the whole course.
func (b *addPeopleBody) readPeople(ctx context.Context, v *visit) (list people.List, err error) {
	text := []byte(b.Typed.Get("people"))
	if b.Way == "person" {
		text = personAsList(b.Typed)
	}
	if len(bytes.TrimSpace(text)) == 0 {
		return list, api.Invalid("The form names nobody.", nil)
	}
	var known people.Known
	size := people.AccountSizeMax
	if all := b.Cluster; b.Each {
		size = max(1, min(size, api.NameSizeMax-len(b.Name)-1))
		known, err = people.OfSpec(ctx, v, b.eachSpec(v.Now), true)
	} else {
		all.Spec.Users = b.Users
		known, err = people.OfCluster(ctx, v, all)
	}
	if known.Links, known.Apart, known.Layout = true, true, layoutOf(b.Typed); err == nil {
		list, err = known.Read(ctx, text, embed.FS{}, size) // there are no files beside it
	}
	var faults people.Fault
	switch {
	case errors.As(err, &faults) && b.Way == "person":
		return list, api.Invalid("This person cannot be added.", []api.FieldError{faults[0].At("")})
	case errors.As(err, &faults):
		return list, api.Invalid("The list cannot be understood, so nobody was added.", api.Short(faults))
	case err == nil && len(list.People) == 0:
		b.Notes = append(b.Notes, remarks(list)...)
		return list, api.Invalid("The form names nobody.", nil)
	}
	return list, err
}

// personAsList writes the form for one person as a list, so that the same rules tell namesakes apart.
func personAsList(f url.Values) []byte {
	var header, row []string
	for _, field := range []string{"name", "mail", "login", "key"} {
		if text := strings.TrimSpace(f.Get(field)); text != "" {
			header, row = append(header, field), append(row, text)
		}
	}
	var text bytes.Buffer
	csv.NewWriter(&text).WriteAll([][]string{header, row}) // a buffer takes everything
	return text.Bytes()
}

// eachSpec returns the specification with which newcomers get a cluster like the current one.
func (b *addPeopleBody) eachSpec(now time.Time) api.Spec {
	spec, own := b.Current.Spec, dateIn(b.Course, b.Current.ID).Account
	spec.Name, spec.Project = b.Name, b.Project
	spec.Users = slices.DeleteFunc(slices.Clone(spec.Users), func(u api.User) bool { return u.Name == own })
	spec.Slot = api.Slot{Start: api.StartAsap, End: b.Current.End.Format(time.RFC3339), Zone: b.Current.Zone}
	if b.Current.State == api.StateBooked && b.Current.Start.After(now) {
		spec.Slot.Start = b.Current.Start.Format(time.RFC3339)
	}
	return spec
}

// Command does the same as the form.
func (b addPeopleBody) Command() string {
	words := map[string][]string{"list": {"--users", "people.csv", "--links"}, "person": {"carol", "--links"}, "members": {"--all-members"}}[b.Way]
	words = append(words, layoutFlags(b.Columns.Layout)...)
	if b.Several() {
		words = append(words, "--from", b.from())
	}
	return command(append([]string{"vcnctl", "user", "add", b.Name}, words...)...)
}
