package fsm

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

const (
	// importCopies is how many living hosts keep an imported image, which nobody could build again.
	importCopies = 2
	// importNews is how long a host may take to report an image that it has imported.
	importNews = time.Minute
)

var (
	// ErrImageUsed refuses to remove an imported image that somebody needs.
	ErrImageUsed = errors.New("the image is in use")
	// ErrImageRoom refuses an image for an owner who has as many, or as large ones, as may be kept.
	ErrImageRoom = errors.New("no room for another image")
)

// imports returns the imported images of an owner that were not removed.
func (r reader) imports(project string) (out []*model.Image) {
	for img := range scan[model.Image](r, tabImages, "id", "") {
		if img.Imported != nil && !img.Retired && img.Imported.Project == project {
			out = append(out, img)
		}
	}
	return out
}

func (r reader) imported(project, name string) (*model.Image, bool) {
	for _, img := range r.imports(project) {
		if img.Imported.Name == name {
			return img, true
		}
	}
	return nil, false
}

// ImportedImage returns the image that a name means in a project: its own, or else the one for all.
func (v *View) ImportedImage(project, name string) (model.Image, bool) {
	for _, owner := range []string{project, ""} {
		if img, ok := v.imported(owner, name); ok {
			return *img, true
		}
	}
	return model.Image{}, false
}

// ImageLives reports whether a living host has an image, or has just imported it and will report that.
// It takes the time from its caller, because the state's clock stands still between commands.
func (v *View) ImageLives(img model.Image, now time.Time) bool {
	return len(v.sources(&img, "", 1)) > 0 || len(v.ImageHosts(img.Recipe)) == 0 && now.Sub(img.Wanted) < importNews
}

// ImportRoom returns how many bytes of data an owner's new image may have, or why it cannot be imported.
func (r reader) ImportRoom(project, name string) (int64, error) {
	if _, taken := r.imported(project, name); taken {
		return 0, fmt.Errorf("image %s: %w", name, ErrNameTaken)
	}
	have := r.imports(project)
	if len(have) >= api.ImportsMax {
		return 0, fmt.Errorf("%w: there are %d, and no more are kept", ErrImageRoom, len(have))
	}
	if project == "" {
		return int64(api.ImportDiskMax), nil
	}
	room := int64(api.ImportProjectMax)
	for _, img := range have {
		room -= img.SizeBytes
	}
	return room, nil
}

// keepImports gives each imported image its keepers, after hosts have come or gone.
func (t *tx) keepImports() {
	for _, img := range all(scan[model.Image](t.reader, tabImages, "id", "")) {
		if img.Imported != nil && !img.Retired {
			t.chooseKeepers(img)
		}
	}
}

// chooseKeepers replaces keepers that do not live. Hosts that have the image come first, then those that
// clone disks from it.
func (t *tx) chooseKeepers(old *model.Image) {
	was := old.Imported.Keepers
	now := slices.DeleteFunc(slices.Clone(was), func(id string) bool { return !t.alive(id) })
	if len(now) < importCopies {
		have := t.ImageHosts(old.Recipe)
		rank := func(h *model.Host) int {
			return slices.Index([]bool{slices.Contains(have, h.ID), slices.Contains(h.Classes, api.ClassStorage), true}, true)
		}
		hosts := all(scan[model.Host](t.reader, tabHosts, "id", ""))
		slices.SortStableFunc(hosts, func(a, b *model.Host) int { return cmp.Compare(rank(a), rank(b)) })
		for _, h := range hosts {
			if len(now) < importCopies && h.Status == model.HostAlive && !h.Shared && !slices.Contains(now, h.ID) {
				now = append(now, h.ID)
			}
		}
	}
	if slices.Equal(now, was) {
		return
	}
	img, imported := *old, *old.Imported
	img.Imported, imported.Keepers = &imported, now
	t.put(tabImages, &img)
	for _, id := range slices.Concat(was, now) {
		t.touch(id)
	}
}

// checkImported returns an error unless a reservation's recipes are of the kind that it asks for.
func (t *tx) checkImported(r *model.Reservation, recipe string) error {
	img, ok := first[model.Image](t.reader, tabImages, "id", key(recipe))
	imported := ok && img.Imported != nil
	switch {
	case !imported && r.Spec.Image == "":
		return nil
	case !imported || img.Retired || img.Imported.Name != r.Spec.Image || img.Imported.Project != "" && img.Imported.Project != r.Project:
		return fmt.Errorf("image %q: recipe %q: %w", r.Spec.Image, recipe, ErrUnknownImage)
	}
	return nil
}

// checkImports checks that imported images are whole, and that living hosts keep them.
func (v *View) checkImports() error {
	living := 0
	for _, h := range v.Machines() {
		if h.Status == model.HostAlive {
			living++
		}
	}
	for _, img := range v.Images() {
		switch i := img.Imported; {
		case i == nil:
		case img.Digest == "" || img.Appliance != "":
			return fmt.Errorf("imported image %s has digest %q and appliance %q", i.Name, img.Digest, img.Appliance)
		case img.Retired:
			for r := range v.naming(img.Recipe) {
				return fmt.Errorf("imported image %s is removed, and %s names it", i.Name, r.ID)
			}
		case len(i.Keepers) != min(living, importCopies):
			return fmt.Errorf("imported image %s has the keepers %v, and %d hosts live", i.Name, i.Keepers, living)
		}
	}
	return nil
}
