package fsm

import (
	"fmt"
	"slices"

	"vcn/fsm/model"
)

const tabImageUpdates table[model.ImageUpdates] = "imageupdates"

var _ = registerTable(tabImageUpdates, schema[model.ImageUpdates]{
	place: 42, since: 8,
	id:     func(u *model.ImageUpdates) string { return key(u.Recipe, u.Digest) },
	checks: []func(*View) error{(*View).checkImageUpdates},
})

// ImageUpdatesNote records how an image differs from the latest edition of its recipe. Only hosts have the lists of packages.
type ImageUpdatesNote struct{ Updates model.ImageUpdates }

var _ = register[ImageUpdatesNote](TypeImageUpdatesNote)

func (c ImageUpdatesNote) apply(t *tx) error {
	u := c.Updates
	if err := checkUpdateBounds(&u); err != nil {
		return err
	}
	img, ok := first(t.reader, tabImages, "id", key(u.Recipe))
	if !ok {
		return fmt.Errorf("image %q: %w", u.Recipe, ErrNotFound)
	}
	if img.Imported != nil || img.Retired {
		return fmt.Errorf("image %q is imported or retired: %w", u.Recipe, ErrState)
	}
	if latest := t.latestEdition(u.Recipe); latest.Digest != u.Against {
		return fmt.Errorf("the latest edition of image %q is not %.12s: %w", u.Recipe, u.Against, ErrChanged)
	}
	t.put(tabImageUpdates, &u)
	return nil
}

func checkUpdateBounds(u *model.ImageUpdates) error {
	if u.Digest == "" || u.Against == "" {
		return invalid("updates of image %q: want two digests", u.Recipe)
	}
	if len(u.Packages) > model.UpdatedPackagesMax || u.More < 0 {
		return invalid("updates of image %q: %d packages and %d more: want at most %d", u.Recipe, len(u.Packages), u.More, model.UpdatedPackagesMax)
	}
	tooLong := func(s model.UpdateStep) bool { return len(s.Version) > model.PackageTextMax }
	for _, p := range u.Packages {
		if len(p.Steps) == 0 || len(p.Steps) > model.UpdateStepsMax {
			return invalid("updates of package %.100q: %d versions: want 1 to %d", p.Name, len(p.Steps), model.UpdateStepsMax)
		}
		if max(len(p.Name), len(p.From)) > model.PackageTextMax || slices.ContainsFunc(p.Steps, tooLong) {
			return invalid("updates of package %.100q: want a name and versions of at most %d bytes", p.Name, model.PackageTextMax)
		}
	}
	return nil
}

// latestEdition returns the row of LatestImage.
func (r reader) latestEdition(recipe string) model.Image {
	img, _ := get(r, tabImages, key(r.LatestImage(recipe)))
	return img
}

// ImageUpdates returns the last comparison of an image with the latest edition of its recipe.
func (v *View) ImageUpdates(recipe, digest string) (model.ImageUpdates, bool) {
	return get(v.reader, tabImageUpdates, key(recipe, digest))
}

// forgetUpdates removes the comparisons of an image that no disk is made from any more.
func (t *tx) forgetUpdates(recipe string) {
	for _, u := range all(scan(t.reader, tabImageUpdates, "id", key(recipe))) {
		t.del(tabImageUpdates, u)
	}
}

func (v *View) checkImageUpdates() error {
	for u := range scan(v.reader, tabImageUpdates, "id", "") {
		if _, ok := v.Image(u.Recipe); !ok {
			return fmt.Errorf("there are updates of the unknown image %s", u.Recipe)
		}
	}
	return nil
}

// EditionFailure says why the last edition of an image that was asked for is not built. It is empty if none has failed.
func (v *View) EditionFailure(recipe string) string {
	editions := v.Editions(v.origin(recipe))
	if len(editions) == 0 {
		return ""
	}
	last := editions[len(editions)-1]
	if last.State == model.ImageFailed {
		return last.Cause()
	}
	return last.Failure // it is tried again
}
