package images

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"vcn/rolls"
)

// CheckBuilds returns why this host can build no image of any system, or nil. It fetches nothing.
func (s *Store) CheckBuilds(ctx context.Context) (err error) {
	if err := checkTools(exec.LookPath); err != nil {
		return err
	}
	for _, system := range rolls.Systems() {
		if err = s.cfg.origin(system).check(ctx); err == nil {
			break
		}
	}
	return err
}

// TrySources downloads the lists of the packages for images of the newest system, and keeps nothing. Of c it uses
// only Sources and FetchNetns.
func TrySources(ctx context.Context, c Config) error {
	dir, err := os.MkdirTemp("", "vcn-sources-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	p, err := c.origin(slices.Max(rolls.Systems())).pool(ctx, dir)
	if err != nil {
		return err
	}
	return p.update(ctx, func(string) {})
}

// Watch keeps SourceFaults and SandboxFaults up to date between builds, until ctx ends.
func (s *Store) Watch(ctx context.Context) error {
	var watchers sync.WaitGroup
	watchers.Go(func() { s.watchSources(ctx) })
	watchers.Go(func() { s.watchSandbox(ctx) })
	watchers.Wait()
	return nil
}

// check returns an error if there is no source, or if the file of a source's key is missing.
func (o origin) check(ctx context.Context) error {
	if o.hosts() {
		return nil
	}
	lines, err := o.lines(ctx)
	for _, m := range signedBy.FindAllStringSubmatch(strings.Join(lines, "\n"), -1) {
		for key := range strings.SplitSeq(m[1], ",") {
			if _, err := os.Stat(key); err != nil && filepath.IsAbs(key) { // else it is a fingerprint
				return fmt.Errorf("read the key of a package source: %w", err)
			}
		}
	}
	return err
}

// Mirrors returns this host's mirrors of Debian as lines of sources.list(5) for a system.
func Mirrors(ctx context.Context, s rolls.System) ([]string, error) {
	return origin{system: s}.lines(ctx)
}
