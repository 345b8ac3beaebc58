package fsm

import (
	"fmt"

	"vcn/api/event"
)

// ImageRemove has hosts remove an imported image that nobody needs. Its name is free at once. ImageRetire
// forgets it when no host has it any more.
type ImageRemove struct{ Name, Project, By string }

var _ = register[ImageRemove](TypeImageRemove)

func (c ImageRemove) apply(t *tx) error {
	old, ok := t.imported(c.Project, c.Name)
	if !ok {
		return fmt.Errorf("image %q: %w", c.Name, ErrNotFound)
	}
	if user := t.needsImage(old.Recipe); user != "" {
		return fmt.Errorf("%w: reservation %s has %s", ErrImageUsed, user, c.Name)
	}
	img, imported := *old, *old.Imported
	img.Retired, img.Imported, imported.Keepers = true, &imported, nil
	t.put(tabImages, &img)
	t.touchHosts()
	t.emitForProject(c.Project, event.ImageRemoved{Name: c.Name, By: actorOf(c.By)})
	return nil
}

// needsImage names a reservation that has or will have disks of an image, or returns "".
func (r reader) needsImage(recipe string) string {
	for res := range r.naming(recipe) {
		return res.Project + "/" + res.Name
	}
	for _, id := range r.ImageUsers(recipe) {
		return id
	}
	return ""
}
