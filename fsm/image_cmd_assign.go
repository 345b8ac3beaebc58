package fsm

import (
	"fmt"

	"vcn/api/event"
	"vcn/fsm/model"
)

// ImageAssign gives an unbuilt image another builder, or with an empty Builder
// none: what has failed then rests until it is wanted again. A built image may
// be assigned again once no living host has it whole: it is then wanted anew. If
// a living host has another build of it, that one is taken instead.
type ImageAssign struct{ Recipe, Builder string }

var _ = register[ImageAssign](TypeImageAssign)

func (c ImageAssign) apply(t *tx) error {
	old, ok := first[model.Image](t.reader, tabImages, "id", key(c.Recipe))
	if !ok {
		return fmt.Errorf("image %q: %w", c.Recipe, ErrNotFound)
	}
	assigned := event.ImageAssigned{Image: imageRecipe(old)}
	if c.Builder != "" {
		h, err := t.host(c.Builder)
		if err != nil {
			return err
		}
		assigned.Builder = h.Name
	}
	if old.Imported != nil || old.Digest != "" && len(t.sources(old, "", 1)) > 0 {
		return fmt.Errorf("image %q is built: %w", c.Recipe, ErrState)
	}
	img := *old
	img.Ahead = old.PendingAhead() // a built image is assigned again only if somebody needs it
	img.Digest, img.SizeBytes = "", 0
	img.Builder = c.Builder
	if c.Builder != "" || img.State != model.ImageFailed {
		img.State, img.Message, img.Lasting = model.ImageWanted, "", false
	}
	t.put(tabImages, &img)
	if c.Builder != "" && t.has(rebuiltImagesKept) { // a retired edition is needed again when the later ones are lost
		t.keepImage(c.Recipe)
	}
	for _, h := range []string{c.Builder, old.Builder} {
		if h != "" {
			t.touch(h)
		}
	}
	if have := t.sources(&img, "", 1); len(have) == 0 || !t.findImage(have[0], c.Recipe) {
		t.emit("", c.Builder, assigned)
	}
	t.imageChanged(c.Recipe)
	return nil
}
