package httpapi

import (
	"cmp"
	"context"
	"slices"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

func (s *Server) listImages(ctx context.Context, _ *nothing) (*listOf[api.Image], error) {
	v := s.cfg.State.View()
	return listAt(v.Index(), s.presenter(v).Images(imagesSeenBy(v, callerOf(ctx)))), nil
}

// imagesSeenBy returns a function that tells of an image whether the asker may know of it. An image
// names its rolls and packages, and those of a project are its own business.
func imagesSeenBy(v *fsm.View, who caller.Caller) func(*model.Image) bool {
	if who.Reaches(caller.Site) {
		return func(i *model.Image) bool { return i.Imported == nil || !i.Retired }
	}
	named := map[string]bool{}
	for r := range ownedReservations.list(v, who, "") {
		for _, recipe := range r.Recipes {
			named[recipe] = true
		}
	}
	own, hidden := map[string]bool{}, map[string]bool{} // rolls
	for _, r := range v.AddedRolls() {
		own[r.ID()] = who.Reaches(r.Project)
		hidden[r.ID()] = r.Project != caller.Site && !own[r.ID()]
	}
	return func(i *model.Image) bool {
		switch {
		case i.Imported != nil:
			return !i.Retired && (i.Imported.Project == caller.Site || who.Reaches(i.Imported.Project))
		case named[cmp.Or(i.First, i.Recipe)], slices.ContainsFunc(i.TriedBy, who.Reaches):
			return true
		case slices.ContainsFunc(i.Rolls, func(id string) bool { return hidden[id] }), v.RollsRemoved(i.Rolls):
			return false // nobody knows any more whose a removed roll was
		}
		return i.Appliance != "" && len(i.Packages) == 0 || slices.ContainsFunc(i.Rolls, func(id string) bool { return own[id] })
	}
}
