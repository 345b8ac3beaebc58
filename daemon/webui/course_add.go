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
)

// newcomersFound is the most newcomers whom a long table shows alone after they were added.
const newcomersFound = 10

// addPeopleBody is the forms that add people to a course.
type addPeopleBody struct {
	courseAt
	Way     string // list, person or members
	Typed   url.Values
	Listed  []people.Person // of a list that is looked at, the new ones first
	New     int
	Columns listColumns
	Notes   []string // what the author of the list may not expect
	Problem *api.Problem
}

// Has is true of a person who has an account already.
func (addPeopleBody) Has(p people.Person) bool { return p.Place == people.Has }

// Adding counts the newcomers.
func (b addPeopleBody) Adding() string { return persons(b.New) }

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
		switch {
		case b.Way == "members":
			added, err = f.words("members"), b.addMembers(r, v, f.words("members"))
		case f.Any(unreadList):
			err = api.Invalid("The file cannot be read.", nil)
		default:
			added, err = b.addList(r, v)
		}
		if err != nil {
			b.Problem, b.Listed = problemOf(err), nil
		} else if b.Listed == nil {
			b.showAdded(w, r, added)
			return nil
		}
	}
	return s.showCourseForm(w, v, "course-add", "Add people to "+c.Label(), b.Problem, b)
}

// showAdded leads to the table, and in a long one to the newcomers.
func (b *addPeopleBody) showAdded(w http.ResponseWriter, r *http.Request, added []string) {
	done, search := "added", ""
	if b.Way == "members" {
		done = "changed"
	} else if len(added) == 0 {
		done = "known"
	}
	if len(b.Users)+len(added) > peopleShown && len(added) <= newcomersFound {
		search = strings.Join(added, ", ")
	}
	leadBack(w, r, done, b.Below("/people", "search", search))
}

// addMembers gives members of the project accounts. Accounts that are there stay as they are.
func (b *addPeopleBody) addMembers(r *http.Request, v *visit, names []string) error {
	ch := api.Change{AllMembers: new(b.Typed.Get("allmembers") != "")}
	for _, name := range names {
		u := api.User{Name: name}
		if i := slices.IndexFunc(b.Users, func(u api.User) bool { return u.Name == name }); i >= 0 {
			u = b.Users[i]
		}
		ch.Users = append(ch.Users, u)
	}
	return b.changePeople(r, v, ch)
}

// addList adds the people of the form, and returns the accounts that some date did not have. If the
// visitor wants to look first, or the list has remarks that were not shown yet, it only sets Listed.
func (b *addPeopleBody) addList(r *http.Request, v *visit) ([]string, error) {
	ctx := r.Context()
	list, err := b.readPeople(ctx, v)
	b.Columns = columnsOf(list, b.Typed)
	if err != nil {
		return nil, err
	}
	var add []api.User
	var had []people.Person
	for _, p := range list.People {
		switch u := p.User(); p.Place {
		case people.Has:
			had = append(had, p)
		case people.Taken:
			return nil, api.Invalid("The account "+p.Account+" is somebody else's. Give "+p.Label()+" another login.", nil)
		default:
			u.Admin = b.Each || b.Typed.Get("admin") != ""
			add, b.Listed = append(add, u), append(b.Listed, p)
		}
	}
	b.New, b.Notes = len(add), append(b.Notes, remarks(list)...)
	if do := b.Typed.Get("do"); do == "look" || do != "sure" && (len(b.Notes) > 0 || b.Way == "list" && needsPreview(list)) {
		b.Listed = append(b.Listed, had...)
		return nil, nil
	}
	b.Listed = nil
	var fresh []string
	for _, u := range add {
		fresh = append(fresh, u.Name)
	}
	if b.Each && len(add) > 0 {
		spec := b.eachSpec(v.Now)
		spec.Each = add
		_, err = v.ReserveSeries(ctx, spec, false, "")
	} else if !b.Each {
		if add, err = b.withAbsent(ctx, v, add, had); err == nil && len(add) > 0 {
			err = b.changePeople(r, v, api.Change{Users: add})
		}
	}
	if err == nil && len(fresh) > 0 {
		_, err = v.MakeLinks(context.WithoutCancel(ctx), b.ID, api.LinksRequest{Accounts: fresh})
	}
	for _, u := range add[min(len(fresh), len(add)):] {
		fresh = append(fresh, u.Name)
	}
	return fresh, err
}

// withAbsent appends the accounts of people whom only some dates have, with the keys that they have there.
func (b *addPeopleBody) withAbsent(ctx context.Context, v *visit, add []api.User, had []people.Person) ([]api.User, error) {
	links, err := v.Links(ctx, b.ID)
	listed, dates := map[string]bool{}, map[string]int{}
	for _, p := range had {
		listed[p.Account] = true
	}
	for _, l := range links.Items {
		dates[l.Account] = l.Dates
	}
	for _, u := range b.Users {
		if listed[u.Name] && dates[u.Name] < b.Left {
			add = append(add, u)
		}
	}
	return add, err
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
