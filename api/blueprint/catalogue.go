package blueprint

import (
	"fmt"
	"strings"

	"vcn/api"
)

// CourseEntry is the name of the catalogue's entry for courses.
const CourseEntry = "course"

// QueueEntry is the name of the catalogue's entry for a group's standing queue.
const QueueEntry = "standing-queue"

// EntryName returns the present name of an entry. Until 0.5 the place of the standing queue had the blueprint
// "autoscaling", which still books a day: a year may be more than a project may have.
func EntryName(name string) string {
	if name == "autoscaling" {
		return QueueEntry
	}
	return name
}

// Catalogue returns the entries that come with vcn.
func Catalogue() (all []api.CatalogueEntry) {
	for _, title := range []string{"Notebook", "GPU", "MPI", "Standing queue"} {
		name := strings.ReplaceAll(strings.ToLower(title), " ", "-")
		text, _ := files.ReadFile(name + ".yaml") // it is embedded
		all = append(all, api.CatalogueEntry{Name: name, Title: title, Description: descriptionOf(string(text)), Text: string(text)})
	}
	return append(all, api.CatalogueEntry{Name: CourseEntry, Title: "Course",
		Description: "A cluster every week, with notebooks, a link for each student, and homes that stay"})
}

// Read reads the text of a blueprint.
func Read(name, text string) (Blueprint, error) {
	spec, err := api.ReadSpec(strings.NewReader(text))
	if err != nil {
		return Blueprint{}, fmt.Errorf("read blueprint %s: %w", name, err)
	}
	return Blueprint{Name: name, Description: descriptionOf(text), Text: text, Spec: spec}, nil
}

// SpecOf returns what an entry books. For the course that is the smallest one.
func SpecOf(e api.CatalogueEntry) (api.Spec, error) {
	if e.Name == CourseEntry {
		return Course{People: 1, Notebooks: true}.Spec(), nil
	}
	b, err := Read(e.Name, e.Text)
	return b.Spec, err
}
