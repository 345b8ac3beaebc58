package fsm

import (
	"errors"
	"fmt"

	"vcn/api/event"
	"vcn/fsm/model"
)

// ImageWant asks that an image of the recipe exist.
type ImageWant struct {
	Recipe, Appliance string
	OS                string `json:",omitempty"` // empty: Debian 12
	Rolls             []string
	Packages          []string `json:",omitempty"` // beside those of the rolls, sorted
	// Edition and First are those of the Image.
	Edition string `json:",omitempty"`
	First   string `json:",omitempty"`
	Builder string // host ID; may be empty until one is known
	// Unchecked says why it is not known whether its packages can be installed.
	Unchecked string `json:",omitempty"`
	// Project is who asks, for a reservation or as a trial; empty for an operator or the leader.
	Project string `json:",omitempty"`
	// Ahead says that the leader asks in advance, and that nobody waits for the image.
	Ahead bool `json:",omitzero"`
}

// ErrBuilds refuses an image for a project that has BuildsMax builds open.
var ErrBuilds = errors.New("too many image builds")

var _ = register[ImageWant](TypeImageWant)

func (c ImageWant) apply(t *tx) error { return t.askImage(c, false) }

// wantImage asks for an image on behalf of a reservation.
func (t *tx) wantImage(c ImageWant) error { return t.askImage(c, t.has(lastingBuildFailures)) }

// askImage makes the record, or completes one that was learned from a host
// that happened to have the image. A builder once chosen stays; ImageAssign
// changes it. With booked only a reservation asks: that does not try a lasting failure again.
func (t *tx) askImage(c ImageWant, booked bool) error {
	if c.Recipe == "" || c.Appliance == "" {
		return invalid("image of recipe %q for appliance %q", c.Recipe, c.Appliance)
	}
	if (c.Edition == "") != (c.First == "") {
		return invalid("image of recipe %s: edition %q of recipe %q", c.Recipe, c.Edition, c.First)
	}
	if other, taken := first[model.Image](t.reader, tabImages, "edition", key(c.First, c.Edition)); taken && other.Recipe != c.Recipe {
		return invalid("image of recipe %s: edition %q of recipe %s is %s", c.Recipe, c.Edition, c.First, other.Recipe)
	}
	if err := t.checkRolls(c.Rolls); err != nil {
		return err
	}
	if c.Builder != "" {
		if _, err := t.host(c.Builder); err != nil {
			return err
		}
	}
	old, had := first[model.Image](t.reader, tabImages, "id", key(c.Recipe))
	img := model.Image{Recipe: c.Recipe, State: model.ImageWanted, Wanted: t.now}
	if had {
		img = *old
	}
	if img.Imported != nil {
		return invalid("image of recipe %s is imported", c.Recipe)
	}
	back := img.Retired && t.LatestImage(c.Recipe) == c.Recipe
	if back { // hosts have removed it, or do so now
		img.Retired, img.Digest, img.SizeBytes, img.State, img.Wanted = false, "", 0, model.ImageWanted, t.now
		img.Lasting = false
		t.touchHosts()
	}
	promoted := !c.Ahead && t.promoteBuild(&img)
	named := img.Appliance == ""
	if named {
		img.Appliance, img.Rolls, img.Packages, img.Message = c.Appliance, c.Rolls, c.Packages, clip(c.Unchecked)
		img.OS, img.Edition, img.First = c.OS, c.Edition, c.First
	}
	assigned := img.Digest == "" && img.Builder == "" && c.Builder != "" && !(booked && img.Lasting)
	if assigned {
		if err := t.checkBuilds(c.Project); err != nil {
			return err
		}
		img.Project, img.Ahead = c.Project, c.Ahead && !t.imageInDemand(c.Recipe)
		img.Builder, img.State, img.Message, img.Lasting = c.Builder, model.ImageWanted, clip(c.Unchecked), false
		img.Output = ""
		t.touch(c.Builder)
	}
	asker := !booked && t.noteAsker(&img, c.Project, named || back, assigned)
	if !booked || assigned || named || back {
		img.Booked = booked
	}
	changed := assigned || named || back || asker || promoted
	if had && !changed && img.Booked == old.Booked {
		return nil // as most bookings find it
	}
	t.put(tabImages, &img)
	if have := t.ImageHosts(c.Recipe); back && len(have) > 0 {
		t.findImage(have[0], c.Recipe)
	}
	if !had {
		t.emit("", c.Builder, event.ImageWanted{Image: event.ImageRecipe{Appliance: c.Appliance, Recipe: c.Recipe}})
	}
	t.imageChanged(c.Recipe)
	return nil
}

// checkBuilds refuses one more build for a project that has as many open as it may.
func (t *tx) checkBuilds(project string) error {
	if project == "" {
		return nil
	}
	open := 0
	for img := range scan[model.Image](t.reader, tabImages, "id", "") {
		if img.Project == project && img.Digest == "" && img.Builder != "" {
			open++
		}
	}
	if open >= model.BuildsMax {
		return fmt.Errorf("%w: project %s would wait for more than %d images at once", ErrBuilds, project, model.BuildsMax)
	}
	return nil
}
