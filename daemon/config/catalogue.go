package config

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/blueprint"
	"vcn/api/people"
)

// Catalogue is the same on all voters. That of the leader counts.
type Catalogue struct {
	// Add lists the files of the site's own blueprints. Each is a specification without users, whose first
	// comment describes it; default: none.
	Add  []string `json:"add,omitempty"`
	Hide []string `json:"hide,omitempty"` // some of notebook, r, gpu, mpi, standing-queue and course; default: none
	// BuildImages says whether the images of all entries, and that for access to files, are built ahead and kept. With
	// true the builds begin at once. With false the first booking builds them; default: they are built while the site is idle.
	BuildImages *bool `json:"buildImages,omitempty"`
}

func (c Catalogue) check(bad func(field string, value any, want string)) {
	for i, file := range c.Add {
		if !filepath.IsAbs(file) {
			bad(fmt.Sprintf("catalogue.add[%d]", i), file, "the absolute path of a file")
		}
	}
	for i, name := range c.Hide {
		if !slices.ContainsFunc(blueprint.Catalogue(), func(e api.CatalogueEntry) bool { return e.Name == hiddenEntry(name) }) {
			bad(fmt.Sprintf("catalogue.hide[%d]", i), name, "notebook, r, gpu, mpi, standing-queue or course")
		}
	}
}

// hiddenEntry returns the entry that a name in catalogue.hide means. Files that were written for release 0.5 call the
// standing queue "autoscaling", and an upgrade must not stop at them.
func hiddenEntry(name string) string {
	if name == "autoscaling" {
		return blueprint.QueueEntry
	}
	return name
}

// Entries reads the catalogue. With an error it returns all entries but the wrong ones. It never returns nil.
func (c Catalogue) Entries() ([]api.CatalogueEntry, error) {
	all := []api.CatalogueEntry{}
	var failures []error
	for i, file := range c.Add {
		e, err := readEntry(file, all)
		if err != nil {
			failures = append(failures, fmt.Errorf("catalogue.add[%d]: %s is left out: %w", i, file, err))
			continue
		}
		if e.Icon != "" && !slices.Contains(blueprint.Icons, e.Icon) {
			failures = append(failures, fmt.Errorf("catalogue.add[%d]: %s has no icon: %q is unknown; want one of %s", i, file, e.Icon, strings.Join(blueprint.Icons, ", ")))
			e.Icon = ""
		}
		all = append(all, e)
	}
	shown := slices.DeleteFunc(blueprint.Catalogue(), func(e api.CatalogueEntry) bool {
		isReplaced := slices.ContainsFunc(all, func(own api.CatalogueEntry) bool { return own.Name == e.Name })
		return isReplaced || slices.ContainsFunc(c.Hide, func(name string) bool { return hiddenEntry(name) == e.Name })
	})
	return append(all, shown...), errors.Join(failures...)
}

func readEntry(file string, earlier []api.CatalogueEntry) (e api.CatalogueEntry, err error) {
	content, err := os.ReadFile(file)
	if err != nil {
		return e, err
	}
	text, _, err := people.Text(content)
	if err != nil {
		return e, err
	}
	b, err := blueprint.Read(filepath.Base(file), text)
	if err != nil {
		return e, err
	}
	e = b.Entry()
	if isTaken(e.Name, earlier) {
		return e, fmt.Errorf("name: %q is taken; want another one", e.Name)
	}
	return e, checkBlueprint(b.Spec)
}

// isTaken also knows the other addresses below /reserve.
func isTaken(name string, earlier []api.CatalogueEntry) bool {
	taken := []string{blueprint.CourseEntry, "full", "answer", "list"}
	builtin, _ := blueprint.All() // a test reads them
	for _, b := range builtin {
		if b.Name != blueprint.REntry {
			taken = append(taken, b.Name)
		}
	}
	return slices.Contains(taken, name) || slices.ContainsFunc(earlier, func(e api.CatalogueEntry) bool { return e.Name == name })
}

// checkBlueprint refuses what is one owner's, and what a short form would drop.
func checkBlueprint(s api.Spec) error {
	var fields []string
	for field, isSet := range map[string]bool{
		"project": s.Project != "", "users": len(s.Users) > 0, "each": len(s.Each) > 0, "volumes": len(s.Mounts()) > 0,
		"image": s.Image != "", "run": s.Run != nil, "slot.repeat": s.Slot.Repeat != "", "slot.end": s.Slot.End != "",
	} {
		if isSet {
			fields = append(fields, field)
		}
	}
	if len(fields) > 0 {
		slices.Sort(fields)
		return fmt.Errorf("%s: want nothing here, in a blueprint for all projects", strings.Join(fields, ", "))
	}
	s.Users = []api.User{{Name: "somebody", Link: true}}
	if errs := s.Defaults().Validate(); len(errs) > 0 {
		return errs[0]
	}
	return nil
}
