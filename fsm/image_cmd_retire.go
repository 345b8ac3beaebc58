package fsm

import (
	"fmt"

	"vcn/api/event"
	"vcn/fsm/model"
)

// ImageRetire has hosts remove an image that nobody needs: no disk was cloned from it, and it has a
// later edition, or no reservation of the last 30 days names it. Asked once more when no host has it,
// it forgets the image. It forgets at once an image that is not built yet, and that only reservations
// which are over have asked for: its builder then stops.
type ImageRetire struct{ Recipe string }

var _ = register[ImageRetire](TypeImageRetire)

func (c ImageRetire) apply(t *tx) error {
	old, ok := first[model.Image](t.reader, tabImages, "id", key(c.Recipe))
	if !ok {
		return fmt.Errorf("image %q: %w", c.Recipe, ErrNotFound)
	}
	t.forgetUpdates(c.Recipe)
	if t.has(unwantedImagesDropped) && t.unwanted(old) {
		t.del(tabImages, old)
		if old.Builder != "" {
			t.touch(old.Builder)
		}
		t.emit("", old.Builder, event.ImageDropped{Image: imageRecipe(old)})
		return nil
	}
	if !t.retires(old, t.now) {
		return fmt.Errorf("image %q may be needed, or hosts have it still: %w", c.Recipe, ErrState)
	}
	t.touchHosts()
	if old.Retired {
		t.del(tabImages, old)
		return nil
	}
	img := *old
	img.Retired, img.Builder = true, ""
	t.put(tabImages, &img)
	t.emit("", "", event.ImageRetired{Image: imageRecipe(&img)})
	return nil
}
