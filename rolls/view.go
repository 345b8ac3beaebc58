package rolls

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// Entry is one named thing of a recipe (a package, a unit, a command) with the
// roll that asked for it. Roll is nil for a package of the recipe's Extra.
type Entry struct {
	Roll *Roll
	Name string
}

// File is one FileSpec of a recipe with the roll it belongs to.
type File struct {
	FileSpec
	Roll *Roll
}

// Content returns the bytes of the file's source, as they are in the roll; nil
// for directories and secrets.
func (f File) Content() []byte { return f.Roll.Files[f.Source] }

// Perm returns the mode bits, 0-01777.
func (f File) Perm() uint32 {
	if f.Mode == "" {
		if f.Dir {
			return 0o755
		}
		return 0o644
	}
	m, err := strconv.ParseUint(f.Mode, 8, 16)
	if err != nil {
		panic("rolls: mode " + f.Mode + " was not validated") // Load refuses it
	}
	return uint32(m)
}

// UserGroup returns the owner's two names.
func (f File) UserGroup() (user, group string) {
	if f.Owner == "" {
		return "root", "root"
	}
	user, group, _ = strings.Cut(f.Owner, ":")
	return user, group
}

// Script is a script of a recipe with its roll.
type Script struct {
	Roll    *Roll
	Name    string // its path in the roll
	Content []byte
}

// extendsWorker is true of appliances that do not come with vcn. They are workers with more
// on them, so that they have homes, and run jobs.
func (r Recipe) extendsWorker() bool {
	return !slices.Contains([]string{ApplianceFrontend, ApplianceWorker, ApplianceLogin, ApplianceData}, r.Appliance)
}

// each calls f with every part of the recipe that applies to its appliance: per
// roll in order, first "*", then the worker's if it extends that, then the appliance's own.
func (r Recipe) each(f func(*Roll, Apply)) {
	keys := []string{AnyAppliance, r.Appliance}
	if r.extendsWorker() {
		keys = []string{AnyAppliance, ApplianceWorker, r.Appliance}
	}
	for _, roll := range r.Rolls {
		for _, key := range keys {
			if a, ok := roll.Apply[key]; ok {
				f(roll, a)
			}
		}
	}
}

// With returns the recipe with extra packages. Their order does not matter, so that all
// who ask for the same set share an image.
func (r Recipe) With(packages []string) Recipe {
	r.Extra = slices.Compact(sorted(packages))
	return r
}

// Packages returns all packages, sorted, each once with the first roll that
// asked for it.
func (r Recipe) Packages() []Entry {
	es := r.entries(func(a Apply) []string { return a.PackagesFor(r.System) })
	if k := r.Kernel(); k.Name != "" {
		es = append(slices.DeleteFunc(es, func(e Entry) bool { return e.Name == CloudKernel || e.Name == k.Name }), k)
	}
	for _, n := range r.Extra {
		if !slices.ContainsFunc(es, func(e Entry) bool { return e.Name == n }) {
			es = append(es, Entry{Name: n})
		}
	}
	slices.SortFunc(es, func(a, b Entry) int { return strings.Compare(a.Name, b.Name) })
	return es
}

// Enable returns the systemd units to enable, in order, each once.
func (r Recipe) Enable() []Entry { return r.entries(func(a Apply) []string { return a.Enable }) }

// Disable returns the systemd units to mask, in order, each once.
func (r Recipe) Disable() []Entry { return r.entries(func(a Apply) []string { return a.Disable }) }

func (r Recipe) entries(list func(Apply) []string) []Entry {
	seen := map[string]bool{}
	var es []Entry
	r.each(func(roll *Roll, a Apply) {
		for _, n := range list(a) {
			if !seen[n] {
				seen[n] = true
				es = append(es, Entry{roll, n})
			}
		}
	})
	return es
}

// Files returns what is copied into the image, in order.
func (r Recipe) Files() []File { return r.files(func(a Apply) []FileSpec { return a.Files }) }

// Seed returns what is rendered into a node's seed, in order.
func (r Recipe) Seed() []File { return r.files(func(a Apply) []FileSpec { return a.Seed }) }

func (r Recipe) files(list func(Apply) []FileSpec) []File {
	var fs []File
	r.each(func(roll *Roll, a Apply) {
		for _, s := range list(a) {
			fs = append(fs, File{s, roll})
		}
	})
	return fs
}

// Scripts returns what runs in the image's chroot, in order. A script may read
// every other file of its roll.
func (r Recipe) Scripts() []Script { return r.scripts(func(a Apply) []string { return a.Scripts }) }

// FirstRun returns what runs once in the guest at its first boot, in order.
func (r Recipe) FirstRun() []Script { return r.scripts(func(a Apply) []string { return a.FirstRun }) }

func (r Recipe) scripts(list func(Apply) []string) []Script {
	var ss []Script
	r.each(func(roll *Roll, a Apply) {
		for _, n := range list(a) {
			ss = append(ss, Script{roll, n, roll.Files[n]})
		}
	})
	return ss
}

// Ready returns the readiness commands (templates), in order.
func (r Recipe) Ready() []Entry { return r.commands(func(a Apply) []string { return a.Ready }) }

// Reload returns the commands to run after live files have changed (templates),
// in order.
func (r Recipe) Reload() []Entry { return r.commands(func(a Apply) []string { return a.Reload }) }

func (r Recipe) commands(list func(Apply) []string) []Entry {
	var es []Entry
	r.each(func(roll *Roll, a Apply) {
		for _, c := range list(a) {
			es = append(es, Entry{roll, c})
		}
	})
	return es
}

// Names returns the recipe's rolls as name@version, in order.
func (r Recipe) Names() []string {
	ns := make([]string, len(r.Rolls))
	for i, roll := range r.Rolls {
		ns[i] = roll.ID()
	}
	return ns
}

// ID returns name@version.
func (r *Roll) ID() string { return r.Name + "@" + r.Version }

// Appliances returns the appliances the roll names, sorted ("*" first).
func (r *Roll) Appliances() []string {
	return slices.Sorted(maps.Keys(r.Apply))
}

// String names the recipe for people.
func (r Recipe) String() string {
	s := fmt.Sprintf("%s: %s", r.Appliance, strings.Join(r.Names(), " "))
	if len(r.Extra) > 0 {
		s += " with packages " + strings.Join(r.Extra, " ")
	}
	return s
}
