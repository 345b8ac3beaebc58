package plan

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
)

// ImagesToCheck returns the first editions of the images that are due for a check against the mirror: those of
// clusters that run, or begin before their updates would be due.
func ImagesToCheck(v *fsm.View, now time.Time) (due []model.Image) {
	pace, used := v.PatchPace(), map[string]bool{}
	for r := range v.EachReservation() {
		beginsSoon := r.State == api.StateBooked && r.Provision.Before(now.Add(pace.Within))
		if !r.Running() && !beginsSoon {
			continue
		}
		for _, recipe := range r.Recipes {
			used[recipe] = true
		}
		for i := 0; r.Rollout != nil && i < len(r.Nodes); i++ { // its disks have other recipes
			disk, _ := v.Volume(r.Nodes[i].Volume)
			img, _ := v.Image(disk.Recipe)
			used[cmp.Or(img.First, img.Recipe)] = true
		}
	}
	for _, recipe := range slices.Sorted(maps.Keys(used)) {
		origin, _ := v.Image(recipe)
		newest, _ := v.Image(v.LatestImage(recipe))
		if now.Sub(latest(origin.Checked, newest.Wanted)) >= pace.Check() && v.CanCheck(origin) {
			due = append(due, origin)
		}
	}
	return due
}

// CheckImage asks whether the mirror has something new for an image, and for a later edition if it has.
type CheckImage struct{ Origin model.Image }

func (a *CheckImage) propose(r *round) (*Proposal, error) {
	v, img := r.state.View(), &a.Origin
	rec, err := r.recipes.resolve(projectOf(v, img.Rolls), systemOf(img.OS), img.Rolls, img.Packages, img.Appliance)
	if err != nil {
		return nil, err
	}
	builder := ChooseBuilder(v, r.load(v), "")
	if builder == "" {
		return nil, noBuilder()
	}
	rec.recipe.Edition = r.now.UTC().Format(time.RFC3339)
	check := fsm.ImageCheck{First: img.Recipe, Recipe: rec.recipe.Digest(), Edition: rec.recipe.Edition, Builder: builder}
	return &Proposal{Steps: []Step{{Command: check}}}, nil
}
