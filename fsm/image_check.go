package fsm

import (
	"fmt"

	"vcn/fsm/model"
)

// ImageCheck asks for a later edition of an image, if the package sources have something new for it. Otherwise its
// builder says so after seconds, and the edition is forgotten without an event.
type ImageCheck struct {
	First           string // recipe of the first edition
	Recipe, Edition string // of the new one
	Builder         string
}

var _ = register[ImageCheck](TypeImageCheck)

func (c ImageCheck) apply(t *tx) error {
	origin, ok := get[model.Image](t.reader, tabImages, key(c.First))
	if !ok || !t.canCheck(&origin) {
		return fmt.Errorf("image %q is not built, or a later edition is under way: %w", c.First, ErrState)
	}
	if _, err := t.host(c.Builder); err != nil {
		return err
	}
	if _, taken := first[model.Image](t.reader, tabImages, "id", key(c.Recipe)); taken || c.Recipe == "" {
		return invalid("edition %q with the recipe %q", c.Edition, c.Recipe)
	}
	last := ""
	for _, e := range all(scan[model.Image](t.reader, tabImages, "edition", key(c.First))) {
		if last = e.Edition; e.IsCheck() { // it was given up
			t.del(tabImages, e)
		}
	}
	if c.Edition <= last {
		return invalid("edition %q: want one after %q", c.Edition, last)
	}
	latest, _ := first[model.Image](t.reader, tabImages, "id", key(t.LatestImage(c.First)))
	origin.Checked = t.now
	t.put(tabImages, &origin)
	t.put(tabImages, &model.Image{Recipe: c.Recipe, First: c.First, Edition: c.Edition, Appliance: origin.Appliance, OS: origin.OS,
		Rolls: origin.Rolls, Packages: origin.Packages, Builder: c.Builder, State: model.ImageWanted, Wanted: t.now,
		Unless: model.Edition{Recipe: latest.Recipe, Digest: latest.Digest}})
	t.touch(c.Builder)
	return nil
}

// CanCheck reports whether ImageCheck takes an image now.
func (v *View) CanCheck(origin model.Image) bool { return v.canCheck(&origin) }

func (r reader) canCheck(origin *model.Image) bool {
	if origin.First != "" || origin.Appliance == "" {
		return false
	}
	for e := range scan[model.Image](r, tabImages, "edition", key(origin.Recipe)) {
		if e.Digest == "" && e.Builder != "" {
			return false
		}
	}
	latest, _ := first[model.Image](r, tabImages, "id", key(r.LatestImage(origin.Recipe)))
	return latest.Digest != "" && !latest.Retired
}

// dropNeedlessEdition forgets a check whose builder has found nothing new.
func (t *tx) dropNeedlessEdition(check *model.Image) {
	if same, ok := get[model.Image](t.reader, tabImages, key(check.Unless.Recipe)); ok {
		same.Confirmed = check.Wanted
		t.put(tabImages, &same)
	}
	t.del(tabImages, check)
	t.touch(check.Builder)
}
