package world

import (
	"context"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
)

// A policy lets images live for a day at least, and a world lasts some hours. So a world in which images
// age was founded almost a day before it begins, and its images were wanted then.

// wantImagesAt sets the shortest age of images, and asks for those of all clusters.
func (w *World) wantImagesAt(founded time.Time) {
	policy := fsm.Policy{}.OrDefault()
	policy.FreshImages = api.FreshMin
	w.mustApply(fsm.PolicySet{Policy: policy}, founded)
	p, err := w.planner().Preview(context.Background(), &plan.Images{Rolls: []string{"base"}, Appliances: []string{api.FrontendName, api.DefaultWorkerAppliance}}, founded)
	if err != nil {
		panic(err) // the world's own
	}
	for _, s := range p.Steps {
		w.mustApply(s.Command, founded)
	}
}

// planner returns a planner for questions of the world's own. It knows no pending plans.
func (w *World) planner() *plan.Planner {
	return plan.New(plan.Config{State: w.log.state, Catalog: w.catalog, Log: w.talk("")})
}

// unusedImageLife returns how long an image stays that no reservation names.
func unusedImageLife(img *model.Image) time.Duration {
	if img.Trial {
		return 7 * oneDay
	}
	return 30 * oneDay
}

// checkImages returns an error if the entry e of the ageing task has retired an image that is needed, or
// has a young image built anew. before is the state that e was applied to.
func checkImages(before, v *fsm.View, e *entry) error {
	if e.by != "ageing" {
		return nil
	}
	m, _ := v.Meta()
	for _, img := range v.Images() {
		latest := img.Imported == nil && v.LatestImage(img.Recipe) == img.Recipe
		wanted := latest && (named(v, img.Recipe) || v.Clock().Sub(img.Wanted) < unusedImageLife(&img))
		if img.Retired && (len(v.ImageUsers(img.Recipe)) > 0 || wanted) {
			return fmt.Errorf("the image of %s is retired, and has disks or no later edition", img.Appliance)
		}
		if _, old := before.Image(img.Recipe); old {
			continue
		}
		// The first edition counts only while it is the only one. It is built again whenever a disk needs just that.
		editions := before.Editions(img.First)
		if first, _ := before.Image(img.First); len(editions) == 0 {
			editions = []model.Image{first}
		}
		for _, earlier := range editions {
			// An operator may have asked for an edition in the same moment.
			if age := img.Wanted.Sub(earlier.Wanted); m.Policy.FreshImages == 0 || age+early < m.Policy.FreshImages && age > time.Minute {
				return fmt.Errorf("the image of %s is built anew at the age of %s, and the policy says %s", img.Appliance, age, m.Policy.FreshImages)
			}
		}
	}
	return nil
}

// imageDebts lists the images that are due to be built anew, or to be retired.
func imageDebts(v *fsm.View, now time.Time) (out []debt) {
	m, _ := v.Meta()
	for _, img := range v.Images() {
		if img.State != model.ImageReady || img.Imported != nil {
			continue
		}
		if !img.Retired && v.LatestImage(img.Recipe) != img.Recipe && len(v.ImageUsers(img.Recipe)) == 0 {
			out = append(out, debt{"the image " + img.Recipe + " of " + img.Appliance + " is kept, and has a later edition and no disks", pollsWithin})
		}
		old := func(e model.Image) bool { return now.Sub(e.Wanted) >= m.Policy.FreshImages }
		young := func(e model.Image) bool { return !old(e) }
		if m.Policy.FreshImages > 0 && img.First == "" && old(img) && !slices.ContainsFunc(v.Editions(img.Recipe), young) &&
			named(v, img.Recipe) && plan.ChooseBuilder(v, nil, "") != "" {
			out = append(out, debt{"the image of " + img.Appliance + " is in use and too old", pollsWithin})
		}
	}
	return out
}

// named reports whether a live reservation names a recipe.
func named(v *fsm.View, recipe string) bool {
	for r := range v.EachReservation() {
		for _, has := range r.Recipes {
			if r.Live() && has == recipe {
				return true
			}
		}
	}
	return false
}

// imagesLeft returns an error if an image is not built yet, or if a host keeps one that is retired.
func (w *World) imagesLeft() error {
	v := w.log.view
	for _, img := range v.Images() {
		if img.State != model.ImageReady && img.Builder != "" {
			return fmt.Errorf("the image of %s is %s on %s", img.Appliance, img.State, img.Builder)
		}
		if have := v.ImageHosts(img.Recipe); img.Retired && len(have) > 0 {
			return fmt.Errorf("%v keep a retired image of %s", have, img.Appliance)
		}
	}
	return nil
}
