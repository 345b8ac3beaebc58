package images

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"vcn/rolls"
)

// ErrNoSources means that this host knows no mirror that has a system's packages.
var ErrNoSources = errors.New("this host has no package source of Debian; images.sources in its vcnd.yaml names one")

// osRelease is a variable for tests.
var osRelease = "/etc/os-release"

var (
	codenameLine = regexp.MustCompile(`(?m)^VERSION_CODENAME="?([a-z]+)`)
	debianLine   = regexp.MustCompile(`(?m)^ID="?debian"?$`)
)

// hostRelease returns the codename of this host's release, and whether that is one of Debian itself.
func hostRelease() (codename string, debian bool) {
	text, _ := os.ReadFile(osRelease) // a host without it is no Debian
	if m := codenameLine.FindSubmatch(text); m != nil {
		codename = string(m[1])
	}
	return codename, debianLine.Match(text)
}

// HostSystem returns the system that this host runs, if images can have it.
func HostSystem() (rolls.System, bool) {
	codename, _ := hostRelease()
	for _, s := range rolls.Systems() {
		if s.Codename() == codename {
			return s, true
		}
	}
	return 0, false
}

// origin says where the packages of one system come from.
type origin struct {
	system rolls.System
	// configured are Config.Sources.
	configured []string
	netns      string // Config.FetchNetns
}

func (c Config) origin(s rolls.System) origin {
	return origin{system: s, configured: c.Sources, netns: c.FetchNetns}
}

// dirIn returns the system's own directory of a name in the cache.
func (o origin) dirIn(cache, name string) string {
	if o.system != rolls.Debian12 {
		name += "-" + o.system.Codename()
	}
	return filepath.Join(cache, name)
}

// hosts reports whether the sources are all of the host's own, with its pins.
func (o origin) hosts() bool {
	s, known := HostSystem()
	return known && s == o.system && len(o.configured) == 0
}

// lines returns the sources as lines of sources.list(5): the configured ones, or else the host's mirrors
// of Debian.
func (o origin) lines(ctx context.Context) ([]string, error) {
	lines := o.configured
	if len(lines) == 0 {
		targets, err := hostTargets(ctx)
		if err != nil {
			return nil, err
		}
		lines = mirrors(targets)
	}
	if lines = rolls.SourcesFor(lines, o.system); len(lines) == 0 {
		return nil, ErrNoSources
	}
	return lines, nil
}

var mirrorSuite = regexp.MustCompile(`^(bookworm|trixie|stable|oldstable|oldoldstable)(-updates|-security)?$`)

// mirrors returns the sources that every release of Debian has. Another system cannot use the rest.
func mirrors(targets string) []string {
	return foldTargets(targets, func(t target) bool { return t.debianKey() && mirrorSuite.MatchString(t.suite) })
}

// pool returns a private apt with these sources.
func (o origin) pool(ctx context.Context, dir string) (*pool, error) {
	p, err := newPool(ctx, dir, o.netns)
	if err != nil {
		return nil, err
	}
	if o.hosts() {
		return p, p.useHostSources(ctx, o.system)
	}
	lines, err := o.lines(ctx)
	if err != nil {
		return nil, fmt.Errorf("find packages of %s: %w", o.system, err)
	}
	list := filepath.Join(dir, "sources.list")
	if err := writeSourceFile(list, strings.Join(lines, "\n")+"\n"); err != nil {
		return nil, err
	}
	return p, p.configure(fmt.Sprintf(`Dir::Etc::sourcelist %q; Dir::Etc::sourceparts "-"; Dir::Etc::preferences "/dev/null"; Dir::Etc::preferencesparts %q;`+"\n",
		list, filepath.Join(dir, "empty")))
}
