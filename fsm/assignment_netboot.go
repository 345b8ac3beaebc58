package fsm

import (
	"maps"
	"slices"

	"vcn/fsm/model"
)

// A worker with Netboot gets an empty disk, and fills it with an image that the frontend serves. The
// frontend is given these images when it starts, and no others while it runs. So all such workers of
// one appliance keep the edition of the first one. A frontend that is renewed during a rollout is given
// the images of that as well.

// recipeFor returns the edition of a recipe that a node's new disk gets.
func (r reader) recipeFor(res *model.Reservation, n *model.Node, recipe string) string {
	switch {
	case res.Rollout != nil && !n.Netboot:
		return r.rolloutRecipe(res, n, recipe)
	case res.Rollout != nil && res.Rollout.Served[n.Appliance] != "":
		return res.Rollout.Served[n.Appliance]
	case !n.Netboot:
		return r.LatestImage(recipe)
	}
	for i := range res.Nodes {
		if o := &res.Nodes[i]; o.Netboot && o.Appliance == n.Appliance {
			if v, ok := first[model.Volume](r, tabVolumes, "id", key(o.Volume)); ok {
				return v.Recipe
			}
		}
	}
	return r.LatestImage(recipe)
}

// serves gives the frontend the images that its workers install. It does not run before they are built.
func (w *work) serves(r *model.Reservation, frontend *model.NodeWork) {
	for i := range r.Nodes {
		if !r.Nodes[i].Netboot {
			continue
		}
		vol, ok := w.Volume(r.Nodes[i].Volume)
		if !ok {
			continue // its node has left
		}
		switch digest := w.need(vol.Recipe, false).Digest; {
		case digest == "" && frontend.Run:
			frontend.Run, frontend.Wait = false, "the image of "+r.Nodes[i].Appliance+", which it serves, is not built yet"
		case digest != "" && !slices.Contains(frontend.Serves, digest):
			frontend.Serves = append(frontend.Serves, digest)
		}
	}
	if r.Rollout != nil {
		for _, recipe := range slices.Sorted(maps.Values(r.Rollout.Served)) {
			if digest := w.need(recipe, false).Digest; digest != "" && !slices.Contains(frontend.Serves, digest) {
				frontend.Serves = append(frontend.Serves, digest)
			}
		}
	}
	slices.Sort(frontend.Serves)
}
