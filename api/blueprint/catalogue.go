package blueprint

import (
	"cmp"
	"fmt"
	"strings"

	"vcn/api"
)

// CourseEntry is the name of the catalogue's entry for courses.
const CourseEntry = "course"

// QueueEntry is the name of the catalogue's entry for a group's standing queue.
const QueueEntry = "standing-queue"

// REntry is the name of the catalogue's entry for R. Sites had blueprints of that name before it came, and theirs count.
const REntry = "r"

// Icons are the drawings that an entry can have.
var Icons = []string{"autoscaling", "chart", "dna", "flask", "globe", "gpu", "molecule", "mpi", "notebook", "people", "terminal"}

// Catalogue returns the entries that come with vcn.
func Catalogue() []api.CatalogueEntry {
	all := []api.CatalogueEntry{
		{Name: "notebook", Title: "Notebook", Icon: "notebook"},
		{Name: REntry, Title: "R notebook", Icon: "chart"},
		{Name: "gpu", Title: "GPU", Icon: "gpu"},
		{Name: "mpi", Title: "MPI", Icon: "mpi"},
		{Name: QueueEntry, Title: "Standing queue", Icon: "autoscaling"},
	}
	for i, e := range all {
		text, _ := files.ReadFile(e.Name + ".yaml") // it is embedded
		all[i].Description, all[i].Text = headerOf(string(text)).description, string(text)
	}
	return append(all, api.CatalogueEntry{Name: CourseEntry, Title: "Course", Icon: "people",
		Description: "A cluster every week, with notebooks, a link for each student, and homes that stay"})
}

// Read reads the text of a blueprint.
func Read(name, text string) (Blueprint, error) {
	var spec api.Spec
	if err := api.ReadStored(strings.NewReader(text), api.SpecSizeMax, &spec); err != nil {
		return Blueprint{}, fmt.Errorf("read blueprint %s: %w", name, err)
	}
	h := headerOf(text)
	return Blueprint{Name: name, Description: h.description, Icon: h.icon, Group: h.group, Text: text, Spec: spec}, nil
}

// Entry returns a site's blueprint as an entry of its catalogue.
func (b Blueprint) Entry() api.CatalogueEntry {
	return api.CatalogueEntry{Name: b.Spec.Name, Title: cmp.Or(b.Spec.Title, b.Spec.Name), Description: b.Description, Icon: b.Icon, Group: b.Group, Text: b.Text}
}

// SpecOf returns what an entry books. For the course that is the smallest one.
func SpecOf(e api.CatalogueEntry) (api.Spec, error) {
	if e.Name == CourseEntry {
		return Course{People: 1, Notebooks: true}.Spec(), nil
	}
	b, err := Read(e.Name, e.Text)
	return b.Spec, err
}
