package control

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/blueprint"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/rolls"
)

const (
	// aheadAfterIdle is how long a site must have been idle before a build ahead begins.
	aheadAfterIdle = 15 * time.Minute
	// aheadPoll is how often the leader looks whether a build ahead has ended.
	aheadPoll = 5 * time.Second
	// aheadRecheck is how soon the leader compares the catalogue with the images again, after it has found nothing to do.
	aheadRecheck = 10 * time.Minute
	// aheadRetry is the pause before an image that could not be built is tried again.
	aheadRetry = 24 * time.Hour
	// aheadAgeMax is the age at which an unused image is built anew, so that its first user gets recent packages.
	aheadAgeMax = 30 * 24 * time.Hour
)

// BuildAhead configures the images that are built before anybody needs them. The image for access to files is always
// among them.
type BuildAhead struct {
	Entries []api.CatalogueEntry
	// AtOnce says that builds do not wait until the site is idle.
	AtOnce bool
}

// aheadImage is one image to build ahead.
type aheadImage struct {
	recipe string // of its first edition
	ask    plan.Images
}

// imagesAhead returns the images to build ahead and to keep, in the order in which they are built. It leaves out
// entries whose rolls are wrong, of which the host warns already.
func (c *Control) imagesAhead(v *fsm.View) (images []aheadImage) {
	if c.cfg.BuildAhead == nil {
		return nil
	}
	add := func(spec api.Spec, appliance string) {
		ask := plan.Images{OS: spec.OS, Rolls: spec.AllRolls(), Packages: spec.Packages, Appliances: []string{appliance}, Ahead: true}
		if recipes, err := c.planner.RecipesOf(ask); err == nil {
			images = append(images, aheadImage{recipes[0], ask})
		}
	}
	add(api.Spec{}.Defaults(), rolls.ApplianceFrontend) // access to files
	for _, entry := range c.cfg.BuildAhead.Entries {
		spec, err := blueprint.SpecOf(entry)
		if err != nil || lacksDevices(v, spec) {
			continue
		}
		spec = spec.Defaults()
		add(spec, rolls.ApplianceFrontend)
		for _, g := range spec.Workers {
			add(spec, g.Appliance)
		}
	}
	return images
}

func recipesOf(images []aheadImage) (recipes []string) {
	for _, img := range images {
		recipes = append(recipes, img.recipe)
	}
	return recipes
}

// aheadTask has images built ahead, one at a time on the whole site. It also renews them when they are old.
type aheadTask struct {
	c       *Control
	busyAt  time.Time            // when the site was last seen busy, or the term began
	recheck time.Time            // until then there is nothing to do
	asked   map[string]time.Time // when each recipe was last asked for
}

func (t *aheadTask) round(ctx context.Context, v *fsm.View) (Next, error) {
	cfg, now := t.c.cfg.BuildAhead, t.c.now()
	if !v.Uses(fsm.BuildsAhead) {
		return Next{}, nil
	}
	if siteIsBusy(v) {
		t.busyAt = now
	}
	switch {
	case slices.ContainsFunc(v.Images(), func(img model.Image) bool { return img.Ahead && img.Builder != "" }):
		return Next{Poll: aheadPoll}, nil
	case !cfg.AtOnce && now.Sub(t.busyAt) < aheadAfterIdle, now.Before(t.recheck):
		return Next{}, nil
	case !anyCanBuild(v):
		return Next{}, nil
	}
	img, ok := t.next(v, now)
	if !ok {
		t.recheck = now.Add(aheadRecheck)
		return Next{}, nil
	}
	t.asked[img.recipe] = now
	if _, err := t.c.commitAsk(ctx, request{}, &img.ask); err != nil && !errors.Is(err, plan.ErrNothingToDo) {
		return Next{}, fmt.Errorf("build the image of %s with %v ahead: %w", img.ask.Appliances[0], img.ask.Rolls, err)
	}
	return Next{Poll: aheadPoll}, nil
}

// next returns the first image that is missing or old, if there is one. Images that reservations use are renewed by the
// site's policies instead.
func (t *aheadTask) next(v *fsm.View, now time.Time) (aheadImage, bool) {
	m, _ := v.Meta()
	ageMax, used := min(cmp.Or(m.Policy.FreshImages, aheadAgeMax), aheadAgeMax), recipesInUse(v)
	for _, want := range t.c.imagesAhead(v) {
		if used[want.recipe] || now.Sub(t.asked[want.recipe]) < aheadRetry {
			continue
		}
		if isMissing(v, want.recipe, now) {
			return want, true
		}
		if img, _ := v.Image(want.recipe); isOlder(v, &img, now, ageMax) {
			want.ask.Fresh = true
			return want, true
		}
	}
	return aheadImage{}, false
}

// isMissing reports whether an image neither exists nor is being built, and has not failed lately.
func isMissing(v *fsm.View, recipe string, now time.Time) bool {
	img, known := v.Image(recipe)
	if !known || v.ImageGone(img) {
		return true
	}
	return img.GivenUp() && now.Sub(img.Wanted) >= aheadRetry
}

// siteIsBusy reports whether somebody waits for a cluster to start, or for an image.
func siteIsBusy(v *fsm.View) bool {
	awaited := func(img model.Image) bool { return img.Builder != "" && !img.Ahead && !img.IsCheck() }
	starts := func(r model.Reservation) bool { return r.State == api.StateProvisioning }
	return slices.ContainsFunc(v.Images(), awaited) || slices.ContainsFunc(v.Reservations(fsm.ReservationFilter{Placed: true}), starts)
}

// anyCanBuild reports whether a host can build images now.
func anyCanBuild(v *fsm.View) bool {
	h, ok := v.Host(plan.ChooseBuilder(v, nil, ""))
	return ok && h.NoBuilds == ""
}
