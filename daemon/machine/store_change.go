package machine

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"vcn/api/wording"
	"vcn/hostops/volume"
)

// The leader takes a disk for lost when its host does not list it. So a host opens another store only if that
// cannot hide a disk.

// errDisksLeft says that the configuration names a store which lacks disks of the one before.
var errDisksLeft = errors.New("disks would be left behind")

// storeContent is what a place has of this host.
type storeContent struct {
	place string
	disks []string
	err   error // why the place shows no store of this host
}

// inspect reads a place, and changes nothing there.
func (rec storeRecord) inspect(ctx context.Context, place string) storeContent {
	s := storeContent{place: place}
	if path, isLVM := strings.CutPrefix(place, lvmPrefix); isLVM {
		group, pool, _ := strings.Cut(path, "/")
		s.disks, s.err = volume.InspectLVM(ctx, volume.LVMConfig{VolumeGroup: group, Pool: pool, Owner: rec.Owner})
	} else {
		s.disks, s.err = volume.InspectFile(ctx, place, rec.Owner)
	}
	return s
}

// placesLeft returns the other places that may have this host's disks, if place is opened now.
func (rec storeRecord) placesLeft(place string) []string {
	switch {
	case rec.Current == place:
		return nil
	case rec.Current != "":
		return []string{rec.Current}
	case slices.Contains(rec.Dirs, place):
		return nil
	}
	return rec.Dirs
}

// checkChange refuses another store, unless the old one is empty or was moved there. A place that was the store
// earlier does not pass for a moved one, because its disks may be outdated.
func (rec storeRecord) checkChange(ctx context.Context, place string) error {
	for _, left := range rec.placesLeft(place) {
		old, next := rec.inspect(ctx, left), rec.inspect(ctx, place)
		if err := checkNoneLeft(old, next); err != nil {
			return err
		}
		moved := next.err == nil && !slices.Contains(rec.Dirs, place)
		switch {
		case moved:
		case old.err != nil:
			return fmt.Errorf("%s: this host's store was %s, which may still have disks, and cannot be read (%w). "+
				"Bring it back. If it is lost for good, run \"vcnd replace-store\"", settingOf(place), left, old.err)
		case len(old.disks) > 0:
			return fmt.Errorf("%s: %w: this host has used %s since, so the disks here may be outdated. Set %s again. "+
				"If you have copied them back, run \"vcnd replace-store\"", settingOf(place), errDisksLeft, left, settingOf(left))
		}
	}
	return nil
}

// checkNoneLeft returns errDisksLeft if the next store lacks a disk of the old one.
func checkNoneLeft(old, next storeContent) error {
	lacking := slices.DeleteFunc(slices.Clone(old.disks), func(id string) bool { return slices.Contains(next.disks, id) })
	if len(lacking) == 0 {
		return nil
	}
	return fmt.Errorf("%s: %w: it lacks %s of %s. Set %s again, and empty that store with \"vcnctl host drain\" first. "+
		"If its disk is dead, unmount or detach it, and run \"vcnd replace-store\"",
		settingOf(next.place), errDisksLeft, wording.Count(len(lacking), "disk"), old.place, settingOf(old.place))
}

// settingOf returns the fields of the configuration that name a place.
func settingOf(place string) string {
	path, isLVM := strings.CutPrefix(place, lvmPrefix)
	if !isLVM {
		return fmt.Sprintf("storage.dir %q", place)
	}
	group, pool, _ := strings.Cut(path, "/")
	return fmt.Sprintf("storage.volumeGroup %q with thinPool %q", group, pool)
}
