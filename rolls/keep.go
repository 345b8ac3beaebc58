package rolls

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"vcn/internal/lazyregexp"
)

// handoverProgram packs what rolls keep on a frontend that gets a new disk, and unpacks it on the new one.
const handoverProgram = "/usr/lib/vcn/handover"

// extrasProgram does that for the paths that the cluster's owner names.
const extrasProgram = "/usr/lib/vcn/handover-extras"

// reOwnersPath is a path that means itself in a shell.
var reOwnersPath = lazyregexp.New(`^(/[A-Za-z0-9._@+-]+)+$`)

// reKept is a path below a top directory that means itself in a shell.
var reKept = lazyregexp.New(`^(/[A-Za-z0-9._][A-Za-z0-9._@+-]*){2,}$`)

// neverKept are the directories that are not on the frontend's own disk, or that belong to its image and seed.
var neverKept = []string{"/boot", "/dev", "/home", "/proc", "/run", "/sys", "/tmp", "/usr", "/var/lib/dpkg", "/var/lib/vcn/written"}

// Kept is what one roll keeps when the frontend gets a new disk.
type Kept struct {
	Roll  string
	Paths []string
	Units []string // are stopped while the paths are packed
}

// Kept returns what the rolls of a recipe keep, in order.
func (r Recipe) Kept() []Kept {
	var out []Kept
	for _, roll := range r.Rolls {
		k := Kept{Roll: roll.Name}
		Recipe{Appliance: r.Appliance, Rolls: []*Roll{roll}}.each(func(_ *Roll, a Apply) {
			k.Paths, k.Units = append(k.Paths, a.Keep...), append(k.Units, a.Enable...)
			for _, f := range a.Files { // those that are started by others
				if dir, unit := path.Split(f.Path); dir == "/etc/systemd/system/" && reUnit.MatchString(unit) && !strings.Contains(unit, "@.") {
					k.Units = append(k.Units, unit)
				}
			}
		})
		if len(k.Paths) > 0 {
			k.Paths, k.Units = sorted(k.Paths), slices.Compact(sorted(k.Units))
			out = append(out, k)
		}
	}
	return out
}

// HandsOver reports whether a frontend of this recipe can pack and unpack what its rolls keep. Earlier
// versions of the roll base cannot.
func (r Recipe) HandsOver() bool {
	return slices.ContainsFunc(r.Files(), func(f File) bool { return f.Path == handoverProgram })
}

// KeepsOwnersPaths reports whether a frontend of this recipe also hands over the paths that its owner names.
func (r Recipe) KeepsOwnersPaths() bool {
	return slices.ContainsFunc(r.Files(), func(f File) bool { return f.Path == extrasProgram })
}

// RollOfFile returns the roll that writes a file into the image or the seed, or nil.
func (r Recipe) RollOfFile(name string) *Roll {
	for _, f := range slices.Concat(r.Files(), r.Seed()) {
		if f.Path == name && !f.Dir {
			return f.Roll
		}
	}
	return nil
}

// filesWithin returns the files of the image that are at or below some paths.
func (r Recipe) filesWithin(paths []string) (names []string) {
	for _, f := range r.Files() {
		if !f.Dir && slices.ContainsFunc(paths, func(p string) bool { return strings.HasPrefix(f.Path+"/", p+"/") }) {
			names = append(names, f.Path)
		}
	}
	return names
}

// Keeps reports whether the roll keeps something when the frontend gets a new disk.
func (r *Roll) Keeps() bool { return len(r.Apply[ApplianceFrontend].Keep) > 0 }

// Serves reports whether the roll runs a service on the frontend and has a part on other nodes. That part
// may not work without the service.
func (r *Roll) Serves() bool { return len(r.Apply[ApplianceFrontend].Enable) > 0 && len(r.Apply) > 1 }

// keep checks the paths that a section keeps.
func (c *checker) keep(field string, paths []string) {
	c.length(field, len(paths))
	for i, p := range paths {
		at := fmt.Sprintf("%s[%d]", field, i)
		overlaps := func(o string) bool { return strings.HasPrefix(p+"/", o+"/") || strings.HasPrefix(o, p+"/") }
		switch {
		case field != "apply."+ApplianceFrontend+".keep":
			c.bad(at, p, "it under frontend: other nodes keep nothing when they get a new disk")
		case !reKept.MatchString(p) || pathFault(p) != "":
			c.bad(at, p, "an absolute path of letters, digits and ._@+- below a top directory, such as /var/lib/render")
		case slices.ContainsFunc(neverKept, overlaps):
			c.bad(at, p, "a path that neither is in nor contains one of "+strings.Join(neverKept, ", "))
		case slices.ContainsFunc(paths[:i], overlaps):
			c.bad(at, p, "each path once, and none within another")
		}
	}
}

// alone returns the data of a frontend's templates without the other nodes. The ready commands of a frontend
// that has taken over a running cluster see this: its workers may be busy, or still have other rolls.
func (d Data) alone() Data {
	d.Workers, d.DataNodes, d.Groups, d.Nodes = nil, nil, nil, d.Nodes[:1]
	return d
}
