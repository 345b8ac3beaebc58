package fsm

import (
	"fmt"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// ImageImport records an image that a host has taken from a file. To do it again changes nothing.
type ImageImport struct {
	Recipe, Digest    string
	Host              string // id of the host that has it
	Name, Project, By string
	Owner             string `json:",omitempty"`
	DiskBytes         int64
	SizeBytes         int64        // of the data in it
	Firmware          api.Firmware `json:",omitempty"`
}

var _ = register[ImageImport](TypeImageImport)

func (c ImageImport) apply(t *tx) error {
	if !validID(c.Recipe) || !validID(c.Name) || c.Digest == "" || c.DiskBytes <= 0 || c.DiskBytes > int64(api.ImportDiskMax) || c.SizeBytes < 0 {
		return invalid("image %q with id %q, digest %q and a disk of %d bytes", c.Name, c.Recipe, c.Digest, c.DiskBytes)
	}
	if _, err := t.host(c.Host); err != nil {
		return err
	}
	// The host's report may have come first, and has made a row without a name.
	switch old, had := first[model.Image](t.reader, tabImages, "id", key(c.Recipe)); {
	case !had:
	case old.Digest != c.Digest || old.Appliance != "" || old.Retired:
		return fmt.Errorf("image %q: %w", c.Recipe, ErrExists)
	case old.Imported != nil:
		return nil
	case t.needsImage(c.Recipe) != "":
		return fmt.Errorf("image %q: %w", c.Recipe, ErrExists)
	}
	room, err := t.ImportRoom(c.Project, c.Name)
	if err != nil {
		return err
	}
	if c.SizeBytes > room {
		return fmt.Errorf("%w: it has %s of data, and %s are left", ErrImageRoom, api.Quantity(c.SizeBytes).Short(), api.Quantity(room).Short())
	}
	img := &model.Image{Recipe: c.Recipe, Digest: c.Digest, State: model.ImageReady, SizeBytes: c.SizeBytes, Wanted: t.now,
		Imported: &model.Imported{Name: c.Name, Project: c.Project, By: clip(c.By), Owner: c.Owner, DiskBytes: c.DiskBytes, Firmware: c.Firmware, Keepers: []string{c.Host}}}
	t.put(tabImages, img)
	t.touch(c.Host)
	t.chooseKeepers(img)
	t.emitForProject(c.Project, event.ImageImported{Name: c.Name, By: actorOf(c.By)})
	return nil
}
