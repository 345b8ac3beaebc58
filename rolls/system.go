package rolls

import (
	"fmt"
	"slices"
	"strings"
)

// System is the operating system of an image. The zero value is Debian 12, which earlier releases
// of vcn did not name.
type System int

// The systems, oldest first.
const (
	Debian12 System = iota
	Debian13
)

var systems = [...]struct{ name, codename string }{
	Debian12: {"debian-12", "bookworm"},
	Debian13: {"debian-13", "trixie"},
}

// Systems returns all systems, oldest first.
func Systems() []System { return []System{Debian12, Debian13} }

// ParseSystem returns the system of a name such as debian-13. The empty name is Debian 12.
func ParseSystem(name string) (System, error) {
	for _, s := range Systems() {
		if name == "" || name == s.String() {
			return s, nil
		}
	}
	return 0, fmt.Errorf("%w: system %q: want %s", ErrInvalid, name, wantSystem())
}

func wantSystem() string { return strings.Join(SystemNames(Systems()), " or ") }

// SystemNames returns the names of systems.
func SystemNames(list []System) []string {
	out := make([]string, len(list))
	for i, s := range list {
		out[i] = s.String()
	}
	return out
}

func (s System) String() string { return systems[s].name }

// Codename returns Debian's name of the release, such as trixie.
func (s System) Codename() string { return systems[s].codename }

// MarshalText returns the system's name.
func (s System) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText reads a system's name.
func (s *System) UnmarshalText(text []byte) (err error) {
	*s, err = ParseSystem(string(text))
	return err
}

// onlyDebian12 lists released versions of built-in rolls that do not work on later systems. Their
// roll.yaml cannot say so, because a released roll never changes.
var onlyDebian12 = []string{
	"accounting@1.0", "base@1.1", "base@1.2", "containers@1.0", "ganglia@1.0", "gridengine@1.0", "home@1.0", "home@1.1",
	"jupyter@1.0", "oar@1.0", "prometheus@1.0", "python@1.0", "scratch@1.0", "slurm@1.1", "slurm@1.2", "users@1.0", "users@1.1",
}

// WorksOn reports whether the roll itself works on a system.
func (r *Roll) WorksOn(s System) bool {
	if r.onlyDebian12 {
		return s == Debian12
	}
	return len(r.Systems) == 0 || slices.Contains(r.Systems, s.String())
}

// NamesSystems reports whether the roll has systems or packagesOn.
func (r *Roll) NamesSystems() bool {
	return len(r.Systems) > 0 || slices.ContainsFunc(r.Appliances(), func(a string) bool { return len(r.Apply[a].PackagesOn) > 0 })
}

// On returns the recipe for a system.
func (r Recipe) On(s System) Recipe {
	r.System = s
	return r
}

// Unfit returns the last roll of the recipe that does not work on a system, or nil. The last one is
// nearest to what the owner has named.
func (r Recipe) Unfit(s System) *Roll {
	for _, roll := range slices.Backward(r.Rolls) {
		if !roll.WorksOn(s) {
			return roll
		}
	}
	return nil
}

// Systems returns the systems on which all rolls of the recipe work, oldest first.
func (r Recipe) Systems() []System {
	return slices.DeleteFunc(Systems(), func(s System) bool { return r.Unfit(s) != nil })
}

// SystemsOf returns the systems on which a roll works together with the rolls that it requires.
func (c *Catalog) SystemsOf(r *Roll) []System {
	recipe, err := c.Resolve([]string{r.ID()}, ApplianceFrontend)
	if err != nil { // it requires a roll that is gone
		recipe.Rolls = []*Roll{r}
	}
	return recipe.Systems()
}

// PackagesFor returns the packages of a section on a system.
func (a Apply) PackagesFor(s System) []string {
	return slices.Concat(a.Packages, a.PackagesOn[s.String()])
}

func (c *checker) systems() {
	for i, name := range c.roll.Systems {
		if _, err := ParseSystem(name); err != nil || name == "" {
			c.bad(fmt.Sprintf("systems[%d]", i), name, wantSystem())
		}
	}
}

// SourcesFor returns the lines of sources.list(5) for a system. Lines that name no release of Debian are kept. So are
// those that name the system's release. If there is none, the lines of other releases are rewritten for the system,
// because a mirror of Debian has all of them. A line with an alias such as stable-security is always rewritten, unless
// another line has the resulting suite.
func SourcesFor(lines []string, s System) (out []string) {
	var pockets []string // of the lines that name the system's release
	for _, line := range lines {
		if l := parseSourceLine(line); l.release == s.Codename() {
			pockets = append(pockets, l.pocket)
		}
	}
	for _, line := range lines {
		l := parseSourceLine(line)
		if l.release != "" && l.release != s.Codename() {
			isNeeded := len(pockets) == 0 || slices.Contains(releaseAliases, l.release)
			if !isNeeded || slices.Contains(pockets, l.pocket) {
				continue
			}
			line = l.before + s.Codename() + l.pocket + l.after
		}
		if !slices.Contains(out, line) {
			out = append(out, line)
		}
	}
	return out
}

// Debian's names for releases, beside the codenames of the systems.
var (
	laterCodenames = []string{"forky", "duke"}
	releaseAliases = []string{"stable", "oldstable", "oldoldstable"}
	// A site's own repository may have one of these suites too. Its line has its own key, or needs none.
	developmentSuites = []string{"testing", "unstable", "sid", "experimental"}
)

// sourceLine is a line of sources.list(5), split around its suite. The suite trixie-security has the release trixie
// and the pocket -security. All is empty if the release is none of Debian's.
type sourceLine struct{ before, release, pocket, after string }

func parseSourceLine(line string) sourceLine {
	f := strings.Fields(line)
	uri := slices.IndexFunc(f, func(word string) bool { return strings.Contains(word, ":/") })
	if uri < 0 || uri+1 == len(f) {
		return sourceLine{}
	}
	before, suite := strings.Join(f[:uri+1], " ")+" ", f[uri+1]
	release, _, _ := strings.Cut(suite, "-")
	if !isRelease(release, strings.Join(f[:uri], " ")) {
		return sourceLine{}
	}
	return sourceLine{before, release, suite[len(release):], strings.Join(f[uri+1:], " ")[len(suite):]}
}

// isRelease reports whether a name means a release of Debian, in a line with some options.
func isRelease(name, options string) bool {
	if slices.Contains(developmentSuites, name) {
		ownKey := strings.Contains(options, "signed-by=") && !strings.Contains(options, "/debian-archive-")
		return !ownKey && !strings.Contains(options, "trusted=yes")
	}
	isSystem := slices.ContainsFunc(Systems(), func(s System) bool { return s.Codename() == name })
	return isSystem || slices.Contains(slices.Concat(laterCodenames, releaseAliases), name)
}
