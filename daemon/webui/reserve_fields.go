package webui

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/option"
)

// formField is one field of the form. pages/reserve.html says where it stands.
type formField struct {
	name, label string
	paths       []string // the fields of a specification whose errors it shows
	preset      bool     // a blueprint fills it in
	binding
}

// binding ties a field of the form to a specification.
type binding struct {
	read   func(r *formReader, field string, s *api.Spec) // nil for the slot and the accounts, which take several fields each
	values func(api.Spec) []string                        // what the form shows of a specification; nil for nothing
	flags  func(wanted) []string                          // the same for "vcnctl reserve"; nil for none
}

// formFields has every field of the form, in the order of their flags: the name, the options of the table, and
// what only modifies other fields.
var formFields = slices.Concat(
	[]formField{{name: "name", label: "Name", paths: []string{"name"}, binding: binding{read: readName}}},
	optionFields(),
	[]formField{{name: "times", label: "How many times"}, {name: "keephomes", label: "Keep the homes"}},
)

func readName(r *formReader, field string, s *api.Spec) { s.Name = r.text(field) }

// optionFields returns a field for each option that the form has.
func optionFields() (fields []formField) {
	for _, o := range option.All() {
		if o.Input == "" {
			continue
		}
		f := formField{name: o.Input, label: o.Label, preset: o.Preset, binding: bindOption(o)}
		f.paths = slices.DeleteFunc([]string{o.Path, o.Parent}, func(path string) bool { return path == "" })
		fields = append(fields, adapted(f))
	}
	return fields
}

// adapted completes the fields that the form reads in its own way.
func adapted(f formField) formField {
	switch f.name {
	case "workers":
		f.binding = withZeroWorkers(f.binding)
	case "start":
		f.paths, f.flags = append(f.paths, "slot.zone"), startFlags
	case "for":
		f.binding = bindValue("for", option.Field[string]{InSpec: func(s *api.Spec) *string { return &s.Slot.For }}, readLength)
	case "repeat":
		f.label, f.flags = "Repeat", repeatFlags
	case "volumes":
		f.flags = volumeFlags
	case "key":
		f.label = "Your ssh public key" // it has no flag: vcnctl finds the key by itself
	case "user":
		f.label, f.flags = "Your account", func(w wanted) []string { return flagWith("user", w.Own) }
	case "members":
		f.paths, f.flags = []string{"users[0].member"}, func(w wanted) []string { return flagWith("members", strings.Join(w.Members, ",")) }
	case "people":
		f.paths, f.flags = []string{"users", "each"}, peopleFlags
	}
	return f
}

// partOfField matches the path of a pool or of a rate, which share a field with their like.
var partOfField = regexp.MustCompile(`^(.*\.(?:devices|limits))\.`)

// fieldOfPath returns the field of the form that a field of a request came from, or else the path. An
// item of a list belongs to the field of the list.
func fieldOfPath(path string) string {
	path = strings.TrimPrefix(path, "spec.")
	for at := path; ; {
		if i := slices.IndexFunc(formFields, func(f formField) bool { return slices.Contains(f.paths, at) }); i >= 0 {
			return formFields[i].name
		}
		index := strings.LastIndex(at, "[")
		if m := partOfField.FindStringSubmatch(at); m != nil {
			index = len(m[1])
		}
		if index < 0 {
			return path
		}
		at = at[:index]
	}
}

// bindOption binds an option by the type of its value.
func bindOption(o option.Option) binding {
	switch v := o.Value.(type) {
	case nil:
		return binding{}
	case option.Field[string]:
		if o.Syntax == option.Length {
			return bindValue(o.Flag, v, readLength)
		}
		return bindValue(o.Flag, v, (*formReader).text)
	case option.Field[[]string]:
		if o.Syntax == option.Choices {
			return bindChoices(o.Flag, v)
		}
		return bindValue(o.Flag, v, (*formReader).words)
	case option.Field[int]:
		return bindValue(o.Flag, v, (*formReader).number)
	case option.Field[bool]:
		return bindSwitch(o.Flag, v)
	case option.Field[api.Quantity]:
		return bindValue(o.Flag, v, (*formReader).size)
	case option.Field[api.NodeLimits]:
		return bindValue(o.Flag, v, readWith(api.ParseNodeLimits))
	case option.Field[api.Devices]:
		return bindValue(o.Flag, v, readWith(api.ParseDevices))
	case option.Field[api.Labels]:
		return bindValue(o.Flag, v, func(r *formReader, field string) api.Labels { return api.ParseLabels(r.text(field)) })
	case option.Field[[]api.VolumeMount]:
		return bindValue(o.Flag, v, readEachWith(api.ParseVolumeMount))
	case option.Field[[]api.ShareMount]:
		return bindValue(o.Flag, v, readEachWith(api.ParseShareMount))
	}
	panic(fmt.Sprintf("%s: no field of a form takes %T", o.Input, o.Value))
}

// bindValue binds a field of text. An empty field leaves the specification alone, and the zero value is an
// empty field.
func bindValue[T any](flag string, at option.Field[T], read func(*formReader, string) T) binding {
	return binding{
		read: func(r *formReader, field string, s *api.Spec) {
			if strings.TrimSpace(strings.Join(r.Values[field], "")) != "" {
				*at.InSpec(s) = read(r, field)
			}
		},
		values: func(s api.Spec) []string { return []string{strings.Join(at.Words(s), " ")} },
		flags:  func(w wanted) []string { return flagWith(flag, strings.Join(at.Words(w.Spec), ",")) },
	}
}

func readLength(r *formReader, field string) string { return api.NormalLength(r.text(field)) }

// readWith reads a value that has a parser of its own.
func readWith[T any](parse func(string) (T, error)) func(*formReader, string) T {
	return func(r *formReader, field string) T {
		v, err := parse(r.text(field))
		if err != nil {
			r.bad(field, r.text(field), err)
		}
		return v
	}
}

// readEachWith reads a list whose words have a parser of their own.
func readEachWith[T any](parse func(string) (T, error)) func(*formReader, string) []T {
	return func(r *formReader, field string) (list []T) {
		for _, text := range r.words(field) {
			v, err := parse(text)
			if err != nil {
				r.bad(field, text, err)
			}
			list = append(list, v)
		}
		return list
	}
}

// withZeroWorkers adapts the binding of the number of workers. For a group that follows the queue, 0 is no empty field.
func withZeroWorkers(plain binding) binding {
	orZero := func(s api.Spec, otherwise []string, words ...string) []string {
		if g := s.Workers[0]; g.Count == 0 && g.UpTo > 0 {
			return append(words, "0")
		}
		return otherwise
	}
	return binding{
		read:   plain.read,
		values: func(s api.Spec) []string { return orZero(s, plain.values(s)) },
		flags:  func(w wanted) []string { return orZero(w.Spec, plain.flags(w), "--workers") },
	}
}

// bindSwitch binds a check box.
func bindSwitch(flag string, at option.Field[bool]) binding {
	ifSet := func(s api.Spec, word string) []string {
		if *at.InSpec(&s) {
			return []string{word}
		}
		return nil
	}
	return binding{
		read:   func(r *formReader, field string, s *api.Spec) { *at.InSpec(s) = r.Any(field) },
		values: func(s api.Spec) []string { return ifSet(s, "yes") },
		flags:  func(w wanted) []string { return ifSet(w.Spec, "--"+flag) },
	}
}

// bindChoices binds a list to the check boxes and radio buttons of one name.
func bindChoices(flag string, at option.Field[[]string]) binding {
	b := bindValue(flag, at, (*formReader).chosen)
	b.values = at.Words
	return b
}

// orNew returns *p, which it allocates first if it is nil.
func orNew[T any](p **T) *T {
	if *p == nil {
		*p = new(T)
	}
	return *p
}

// flagWith returns a flag and its value, or nothing for a value that means the default.
func flagWith(flag, value string) []string {
	if value == "" || value == "0" {
		return nil
	}
	return []string{"--" + flag, value}
}

func startFlags(w wanted) []string {
	if w.Slot.Start == api.StartAsap {
		return nil
	}
	return append(flagWith("start", w.Slot.Start), flagWith("zone", w.Slot.Zone)...)
}

func repeatFlags(w wanted) []string {
	return append(flagWith("repeat", w.Slot.Repeat), flagWith("except", strings.Join(w.Slot.Except, ","))...)
}

func volumeFlags(w wanted) (out []string) {
	for _, m := range w.Volumes {
		out = append(out, flagWith("volume", m.Text())...)
	}
	return out
}

func peopleFlags(w wanted) []string {
	more := append(layoutFlags(w.Columns.Layout), "--links")
	switch {
	case len(w.People.People) == 0:
		return nil
	case len(w.Each) > 0:
		return append(flagWith("each", "people.csv"), more...)
	}
	return append(flagWith("users", "people.csv"), more...)
}
