package httpapi

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

func (s *Server) listImages(ctx context.Context, _ *nothing) (*listOf[api.Image], error) {
	v := s.cfg.State.View()
	return listAt(v.Index(), s.newShower(v).images(imagesSeenBy(v, callerOf(ctx)))), nil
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

// images returns the images for which keep is true.
func (s *shower) images(keep func(*model.Image) bool) []api.Image {
	out := []api.Image{}
	for _, i := range s.v.Images() {
		if keep(&i) {
			out = append(out, s.image(i))
		}
	}
	slices.SortFunc(out, func(a, b api.Image) int {
		return cmp.Or(cmp.Compare(a.Appliance, b.Appliance), cmp.Compare(a.Recipe, b.Recipe))
	})
	return out
}

func (s *shower) image(i model.Image) api.Image {
	out := api.Image{Recipe: i.Recipe, Digest: i.Digest, Appliance: i.Appliance, OS: cmp.Or(i.OS, api.OSDebian12), Rolls: orEmpty(i.Rolls), Packages: i.Packages, Edition: i.Edition, Removed: i.Retired,
		State: i.State, Message: i.Message, Failure: i.Failure, Output: i.Output, Size: api.Quantity(i.SizeBytes), SizeBytes: i.SizeBytes}
	for _, id := range s.v.ImageHosts(i.Recipe) {
		out.Hosts = append(out.Hosts, s.host(id))
	}
	slices.Sort(out.Hosts)
	if m := i.Imported; m != nil {
		wholeGiB := (api.Quantity(m.DiskBytes) + api.GiB - 1) / api.GiB * api.GiB
		out.Imported = &api.Imported{Name: m.Name, Project: m.Project, By: m.By, Disk: max(wholeGiB, api.DiskMin)}
		if out.OS = ""; !s.v.ImageLives(i, time.Now()) {
			out.Message = "no living host has it"
		}
	}
	return out
}

// imageNews adds what a reservation's images that are not built have to say. Once provisioning has
// begun, its nodes tell of failures.
func (s *shower) imageNews(out *api.Reservation, r *model.Reservation) {
	ahead := r.Live() && !r.Placed()
	for _, appliance := range slices.Sorted(maps.Keys(r.Recipes)) {
		img, _ := s.v.Image(r.Recipes[appliance])
		if img.State == model.ImageWanted { // all have the same reason
			out.Unchecked = cmp.Or(out.Unchecked, img.Message)
		}
		switch {
		case ahead && !r.Kept && img.Imported != nil && !s.v.ImageLives(img, time.Now()):
			out.Message = "no living host has its image " + img.Imported.Name
		case ahead && img.Lasting:
			out.Message = img.Unbuildable()
		case ahead && img.Failure != "":
			out.Message = cmp.Or(out.Message, "the image of "+appliance+" is tried again; it failed "+img.Failure)
		}
	}
}
