package control

import (
	"cmp"
	"context"
	"slices"
	"time"

	"vcn/api"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
)

// ageingEvery is how often the leader looks for images that are old or that nobody needs, which may
// take a look at all reservations.
const ageingEvery = time.Hour

// renewSoftware is the round of the task "ageing". It replaces old images, and rolls that must not be used any more.
func (c *Control) renewSoftware(ctx context.Context, v *fsm.View) (Next, error) {
	c.ageImages(ctx, v)
	return Next{Poll: ageingEvery}, c.fixNotebooks(ctx, v)
}

// ageImages has hosts remove the images that nobody needs any more, and has stale images built anew.
// New disks are cloned from the old ones until that is done.
func (c *Control) ageImages(ctx context.Context, v *fsm.View) {
	now, kept := c.now(), recipesOf(c.imagesAhead(v))
	isKept := func(img model.Image) bool {
		return slices.Contains(kept, cmp.Or(img.First, img.Recipe)) && v.LatestImage(img.Recipe) == img.Recipe
	}
	c.applyToImages(ctx, retirements(v, now, func(img model.Image) bool { return !isKept(img) }))
	for _, img := range stale(v, now) {
		a := &plan.Images{OS: cmp.Or(img.OS, api.OSDebian12), Rolls: img.Rolls, Packages: img.Packages, Appliances: []string{img.Appliance}, Fresh: true}
		if _, err := c.commitAsk(ctx, request{}, a); err != nil && ctx.Err() == nil {
			c.cfg.Log.Warn("an image is old and cannot be built anew now", "appliance", img.Appliance, "rolls", img.Rolls, "err", err)
		}
	}
}

// retirements returns a command for each of some images that nobody needs any more.
func retirements(v *fsm.View, now time.Time, among func(model.Image) bool) (out []fsm.Command) {
	for _, img := range v.Images() {
		idle := img.State == model.ImageReady || img.State == model.ImageFailed && img.Builder == ""
		if idle && among(img) && v.ImageRetires(img, now) {
			out = append(out, fsm.ImageRetire{Recipe: img.Recipe})
		}
	}
	return out
}

// stale lists the first editions of images whose latest edition is older than the policy allows,
// and from which a reservation has or will have disks.
func stale(v *fsm.View, now time.Time) []model.Image {
	m, _ := v.Meta()
	if m.Policy.FreshImages == 0 {
		return nil
	}
	old := slices.DeleteFunc(v.Images(), func(img model.Image) bool { return !isOlder(v, &img, now, m.Policy.FreshImages) })
	if len(old) == 0 {
		return nil
	}
	used := recipesInUse(v)
	return slices.DeleteFunc(old, func(img model.Image) bool { return !used[img.Recipe] })
}

// isOlder reports whether img is a built first edition whose latest edition has reached an age, and is not being built.
func isOlder(v *fsm.View, img *model.Image, now time.Time, age time.Duration) bool {
	if img.First != "" || img.Appliance == "" || img.State != model.ImageReady {
		return false
	}
	last := *img
	if all := v.Editions(img.Recipe); len(all) > 0 {
		last = all[len(all)-1]
	}
	underWay := last.State != model.ImageReady && last.Builder != ""
	return !underWay && now.Sub(last.Wanted) >= age
}

// recipesInUse returns the recipes that live reservations name.
func recipesInUse(v *fsm.View) map[string]bool {
	used := map[string]bool{}
	for r := range v.EachReservation() {
		if !r.Live() {
			continue
		}
		for _, recipe := range r.Recipes {
			used[recipe] = true
		}
	}
	return used
}
