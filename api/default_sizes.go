package api

import (
	"cmp"
	"math"
	"slices"
)

// A size that a specification leaves out has two defaults. Spec.Defaults fills in the least one, which decides whether
// a cluster fits. The preferred one follows the workers' cores, and the leader books it where there is room to spare.

// smallestShape is the least default of a worker, and of a small cluster's frontend.
var smallestShape = NodeShape{CPUs: DefaultCPUs, Memory: DefaultMemory, Disk: DefaultDisk}

// frontendShapes are the defaults of the frontend, each for up to so many workers and so many of their cores.
var frontendShapes = []struct {
	workers, cores int
	NodeShape
}{
	{32, 64, smallestShape},
	{128, 256, NodeShape{CPUs: 2, Memory: 2 * GiB, Disk: 8 * GiB}},
	{384, 1024, NodeShape{CPUs: 4, Memory: 8 * GiB, Disk: 16 * GiB}},
	{WorkersMax, math.MaxInt, NodeShape{CPUs: 8, Memory: 16 * GiB, Disk: 32 * GiB}},
}

// workerDisks are the defaults of a worker's disk, which holds /tmp of all its jobs.
var workerDisks = []Quantity{DefaultDisk, 8 * GiB, 16 * GiB, 32 * GiB, 64 * GiB, 128 * GiB, 256 * GiB}

// DefaultsExceptSizes is Defaults without the sizes that may grow: those of the frontend and the workers' disks, if
// the workers' cores call for more than the least default. The leader takes each size that it is sent as the user's own.
func (s Spec) DefaultsExceptSizes() Spec {
	out := s.Defaults()
	if len(out.PreferredFrontends()) > 1 {
		out.Frontend = s.Frontend
	}
	for i, g := range s.Workers {
		if s.PreferredDisk(g) > DefaultDisk {
			out.Workers[i].Disk = g.Disk
		}
	}
	return out
}

// GrownSizes are the sizes of a planned cluster in which some have grown beyond their least defaults.
type GrownSizes struct {
	Frontend NodeShape  `json:"frontend"`
	Disks    []Quantity `json:"disks" doc:"of the workers, in the order of their groups"`
}

// WithSizes returns the specification with its defaults, and with the sizes of its plan, which may be nil.
func (s Spec) WithSizes(grown *GrownSizes) Spec {
	s = s.Defaults()
	if grown == nil || len(grown.Disks) != len(s.Workers) {
		return s
	}
	s.Frontend = grown.Frontend
	for i, disk := range grown.Disks {
		s.Workers[i].Disk = disk
	}
	return s
}

// DefaultFrontend returns the least default size of the frontend, which grows with the number of workers.
func (s Spec) DefaultFrontend() (shape NodeShape) {
	for _, f := range frontendShapes {
		if shape = f.NodeShape; s.workerCount() <= f.workers {
			break
		}
	}
	return shape
}

// PreferredFrontends returns the default sizes of the frontend, from the one that suits the workers' cores down to
// DefaultFrontend. The frontend of an imported image serves neither homes nor a scheduler of ours, so it has only that.
func (s Spec) PreferredFrontends() []NodeShape {
	shapes := []NodeShape{s.DefaultFrontend()}
	if s.Image != "" {
		return shapes
	}
	for i, f := range frontendShapes[1:] {
		if smaller := frontendShapes[i]; s.workerCores() > smaller.cores && f.CPUs > shapes[0].CPUs {
			shapes = slices.Insert(shapes, 0, f.NodeShape)
		}
	}
	return shapes
}

// PreferredDisk returns the default disk that suits a worker of the group: 1 GiB for each core, rounded up to a power
// of two. It is DefaultDisk for nodes that run no jobs of ours.
func (s Spec) PreferredDisk(g WorkerGroup) (disk Quantity) {
	if s.Image != "" || !g.RunsJobs() {
		return DefaultDisk
	}
	for _, disk = range workerDisks {
		if disk >= Quantity(g.CPUs)*GiB {
			break
		}
	}
	return disk
}

// FrontendWarning says that the frontend has fewer cores or less memory than its workers need. It is empty
// if it has enough.
func (s Spec) FrontendWarning() Text {
	want := s.PreferredFrontends()[0]
	enough := s.Frontend.CPUs >= want.CPUs && s.Frontend.Memory >= want.Memory
	if want == smallestShape || s.Image != "" || enough {
		return nil
	}
	return Textf("the frontend is small for workers with %s cores, so homes and scheduler may be slow: it has %d of the %d cores and %s of the %s that it should have",
		Number(s.workerCores()), s.Frontend.CPUs, want.CPUs, ExactSize(s.Frontend.Memory), ExactSize(want.Memory))
}

// SizeWarning names the sizes of a specification with its defaults that are too small for the workers' cores, and says
// what to do. It is empty if there are none.
func (s Spec) SizeWarning() Text {
	all := s.FrontendWarning()
	for _, g := range s.Workers {
		if want := s.PreferredDisk(g); g.Disk < want/2 {
			all = JoinTexts("; ", all, Textf("the workers %s have disks of %s, which hold /tmp of all jobs on %d cores and should have %s",
				g.Name, ExactSize(g.Disk), g.CPUs, ExactSize(want)))
			break // a hundred groups would not fit into a header
		}
	}
	if len(all) == 0 {
		return nil
	}
	return Textf("%s; ask for these sizes: vcn enlarges only sizes that neither you nor a blueprint have set, and only if capacity and quota are left", all)
}

// keptDefaults returns the sizes of a frontend that are the default for some workers; the others are zero.
func (n NodeShape) keptDefaults() (kept NodeShape) {
	for _, f := range frontendShapes {
		if n.CPUs == f.CPUs {
			kept.CPUs = n.CPUs
		}
		if n.Memory == f.Memory {
			kept.Memory = n.Memory
		}
		if n.Disk == f.Disk {
			kept.Disk = n.Disk
		}
	}
	return kept
}

// keptDisk returns the disk of a group that exists, for a specification that names none. A disk stays if it is the
// default for some number of cores.
func (g WorkerGroup) keptDisk() Quantity {
	if g.RunsJobs() && slices.Contains(workerDisks, g.Disk) {
		return g.Disk
	}
	return DefaultDisk
}

func (s Spec) workerCount() (n int) {
	for _, g := range s.Workers {
		n += g.Most()
	}
	return n
}

func (s Spec) workerCores() (n int) {
	for _, g := range s.Workers {
		n += g.Most() * cmp.Or(g.CPUs, DefaultCPUs)
	}
	return n
}
