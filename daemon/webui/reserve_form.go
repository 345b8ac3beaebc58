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
	"vcn/api/blueprint"
	"vcn/api/people"
	"vcn/api/wording"
)

// reserveForm is what somebody has typed, by the names of the fields. It goes back into the
// page as it is.
type reserveForm struct{ url.Values }

// firstForm is what the form holds before somebody changes it: a cluster that works.
func firstForm() reserveForm {
	return reserveForm{url.Values{"workers": {"2"}, "for": {"8 hours"}, "rolls": {"slurm"}}}
}

// Label returns a field's name for people.
func (f reserveForm) Label(name string) string {
	if i := slices.IndexFunc(formFields, func(field formField) bool { return field.name == name }); i >= 0 {
		return formFields[i].label
	}
	return cmp.Or(courseLabels[name], wording.FieldLabel(name))
}

// Has is true if one of the values of a field is this one.
func (f reserveForm) Has(field, value string) bool { return slices.Contains(f.Values[field], value) }

// Any is true if one of the fields has a value.
func (f reserveForm) Any(fields ...string) bool {
	return slices.ContainsFunc(fields, func(name string) bool { return strings.TrimSpace(f.Get(name)) != "" })
}

// text returns a field without white space around it.
func (f reserveForm) text(field string) string { return strings.TrimSpace(f.Get(field)) }

// words splits the values of a field at commas, white space and line ends.
func (f reserveForm) words(field string) []string {
	return strings.FieldsFunc(strings.Join(f.Values[field], " "), func(r rune) bool { return r == ',' || r == ' ' || r == '\n' || r == '\r' || r == '\t' })
}

// chosen returns the values of a field's check boxes and radio buttons. The choice of nothing is empty.
func (f reserveForm) chosen(field string) []string {
	return slices.DeleteFunc(slices.Clone(f.Values[field]), func(v string) bool { return v == "" })
}

// take replaces what an offer or a proposal changes.
func (f reserveForm) take(offer string) {
	changes, err := url.ParseQuery(offer)
	if err != nil {
		return // somebody else's text: the form stays as it is
	}
	for _, name := range []string{"name", "start", "for", "workers", "cpus", "memory", "disk", "fmemory", "size"} {
		if v := changes.Get(name); v != "" {
			f.Set(name, v)
		}
	}
	if changes.Has("size") {
		f.expand()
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

// formErrorsMax bounds the faults that a form shows. Each word of a field can be one.
const formErrorsMax = 100

func (r *formReader) bad(field, value string, err error) {
	if len(r.errs) >= formErrorsMax {
		return
	}
	var e api.FieldError
	if errors.As(err, &e) {
		e.Field, e.Value = field, value
		r.errs = append(r.errs, e)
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
	q, err := api.ParseSize(text)
	if err != nil {
		r.bad(field, text, err)
	}
	return q
}

// wanted is a form as a specification.
type wanted struct {
	api.Spec
	People    people.List        // of the list in the form
	Columns   listColumns        // of that list
	Errs      []api.FieldError   // by fields of the form
	Members   []string           // account names
	Own       string             // account of whoever reserves, if vcnctl would not find it by itself
	Course    blueprint.Course   // who works on each cluster
	NewVolume *api.VolumeRequest // for the homes; it is made with the booking
	// Snapshots and Backups are the schedules of NewVolume. A specification has none for a volume that it mounts.
	Snapshots, Backups *api.Schedule
}

// read makes a specification of the form. Times without an offset are of the visitor's zone.
func (f reserveForm) read(ctx context.Context, v *visit) wanted {
	r := &formReader{reserveForm: f}
	w := wanted{Spec: api.Spec{Workers: []api.WorkerGroup{{}}}}
	if f.Course() {
		w.Slot = r.courseSlot(v.Zone, v.Now)
	} else {
		w.Slot = r.slot(v.Zone)
	}
	for _, field := range formFields {
		if field.read != nil {
			field.read(r, field.name, &w.Spec)
		}
	}
	r.name(&w)
	r.again(ctx, v, &w)
	r.addBlueprint(ctx, v, &w)
	r.accounts(v.person(), &w)
	r.keepHomes(v.person(), &w)
	r.people(ctx, v, &w)
	if err := people.Room(len(w.Users), 0); err != nil {
		r.bad("people", fmt.Sprintf("%d people", len(w.People.People)), err)
	}
	r.sizes(&w)
	w.Errs = r.errs
	return w
}

// name makes a name of what is none, or of the title. What was typed stays as the title.
func (r *formReader) name(w *wanted) {
	if !slices.ContainsFunc((api.Spec{Name: w.Name, Slot: w.Slot}).Validate(), func(e api.FieldError) bool { return e.Field == "name" }) {
		return
	}
	typed := cmp.Or(w.Name, w.Title)
	w.Name, w.Title = blueprint.Name(typed), cmp.Or(w.Title, typed)
	switch {
	case w.Name != "":
	case r.Course() && !r.Any("name"):
		r.bad("title", typed, errors.New("the title of the course"))
	default:
		r.bad("name", typed, errors.New("a name with letters or digits"))
	}
}

// accounts adds the account of whoever reserves, and those of members. Without a key the own account
// works by a link.
func (r *formReader) accounts(me api.Me, w *wanted) {
	own := api.User{Name: r.text("user"), Keys: keysIn(r.Get("key")), Admin: true}
	given := own.Name != "" || len(own.Keys) > 0
	switch {
	case given || me.Profile.Account == "":
		usual := accountOfKey(r.text("key"))
		if r.Course() {
			usual = "teacher"
		}
		own.Name, own.Link = cmp.Or(own.Name, usual), len(own.Keys) == 0
		w.Own = own.Name
	case me.Operator: // who books for projects without being a member
		own.Name, own.Keys, own.Link = me.Profile.Account, me.Profile.Keys, len(me.Profile.Keys) == 0
	default:
		own.Name = me.Profile.Account
	}
	if r.Course() { // an export often has the teacher, too
		own.Person = api.Identity{Name: me.Name, Mail: me.Mail}
	}
	if given || len(w.Users) == 0 { // else it is among those who come again
		w.Users = append([]api.User{own}, slices.DeleteFunc(w.Users, func(u api.User) bool { return u.Name == own.Name })...)
	}
	if w.Members = r.words("members"); len(w.Members) > api.AccountsMax {
		r.bad("members", fmt.Sprintf("%d members", len(w.Members)), fmt.Errorf("at most %d", api.AccountsMax))
		return
	}
	for _, name := range w.Members {
		if !slices.ContainsFunc(w.Users, func(u api.User) bool { return u.Name == name }) {
			w.Users = append(w.Users, api.User{Name: name})
		}
	}
}

// sizes counts who works on each cluster, and chooses the sizes that follow from it.
func (r *formReader) sizes(w *wanted) {
	if r.Any("notebooks") && !slices.Contains(w.Rolls, blueprint.NotebookRoll) {
		w.Rolls = append(w.Rolls, blueprint.NotebookRoll)
	}
	w.Course = blueprint.Course{People: len(w.Users) + min(len(w.Each), 1), KeepHomes: r.Any("keephomes"),
		Notebooks: slices.ContainsFunc(w.Rolls, func(roll string) bool { return rollName(roll) == blueprint.NotebookRoll })}
	if n := r.number("expected"); n < 0 || n > people.PeopleMax {
		r.bad("expected", r.text("expected"), fmt.Errorf("1 to %d", people.PeopleMax))
	} else if n > 0 {
		w.Course.People = n
	}
	if r.Course() {
		w.Spec = w.Course.Sized(w.Spec)
		if !r.Any("quota") && len(w.Each) == 0 {
			w.HomeQuota = w.Course.HomeQuota(cmp.Or(w.Home, w.Course.HomeSize()))
		}
	}
	if w.NewVolume != nil {
		w.NewVolume.Size = cmp.Or(w.Home, w.Course.HomeSize())
	}
	if w.Course.KeepHomes && !r.Any("keepas") {
		w.Home = 0
	}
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
	known, err := people.OfSpec(ctx, v, w.asked(), each)
	if known.Links, known.Apart, known.Layout = true, true, layoutOf(r.Values); err == nil {
		w.People, err = known.Read(ctx, []byte(r.Get("people")), embed.FS{}, max(size, 1)) // there are no files beside it
	}
	w.Columns = columnsOf(w.People, r.Values)
	var wrong people.Fault
	if errors.As(err, &wrong) {
		for _, e := range api.Short(wrong) {
			r.errs = append(r.errs, api.FieldError{Field: "people", Value: e.Value, Want: e.Want + " (" + e.Field + ")"})
		}
	} else if err != nil {
		r.bad("people", "", fmt.Errorf("another try: it is not known who has an account already (%w)", err))
	}
	for _, p := range w.People.People {
		u := p.User()
		u.Admin = each
		switch {
		case p.Place == people.Taken:
			r.bad("people", p.Label(), errors.New(`another name in a column "login": the account `+p.Account+" is somebody else's"))
		case each:
			w.Each = append(w.Each, u)
		case p.Place == people.New:
			w.Users = append(w.Users, u)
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
