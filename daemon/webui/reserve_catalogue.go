package webui

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/blueprint"
	"vcn/api/client"
	"vcn/api/wording"
)

// shortForm is an entry of the catalogue. It is the full form, filled from a blueprint, with all but six
// fields hidden. So both are read, answered and booked by the same code.
type shortForm struct {
	api.CatalogueEntry
	Asks string // the field that only this form shows; empty if people work on the frontend
	spec api.Spec
}

const (
	// newHomes begins a value of the field "files" that keeps the homes. The rest is a value of "volumes".
	newHomes = "*"
	// homeNameField names that new volume, if it is the visitor's first home. Otherwise it is named as the cluster.
	homeNameField = "homename"
)

// shortForms returns the site's catalogue.
func shortForms(ctx context.Context, v *visit) (all []shortForm, err error) {
	entries, err := v.Catalogue(ctx)
	if err != nil {
		return nil, err
	}
	for _, entry := range entries {
		spec, err := blueprint.SpecOf(entry)
		if err != nil {
			return nil, err
		}
		form := shortForm{CatalogueEntry: entry, spec: specAgain(api.Reservation{Spec: spec.Defaults()})}
		switch g := form.spec.Workers[0]; {
		case g.Devices != "":
			form.Asks = "devices"
		case g.Count > 0:
			form.Asks = "workers"
		case g.UpTo > 1:
			form.Asks = "upto"
		}
		all = append(all, form)
	}
	return all, nil
}

func shortFormNamed(ctx context.Context, v *visit, name string) (shortForm, error) {
	all, err := shortForms(ctx, v)
	if i := slices.IndexFunc(all, func(s shortForm) bool { return s.Name == name }); i >= 0 {
		return all[i], nil
	}
	return shortForm{}, cmp.Or[error](err, &api.Problem{Status: http.StatusNotFound, Code: api.CodeNotFound,
		Detail: "The catalogue has no such entry.", Next: "Choose something else under Reserve."})
}

// offeredForms returns those for which the site has the hardware. Without an answer only the full form is on offer.
func offeredForms(ctx context.Context, v *visit) []shortForm {
	all, _ := shortForms(ctx, v)
	hw := hardwareOf(ctx, v)
	return slices.DeleteFunc(all, func(s shortForm) bool { return !hw.serves(s) })
}

// entryGroup is the entries under one heading.
type entryGroup struct {
	Heading string // empty if the catalogue has no groups
	Entries []shortForm
}

// generalGroup is the heading of the entries that name none.
const generalGroup = "General"

// grouped returns the groups in the order of their first entries.
func grouped(all []shortForm) (groups []entryGroup) {
	usual := ""
	if slices.ContainsFunc(all, func(s shortForm) bool { return s.Group != "" }) {
		usual = generalGroup
	}
	for _, entry := range all {
		heading := cmp.Or(entry.Group, usual)
		i := slices.IndexFunc(groups, func(g entryGroup) bool { return strings.EqualFold(g.Heading, heading) })
		if i < 0 {
			i, groups = len(groups), append(groups, entryGroup{Heading: heading})
		}
		groups[i].Entries = append(groups[i].Entries, entry)
	}
	return groups
}

// HasIcon reports whether this host has the entry's drawing. The leader may be of another release.
func (s shortForm) HasIcon() bool { return slices.Contains(blueprint.Icons, s.Icon) }

// Monogram returns the first letters of the title, which stand for an entry without a drawing.
func (s shortForm) Monogram() string {
	letters := []rune(s.Title)
	return wording.Capital(strings.ToLower(strings.TrimSpace(string(letters[:min(len(letters), 2)]))))
}

// nodeShape returns the shape that the form's size stands for.
func (s shortForm) nodeShape() api.NodeShape {
	if s.Asks == "" {
		return s.spec.Frontend
	}
	return s.spec.Workers[0].NodeShape
}

// newForm returns what the form begins with.
func (s shortForm) newForm() reserveForm {
	f := formOfSpec(s.spec)
	f.Del("title") // it is that of the entry
	f.Set("kind", s.Name)
	f.Set(blueprintField, s.Name)
	f.Set("asks", s.Asks)
	return f
}

func (hw hardware) serves(s shortForm) bool { return s.Asks != "devices" || len(hw.Devices(false)) > 0 }

// Short returns what the fields say of their short form, or nil if they are of none.
func (f reserveForm) Short() *shortForm {
	if !f.Any("kind") || f.Course() {
		return nil
	}
	return &shortForm{CatalogueEntry: api.CatalogueEntry{Name: f.Get("kind"), Title: "Reserve"}, Asks: f.Get("asks")}
}

// isForGroup reports whether the form is that of a standing queue, whose files do not belong into one person's home.
func (f reserveForm) isForGroup() bool { return f.Get("kind") == blueprint.QueueEntry }

// Hidden returns the values that a short form carries without showing them.
func (f reserveForm) Hidden() url.Values {
	out, shown := url.Values{"asks": {f.Get("asks")}}, []string{"for", "project", "volumes", f.Get("asks")}
	for _, field := range formFields {
		if (field.values != nil || field.name == "name") && !slices.Contains(shown, field.name) {
			out[field.name] = f.chosen(field.name)
		}
	}
	return out
}

// nodeSize returns the size that a short form has now.
func (f reserveForm) nodeSize() choice {
	r := formReader{reserveForm: f}
	if f.Short().Asks == "" {
		return sizeChoice(r.number("fcpus"), r.size("fmemory"))
	}
	return sizeChoice(r.number("cpus"), r.size("memory"))
}

// expand turns the size and the files of a short form into the fields of the full form.
func (f reserveForm) expand() {
	form := f.Short()
	if form == nil {
		return
	}
	if f.Any("size") {
		cores, memory, _ := strings.Cut(f.Get("size"), "/")
		f.Set("cpus", cores)
		f.Set("memory", memory)
		if form.Asks == "" { // a job can have as much as the notebook
			f.Set("fcpus", cores)
			f.Set("fmemory", memory)
		}
	}
	volumes, keep := strings.CutPrefix(f.Get("files"), newHomes)
	f.Set("volumes", volumes)
	if keep {
		f.Set("keephomes", "yes")
		f.Set("home", cmp.Or(f.Get("home"), f.Get("fdisk"))) // the size that homes have without a volume
	} else if volumes != "" {
		f.Del("home")
	}
}

// suggest fits a new short form to the site and the visitor. It proposes the visitor's own home.
func (b reserveBody) suggest(ctx context.Context) error {
	f, v, form := b.Form, b.visit, *b.Form.Short()
	if !b.Hardware.serves(form) {
		return &api.Problem{Status: http.StatusNotFound, Code: api.CodeNotFound, Detail: "This site has no GPU in service.", Next: "Choose something else under Reserve."}
	}
	if gpus := b.Hardware.Devices(false); form.Asks == "devices" && !hasChoice(gpus, f.Get("devices")) {
		f.Set("devices", gpus[0].Value)
	}
	if sizes := b.Hardware.sizes(form); len(sizes) > 0 && !b.Hardware.fits(form, b.Entry.nodeShape()) {
		f.Set("size", sizes[0].Value)
	}
	usual := v.nameFor(form.Name + "-")
	live, _, err := v.ListCourses(ctx, client.CourseQuery{Find: client.Find{Search: usual}})
	taken := map[string]bool{}
	for _, c := range live {
		taken[c.Name] = true
	}
	for _, d := range b.Volumes {
		taken[d.Name] = true
	}
	if f.isForGroup() {
		f.Set("files", newHomes)
	} else if home := v.ownHome(b.Volumes); home != nil {
		f.Set("files", home.Name+":"+api.HomeMount)
	} else {
		f.Set("files", newHomes)
		f.Set(homeNameField, numbered(v.nameFor(newHomePrefix), taken))
	}
	f.Set("name", numbered(usual, taken))
	f.expand()
	return err
}
