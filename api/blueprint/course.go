package blueprint

import (
	"cmp"
	"strings"

	"vcn/api"
	"vcn/api/people"
)

// Course is what the sizes of a class's cluster follow from.
type Course struct {
	People    int  // who work there at the same time
	Notebooks bool // in JupyterHub, on the frontend
	KeepHomes bool // on a data volume, and not on the frontend's disk
}

// NotebookRoll brings the notebooks.
const NotebookRoll = "jupyter"

// What a course needs. docs/howto/jobs.md has the figures of notebooks, and docs/howto/course.md all rules.
const (
	systemMemory   = 430 * api.MiB // with the database of accounting
	shellMemory    = 10 * api.MiB
	hubMemory      = 130 * api.MiB
	notebookMemory = 210 * api.MiB // a person's server and one notebook, with the reserve of their slice
	homeSize       = 512 * api.MiB
	frontendDisk   = 10 * api.GiB

	peoplePerFrontendCore = 10
	frontendCoresMax      = 16
	peoplePerWorkerCore   = 4
)

// MemoryNeeded returns the least memory with which the frontend serves everybody at once.
func (c Course) MemoryNeeded() api.Quantity {
	if c.Notebooks {
		return systemMemory + hubMemory + api.Quantity(c.People)*notebookMemory
	}
	return systemMemory + api.Quantity(c.People)*shellMemory
}

// HomeSize returns the room for all homes.
func (c Course) HomeSize() api.Quantity {
	return max(roundUp(api.Quantity(c.People)*homeSize, api.GiB), 2*api.GiB)
}

// HomeQuota returns what one person may have of homes of a size. That is twice an equal share, because most
// use little, and at most a quarter.
func (c Course) HomeQuota(homes api.Quantity) api.Quantity {
	return roundUp(homes/api.Quantity(max(parts(c.People, 2), 4)), 64*api.MiB)
}

// Frontend returns the size of the frontend.
func (c Course) Frontend() api.NodeShape {
	n := api.NodeShape{CPUs: min(parts(c.People, peoplePerFrontendCore), frontendCoresMax), Memory: max(roundUp(c.MemoryNeeded(), 512*api.MiB), api.GiB), Disk: frontendDisk}
	if !c.KeepHomes {
		n.Disk += c.HomeSize()
	}
	return n
}

// Spec returns the nodes and the software of the course. The caller adds name, slot and users.
func (c Course) Spec() api.Spec {
	s := api.Spec{Workers: []api.WorkerGroup{{Name: api.DefaultGroup}}, Rolls: []string{"slurm", "accounting", "python", "devel"}}
	if c.Notebooks {
		s.Rolls = append(s.Rolls, NotebookRoll)
	}
	s.HomeQuota = c.HomeQuota(c.HomeSize())
	return c.Sized(s)
}

// Sized returns a specification in which the course has chosen each size that was zero: of the frontend, and
// of the first group of workers.
func (c Course) Sized(s api.Spec) api.Spec {
	f := c.Frontend()
	s.Frontend.CPUs, s.Frontend.Memory, s.Frontend.Disk = cmp.Or(s.Frontend.CPUs, f.CPUs), cmp.Or(s.Frontend.Memory, f.Memory), cmp.Or(s.Frontend.Disk, f.Disk)
	if len(s.Workers) == 0 {
		return s
	}
	s.Workers = append([]api.WorkerGroup(nil), s.Workers...)
	g, cores := &s.Workers[0], parts(c.People, peoplePerWorkerCore)
	g.CPUs = cmp.Or(g.CPUs, min(1+cores/4, 4)) // small courses get small workers, so that they have several
	g.Count = cmp.Or(g.Count, parts(cores, max(g.CPUs, 1)))
	g.Memory, g.Disk = cmp.Or(g.Memory, api.Quantity(max(g.CPUs, 1))*api.GiB), cmp.Or(g.Disk, api.DefaultDisk)
	return s
}

// parts returns how many parts of a size hold n. That is at least one.
func parts(n, size int) int { return max((n+size-1)/size, 1) }

func roundUp(q, step api.Quantity) api.Quantity { return (q + step - 1) / step * step }

// Name returns a name for a title, short enough for a series: "Numerik Übung" gives numerik-uebung. It
// is empty if the title has neither a letter nor a digit.
func Name(title string) string {
	name := strings.Join(strings.FieldsFunc(people.Spell(title), func(r rune) bool { return (r < 'a' || r > 'z') && (r < '0' || r > '9') }), "-")
	if name != "" && name[0] <= '9' {
		name = "c-" + name
	}
	if len(name) <= api.SeriesNameMax {
		return name
	}
	if cut := strings.LastIndex(name[:api.SeriesNameMax+1], "-"); cut >= api.SeriesNameMax/2 {
		return name[:cut]
	}
	return name[:api.SeriesNameMax]
}
