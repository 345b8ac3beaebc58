package control

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/debversion"
)

const (
	// updatesRest is the shortest pause between two looks at the images of all disks.
	updatesRest = 5 * time.Second
	// updatesRetry is how soon hosts that have not answered are asked again.
	updatesRetry = time.Minute
	// kernelPrefix begins the names of Debian's packages with a kernel.
	kernelPrefix = "linux-image-"
)

// PackageLister returns the packages of an image. It asks some of the hosts that may have it.
type PackageLister func(ctx context.Context, digest string, hosts []string) (api.ImagePackages, error)

// comparison names an image that disks were made from, and the digest of the latest edition of its recipe.
type comparison struct{ recipe, digest, against string }

// updatesTask compares the image of each disk with the latest edition of its recipe, once for each edition.
type updatesTask struct {
	c *Control
	// next has the comparisons that are not to be made now: until a retry, or for ever if there was nothing to note.
	next map[comparison]time.Time
}

func (u *updatesTask) round(ctx context.Context, v *fsm.View) (Next, error) {
	next := Next{Rest: updatesRest}
	if u.c.cfg.ImagePackages == nil {
		return next, nil
	}
	var failures []error
	open := openComparisons(v)
	maps.DeleteFunc(u.next, func(c comparison, _ time.Time) bool { return !slices.Contains(open, c) })
	for _, c := range open {
		if !u.next[c].After(u.c.now()) {
			u.next[c] = fsm.Forever
			if err := u.compare(ctx, v, c); err != nil {
				u.next[c] = u.c.now().Add(updatesRetry)
				failures = append(failures, fmt.Errorf("compare image %.12s with its latest edition: %w", c.digest, err))
			}
		}
		if !u.next[c].Equal(fsm.Forever) {
			next.Poll = updatesRetry
		}
	}
	return next, errors.Join(failures...)
}

// openComparisons returns those that the state does not have.
func openComparisons(v *fsm.View) (open []comparison) {
	for _, img := range v.Images() {
		latest, _ := v.Image(v.LatestImage(img.Recipe))
		if img.Imported != nil || latest.Digest == "" {
			continue
		}
		seen := map[string]bool{"": true} // a disk that is not made yet has no digest
		for _, disk := range v.DisksOfImage(img.Recipe) {
			digest := v.DigestOfDisk(&disk)
			if seen[digest] {
				continue
			}
			seen[digest] = true
			if known, _ := v.ImageUpdates(img.Recipe, digest); known.Against != latest.Digest {
				open = append(open, comparison{img.Recipe, digest, latest.Digest})
			}
		}
	}
	return open
}

// compare commits one comparison. Of the latest edition itself there is nothing to note, unless its lists were old.
func (u *updatesTask) compare(ctx context.Context, v *fsm.View, c comparison) error {
	latest, _ := v.Image(v.LatestImage(c.recipe))
	now, err := u.c.cfg.ImagePackages(ctx, c.against, v.ImageHosts(latest.Recipe))
	if err != nil {
		return err
	}
	before, known := v.ImageUpdates(c.recipe, c.digest)
	own := now
	switch {
	case c.digest != c.against:
		if own, err = u.c.cfg.ImagePackages(ctx, c.digest, hostsOfImage(v, c)); err != nil {
			return err
		}
	case !known && !now.StaleSources:
		return nil
	}
	updates := diffImages(own, now, before, latest.Wanted)
	updates.Recipe, updates.Digest, updates.Against, updates.Checked = c.recipe, c.digest, c.against, latest.Wanted
	if now.StaleSources {
		updates.Checked = lastChecked(v, c, own)
	}
	_, err = u.c.apply(ctx, fsm.ImageUpdatesNote{Updates: updates})
	return err
}

// lastChecked returns up to when updates of an image are known without its latest edition. It is zero if they never were.
func lastChecked(v *fsm.View, c comparison, own api.ImagePackages) time.Time {
	if before, known := v.ImageUpdates(c.recipe, c.digest); known || own.StaleSources {
		return before.Checked
	}
	img, _ := v.Image(c.recipe)
	return img.Wanted
}

// hostsOfImage returns the hosts that may have an image of disks. Only those of its nodes have one that was built again since.
func hostsOfImage(v *fsm.View, c comparison) (hosts []string) {
	if img, _ := v.Image(c.recipe); img.Digest == c.digest {
		hosts = v.ImageHosts(c.recipe)
	}
	for _, disk := range v.DisksOfImage(c.recipe) {
		if v.DigestOfDisk(&disk) != c.digest {
			continue
		}
		r, _ := v.Reservation(disk.Reservation)
		i := slices.IndexFunc(r.Nodes, func(n model.Node) bool { return n.Volume == disk.ID })
		if i >= 0 && !slices.Contains(hosts, r.Nodes[i].Host) {
			hosts = append(hosts, r.Nodes[i].Host)
		}
	}
	return hosts
}

// diffImages returns the packages of an image of which the latest edition has newer versions. Versions that were
// known before keep their dates, and the others get that of the edition.
func diffImages(own, latest api.ImagePackages, before model.ImageUpdates, edition time.Time) (out model.ImageUpdates) {
	known := map[string][]model.UpdateStep{}
	for _, p := range before.Packages {
		known[p.Name] = p.Steps
	}
	add := func(name, from, to string, kernel bool) {
		if debversion.Compare(to, from) <= 0 {
			return
		}
		if len(out.Packages) == model.UpdatedPackagesMax || max(len(name), len(from), len(to)) > model.PackageTextMax {
			out.More, out.MoreSince = out.More+1, cmp.Or(before.MoreSince, edition)
			return
		}
		steps := withStep(known[name], model.UpdateStep{Version: to, Since: edition})
		out.Packages = append(out.Packages, model.UpdatedPackage{Name: name, From: from, Kernel: kernel, Steps: steps})
	}
	names := slices.Sorted(maps.Keys(own.Packages))
	addPackages := func(kernels bool) {
		for _, name := range names {
			if to, has := latest.Packages[name]; has && strings.HasPrefix(name, kernelPrefix) == kernels {
				add(name, own.Packages[name], to, kernels)
			}
		}
	}
	addPackages(true)
	// A roll's kernel may be in a package of any name. Images that 0.5 has built do not record its release.
	if len(out.Packages) == 0 && own.Kernel != "" {
		add("kernel", own.Kernel, latest.Kernel, true)
	}
	addPackages(false)
	return out
}

// withStep returns the known versions of a package up to the latest one. Where it drops a version, the next one takes
// over its date, so that no update looks younger than it is.
func withStep(known []model.UpdateStep, latest model.UpdateStep) []model.UpdateStep {
	steps := slices.Clone(known)
	if i := slices.IndexFunc(steps, func(s model.UpdateStep) bool { return debversion.Compare(s.Version, latest.Version) >= 0 }); i >= 0 {
		latest.Since, steps = steps[i].Since, steps[:i]
	}
	if steps = append(steps, latest); len(steps) > model.UpdateStepsMax {
		steps[1].Since = steps[0].Since
		steps = steps[1:]
	}
	return steps
}
