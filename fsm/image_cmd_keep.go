package fsm

import (
	"fmt"
	"slices"

	"vcn/fsm/model"
)

// ImageKeep names the hosts that keep a built image, whether or not they have a use for it. A node boots with the kernel
// of its disk's image. A storage host has the images of its disks, and a shared store has none.
type ImageKeep struct {
	Recipe  string
	Keepers []string // host IDs
}

var _ = register[ImageKeep](TypeImageKeep)

func (c ImageKeep) apply(t *tx) error {
	old, ok := first[model.Image](t.reader, tabImages, "id", key(c.Recipe))
	if !ok {
		return fmt.Errorf("image %q: %w", c.Recipe, ErrNotFound)
	}
	if old.Imported != nil || old.Digest == "" || old.Retired {
		return fmt.Errorf("image %q is imported, retired or not built: %w", c.Recipe, ErrState)
	}
	for _, id := range c.Keepers {
		h, err := t.member(id)
		if err != nil {
			return err
		}
		if h.Shared {
			return invalid("keeper %s of image %q: want a machine", h.Name, c.Recipe)
		}
	}
	img := *old
	img.Keepers = slices.Clone(c.Keepers)
	t.touchImageKeepers(c.Recipe) // the former ones
	t.put(tabImages, &img)
	t.touchImageKeepers(c.Recipe)
	return nil
}

// touchImageKeepers touches the hosts that an ImageKeep has named.
func (t *tx) touchImageKeepers(recipe string) {
	img, ok := first[model.Image](t.reader, tabImages, "id", key(recipe))
	if !ok {
		return
	}
	for _, id := range img.Keepers {
		if !t.forgotten(id) {
			t.touch(id)
		}
	}
}

// SharedCopies returns how many copies a shared store keeps of the disks that were cloned from an image. It is 0 if none
// of them is in such a store.
func (v *View) SharedCopies(recipe string) int {
	for vol := range scan(v.reader, tabVolumes, "recipe", key(recipe)) {
		if h, err := v.host(vol.Location().Server()); err == nil && h.Shared {
			return h.DiskCopies()
		}
	}
	return 0
}
