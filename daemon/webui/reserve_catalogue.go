package webui

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/blueprint"
	"vcn/api/client"
)

// shortForm is an entry of the catalogue. It is the full form, filled from a blueprint, with all but six
// fields hidden. So both are read, answered and booked by the same code.
type shortForm struct {
	Name, Title string // the name is also that of its blueprint, and of its icon
	Asks        string // the field that only this form shows
	sized       string // prefix of the fields cpus and memory that its size sets
}

const (
	ofFrontend = "f"
	// newHomes begins a value of the field "files" that keeps the homes. The rest is a value of "volumes".
	newHomes = "*"
)

var shortForms = []shortForm{
	{Name: "notebook", Title: "Notebook", sized: ofFrontend},
	{Name: "gpu", Title: "GPU", Asks: "devices"},
	{Name: "mpi", Title: "MPI", Asks: "workers"},
	{Name: "autoscaling", Title: "Autoscaling", Asks: "upto"},
}

// Blueprint returns what the form begins with.
func (s shortForm) Blueprint() blueprint.Blueprint {
	b, _ := blueprintNamed(s.Name)
	return b
}

func (hw hardware) serves(s shortForm) bool { return s.Asks != "devices" || len(hw.Devices(false)) > 0 }

func (hw hardware) catalogue() []shortForm {
	return slices.DeleteFunc(slices.Clone(shortForms), func(s shortForm) bool { return !hw.serves(s) })
}

// Short returns which short form this is, or nil.
func (f reserveForm) Short() *shortForm {
	if i := slices.IndexFunc(shortForms, func(s shortForm) bool { return s.Name == f.Get("kind") }); i >= 0 {
		return &shortForms[i]
	}
	return nil
}

// Hidden returns the values that a short form carries without showing them.
func (f reserveForm) Hidden() url.Values {
	out := url.Values{}
	for _, field := range formFields {
		if (field.preset || field.name == "name") && field.name != "for" && field.name != f.Short().Asks {
			out[field.name] = f.chosen(field.name)
		}
	}
	return out
}

// nodeSize returns the size that a short form has now.
func (f reserveForm) nodeSize() choice {
	r, of := formReader{reserveForm: f}, f.Short().sized
	return sizeChoice(r.number(of+"cpus"), r.size(of+"memory"))
}

// expand turns the size and the files of a short form into the fields of the full form.
func (f reserveForm) expand() {
	form := f.Short()
	if form == nil {
		return
	}
	if f.Any("size") {
		cores, memory, _ := strings.Cut(f.Get("size"), "/")
		f.Set(form.sized+"cpus", cores)
		f.Set(form.sized+"memory", memory)
	}
	volumes, keep := strings.CutPrefix(f.Get("files"), newHomes)
	if f.Set("volumes", volumes); keep {
		f.Set("keephomes", "yes")
		f.Set("home", f.Get("fdisk")) // the size that homes have without a volume
	} else {
		f.Del("home")
	}
}

// suggest fits a new short form to the site and the visitor. Whoever comes again gets the files of last time.
func (b reserveBody) suggest(ctx context.Context) error {
	f, v, form := b.Form, b.visit, *b.Form.Short()
	if !b.Hardware.serves(form) {
		return &api.Problem{Status: http.StatusNotFound, Code: api.CodeNotFound, Detail: "This site has no GPU in service.", Next: "Choose something else under Reserve."}
	}
	if gpus := b.Hardware.Devices(false); form.Asks == "devices" && !hasChoice(gpus, f.Get("devices")) {
		f.Set("devices", gpus[0].Value)
	}
	if sizes := b.Hardware.sizes(form); len(sizes) > 0 && !hasChoice(sizes, f.nodeSize().Value) {
		f.Set("size", sizes[0].Value)
	}
	// A name that had to be cut or changed may be a colleague's too, so its volume is not proposed.
	own := strings.TrimSuffix(form.Name+"-"+v.person().Profile.Account, "-")
	usual := strings.TrimRight(strings.ReplaceAll(own[:min(len(own), api.NameSizeMax-len("-999"))], "_", "-"), "-")
	live, _, err := v.FindCourses(ctx, client.Find{Search: usual})
	taken := map[string]bool{}
	for _, c := range live {
		taken[c.Name] = true
	}
	f.Set("files", newHomes)
	for _, d := range b.Volumes {
		taken[d.Name] = true
		if homes := d.Name + ":" + api.HomeMount; d.Name == own && len(d.Uses) == 0 && hasChoice(fileChoices(b.Volumes), homes) {
			f.Set("files", homes)
		}
	}
	name := usual
	for n := 2; taken[name]; n++ {
		name = fmt.Sprintf("%s-%d", usual, n)
	}
	f.Set("name", name)
	f.expand()
	return err
}
