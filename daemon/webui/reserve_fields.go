package webui

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"vcn/api"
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

// formFields has every field of the form, in the order of their flags.
var formFields = []formField{
	{"name", "Name", []string{"name"}, false, binding{read: func(r *formReader, field string, s *api.Spec) { s.Name = r.text(field) }}},
	{"title", "Title", []string{"title"}, false, bindText("title", func(s *api.Spec) *string { return &s.Title })},
	{"project", "Project", []string{"project"}, false, bindText("project", func(s *api.Spec) *string { return &s.Project })},
	{"workers", "Workers", []string{"workers[0].count"}, true, bindWorkers()},
	{"upto", "Most workers while jobs wait", []string{"workers[0].upTo"}, true, bindNumber("up-to", func(s *api.Spec) *int { return &s.Workers[0].UpTo })},
	{"cpus", "Cores of a worker", []string{"workers[0].cpus"}, true, bindNumber("cpus", func(s *api.Spec) *int { return &s.Workers[0].CPUs })},
	{"memory", "Memory of a worker", []string{"workers[0].memory"}, true, bindSize("memory", func(s *api.Spec) *api.Quantity { return &s.Workers[0].Memory })},
	{"disk", "Disk of a worker", []string{"workers[0].disk"}, true, bindSize("disk", func(s *api.Spec) *api.Quantity { return &s.Workers[0].Disk })},
	{"disks", "Where workers have their disks", []string{"workers[0].disks"}, true, bindText("disks", func(s *api.Spec) *string { return &s.Workers[0].Disks })},
	{"devices", "Devices of a worker", []string{"workers[0].devices"}, true, bindParsed("device", func(s *api.Spec) *api.Devices { return &s.Workers[0].Devices }, api.ParseDevices)},
	{"needs", "Labels of the workers' hosts", []string{"workers[0].needs"}, false,
		bindValue("needs", func(s *api.Spec) *api.Labels { return &s.Workers[0].Needs }, func(r *formReader, field string) api.Labels { return api.ParseLabels(r.text(field)) })},
	{"dedicated", "Dedicated cores", []string{"workers[0].dedicated"}, false, bindSwitch("dedicated", func(s *api.Spec) *bool { return &s.Workers[0].Dedicated })},
	{"placement", "How workers are placed", []string{"placement"}, true, bindText("placement", func(s *api.Spec) *string { return &s.Placement })},
	{"storage", "Class of storage", []string{"storage"}, false, bindText("storage", func(s *api.Spec) *string { return &s.Storage })},
	{"homestorage", "Class of storage for the homes", []string{"homeStorage"}, false, bindText("home-storage", func(s *api.Spec) *string { return &s.HomeStorage })},
	{"limits", "Rates of a worker", []string{"workers[0].limits"}, false, bindParsed("limits", func(s *api.Spec) *api.NodeLimits { return &s.Workers[0].Limits }, parseRates)},
	{"flimits", "Rates of the frontend", []string{"frontend.limits"}, false, bindParsed("frontend-limits", func(s *api.Spec) *api.NodeLimits { return &s.Frontend.Limits }, parseRates)},
	{"minworkers", "Workers with which it is ready", []string{"minWorkers"}, true, bindNumber("min-workers", func(s *api.Spec) *int { return &s.MinWorkers })},
	{"fcpus", "Cores of the frontend", []string{"frontend.cpus"}, true, bindNumber("frontend-cpus", func(s *api.Spec) *int { return &s.Frontend.CPUs })},
	{"fmemory", "Memory of the frontend", []string{"frontend.memory"}, true, bindSize("frontend-memory", func(s *api.Spec) *api.Quantity { return &s.Frontend.Memory })},
	{"fdisk", "Disk of the frontend", []string{"frontend.disk"}, true, bindSize("frontend-disk", func(s *api.Spec) *api.Quantity { return &s.Frontend.Disk })},
	{"start", "Start", []string{"slot", "slot.start", "slot.zone"}, false, binding{flags: startFlags}},
	{"for", "Length", []string{"slot.for"}, true, bindLength("for", func(s *api.Spec) *string { return &s.Slot.For })},
	{"repeat", "Repeat", []string{"slot.repeat"}, false, binding{flags: func(w wanted) []string { return flagWith("repeat", w.Slot.Repeat) }}},
	{"times", "How many times", nil, false, binding{}},
	{"os", "System", []string{"os"}, true, bindText("os", func(s *api.Spec) *string { return &s.OS })},
	{"rolls", "Software", []string{"rolls"}, true, bindChoices("rolls", func(s *api.Spec) *[]string { return &s.Rolls })},
	{"packages", "More packages", []string{"packages"}, true, bindWords("packages", func(s *api.Spec) *[]string { return &s.Packages })},
	{"image", "Imported image", []string{"image"}, false, bindText("image", func(s *api.Spec) *string { return &s.Image })},
	{"home", "Size of the homes", []string{"home"}, true, bindSize("home", func(s *api.Spec) *api.Quantity { return &s.Home })},
	{"quota", "Quota of a home", []string{"homeQuota"}, false, bindSize("home-quota", func(s *api.Spec) *api.Quantity { return &s.HomeQuota })},
	{"snapshots", "A snapshot of the homes every", []string{"homeSnapshots", "homeSnapshots.every"}, false, bindLength("home-snapshots", func(s *api.Spec) *string { return &orNew(&s.HomeSnapshots).Every })},
	{"snapshotskeep", "Snapshots that stay", []string{"homeSnapshots.keep"}, false, bindNumber("home-snapshots-keep", func(s *api.Spec) *int { return &orNew(&s.HomeSnapshots).Keep })},
	{"backups", "A backup of the homes every", []string{"homeBackups", "homeBackups.every"}, false, bindLength("home-backups", func(s *api.Spec) *string { return &orNew(&s.HomeBackups).Every })},
	{"backupskeep", "Backups that stay", []string{"homeBackups.keep"}, false, bindNumber("home-backups-keep", func(s *api.Spec) *int { return &orNew(&s.HomeBackups).Keep })},
	{"scratch", "Scratch space", []string{"scratch.size"}, false, bindSize("scratch", func(s *api.Spec) *api.Quantity { return &orNew(&s.Scratch).Size })},
	{"over", "Data nodes for scratch", []string{"scratch.over"}, false, bindNumber("scratch-over", func(s *api.Spec) *int { return &orNew(&s.Scratch).Over })},
	{"volumes", "Data volumes", []string{"volumes"}, false, binding{read: readVolumes, values: volumeValues, flags: volumeFlags}},
	{"keephomes", "Keep the homes", nil, false, binding{}},
	{"expose", "Open ports", []string{"expose"}, false, bindWords("expose", func(s *api.Spec) *[]string { return &s.Expose })},
	{"reach", "May reach", []string{"reach"}, false, bindWords("reach", func(s *api.Spec) *[]string { return &s.Reach })},
	{"reachfrom", "Reached from", []string{"reachFrom"}, false, bindWords("reach-from", func(s *api.Spec) *[]string { return &s.ReachFrom })},
	{"shares", "Shares", []string{"shares"}, false, bindShares()},
	{"keepaddress", "Keep the address", []string{"keepAddress"}, false, bindSwitch("keep-address", func(s *api.Spec) *bool { return &s.KeepAddress })},
	{"atend", "At the end", []string{"atEnd.action"}, false, bindText("at-end", func(s *api.Spec) *string { return &orNew(&s.AtEnd).Action })},
	{"grace", "Time to save work", []string{"atEnd.grace"}, false, bindLength("grace", func(s *api.Spec) *string { return &orNew(&s.AtEnd).Grace })},
	{"keepas", "Keep the homes as the volume", []string{"atEnd.keepHomes"}, false, bindText("keep-homes-as", func(s *api.Spec) *string { return &orNew(&s.AtEnd).KeepHomes })},
	{"key", "Your ssh public key", []string{"users[0].keys"}, false, binding{}}, // vcnctl finds the key by itself
	{"user", "Your account", []string{"users[0].name"}, false, binding{flags: func(w wanted) []string { return flagWith("user", w.Own) }}},
	{"members", "Members", []string{"users[0].member"}, false, binding{flags: func(w wanted) []string { return flagWith("members", strings.Join(w.Members, ",")) }}},
	{"allmembers", "All members", []string{"allMembers"}, false, bindSwitch("all-members", func(s *api.Spec) *bool { return &s.AllMembers })},
	{"people", "List of people", []string{"users", "each"}, false, binding{flags: peopleFlags}},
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

// bindValue binds a field with one value. An empty field leaves the specification alone, and the zero
// value is an empty field.
func bindValue[T comparable](flag string, at func(*api.Spec) *T, parse func(*formReader, string) T) binding {
	text := func(s api.Spec) string {
		var zero T
		if v := *at(&s); v != zero {
			return fmt.Sprint(v)
		}
		return ""
	}
	return binding{
		read: func(r *formReader, field string, s *api.Spec) {
			if r.Any(field) {
				*at(s) = parse(r, field)
			}
		},
		values: func(s api.Spec) []string { return []string{text(s)} },
		flags:  func(w wanted) []string { return flagWith(flag, text(w.Spec)) },
	}
}

// bindParsed binds a value that has a parser of its own.
func bindParsed[T comparable](flag string, at func(*api.Spec) *T, parse func(string) (T, error)) binding {
	return bindValue(flag, at, func(r *formReader, field string) T {
		v, err := parse(r.text(field))
		if err != nil {
			r.bad(field, r.text(field), err)
		}
		return v
	})
}

func bindText(flag string, at func(*api.Spec) *string) binding {
	return bindValue(flag, at, (*formReader).text)
}

func bindLength(flag string, at func(*api.Spec) *string) binding {
	return bindValue(flag, at, func(r *formReader, field string) string { return api.NormalLength(r.text(field)) })
}

func bindNumber(flag string, at func(*api.Spec) *int) binding {
	return bindValue(flag, at, (*formReader).number)
}

// bindWorkers binds the number of workers. For a group that follows the queue, 0 is no empty field.
func bindWorkers() binding {
	plain := bindNumber("workers", func(s *api.Spec) *int { return &s.Workers[0].Count })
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

func bindSize(flag string, at func(*api.Spec) *api.Quantity) binding {
	return bindValue(flag, at, (*formReader).size)
}

// bindSwitch binds a check box.
func bindSwitch(flag string, at func(*api.Spec) *bool) binding {
	ifSet := func(s api.Spec, word string) []string {
		if *at(&s) {
			return []string{word}
		}
		return nil
	}
	return binding{
		read:   func(r *formReader, field string, s *api.Spec) { *at(s) = r.Any(field) },
		values: func(s api.Spec) []string { return ifSet(s, "yes") },
		flags:  func(w wanted) []string { return ifSet(w.Spec, "--"+flag) },
	}
}

// bindChoices binds a list to the check boxes and radio buttons of one name.
func bindChoices(flag string, at func(*api.Spec) *[]string) binding {
	return binding{
		read:   func(r *formReader, field string, s *api.Spec) { *at(s) = r.chosen(field) },
		values: func(s api.Spec) []string { return *at(&s) },
		flags:  func(w wanted) []string { return flagWith(flag, strings.Join(*at(&w.Spec), ",")) },
	}
}

// bindWords binds a list to the words of one field.
func bindWords(flag string, at func(*api.Spec) *[]string) binding {
	b := bindChoices(flag, at)
	b.read = func(r *formReader, field string, s *api.Spec) { *at(s) = r.words(field) }
	b.values = func(s api.Spec) []string { return []string{strings.Join(*at(&s), " ")} }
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

func bindShares() binding {
	b := bindWords("share", func(s *api.Spec) *[]string { return new(s.ShareTexts()) })
	b.read = func(r *formReader, field string, s *api.Spec) {
		for _, text := range r.words(field) {
			m, err := api.ParseShareMount(text)
			if err != nil {
				r.bad(field, text, err)
			}
			s.Shares = append(s.Shares, m)
		}
	}
	return b
}

func readVolumes(r *formReader, field string, s *api.Spec) {
	for _, text := range r.words(field) {
		m, err := api.ParseVolumeMount(text)
		if err != nil {
			r.bad(field, text, err)
		}
		s.Volumes = append(s.Volumes, m)
	}
}

func volumeValues(s api.Spec) []string {
	var words []string
	for _, m := range s.Volumes {
		words = append(words, m.Text())
	}
	return []string{strings.Join(words, " ")}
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

func parseRates(text string) (api.NodeLimits, error) {
	l, err := api.ParseNodeLimits(text)
	return l, cmp.Or(err, api.CheckRateUnits(text))
}
