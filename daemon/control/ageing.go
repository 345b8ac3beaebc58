package control

import (
	"cmp"
	"context"
	"errors"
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

// catalogueRetry is how soon the images of the catalogue are asked for again. At first no host may be able to build.
const catalogueRetry = 5 * time.Minute

// renewSoftware is the round of the task "ageing". It replaces old images, and rolls that must not be used any more.
func (c *Control) renewSoftware(ctx context.Context, v *fsm.View) (Next, error) {
	next, err := c.ageImages(ctx, v)
	return next, errors.Join(err, c.fixNotebooks(ctx, v))
}

// ageImages has hosts remove the images that nobody needs any more, and has stale images built anew.
// New disks are cloned from the old ones until that is done.
func (c *Control) ageImages(ctx context.Context, v *fsm.View) (Next, error) {
	now := c.now()
	kept, err := c.wantCatalogueImages(ctx, v)
	isKept := func(img model.Image) bool {
		return slices.Contains(kept, cmp.Or(img.First, img.Recipe)) && v.LatestImage(img.Recipe) == img.Recipe
	}
	c.applyToImages(ctx, retirements(v, now, func(img model.Image) bool { return !isKept(img) }))
	for _, img := range stale(v, now, kept...) {
		a := &plan.Images{OS: cmp.Or(img.OS, api.OSDebian12), Rolls: img.Rolls, Packages: img.Packages, Appliances: []string{img.Appliance}, Fresh: true}
		if _, err := c.commitAsk(ctx, request{}, a); err != nil && ctx.Err() == nil {
			c.cfg.Log.Warn("an image is old and cannot be built anew now", "appliance", img.Appliance, "rolls", img.Rolls, "err", err)
		}
	}
	if err != nil {
		return Next{Poll: catalogueRetry}, err
	}
	return Next{Poll: ageingEvery}, nil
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
// and from which a reservation has or will have disks, or whose recipes are kept.
func stale(v *fsm.View, now time.Time, kept ...string) []model.Image {
	m, _ := v.Meta()
	age := m.Policy.FreshImages
	if age == 0 {
		return nil
	}
	var old []model.Image
	for _, img := range v.Images() {
		last := img
		if all := v.Editions(img.Recipe); len(all) > 0 {
			last = all[len(all)-1]
		}
		underWay := last.State != model.ImageReady && last.Builder != ""
		if img.First == "" && img.Appliance != "" && img.State == model.ImageReady && !underWay && now.Sub(last.Wanted) >= age {
			old = append(old, img)
		}
	}
	if len(old) == 0 {
		return nil
	}
	used := map[string]bool{}
	for _, r := range v.Reservations(fsm.ReservationFilter{}) {
		if !r.Live() {
			continue
		}
		for _, recipe := range r.Recipes {
			used[recipe] = true
		}
	}
	return slices.DeleteFunc(old, func(img model.Image) bool { return !used[img.Recipe] && !slices.Contains(kept, img.Recipe) })
}
