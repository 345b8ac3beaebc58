package present

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// Images returns the images for which keep is true.
func (pr *Presenter) Images(keep func(*model.Image) bool) []api.Image {
	out := []api.Image{}
	for _, i := range pr.v.Images() {
		if keep(&i) {
			out = append(out, pr.Image(i))
		}
	}
	slices.SortFunc(out, func(a, b api.Image) int {
		return cmp.Or(cmp.Compare(a.Appliance, b.Appliance), cmp.Compare(a.Recipe, b.Recipe))
	})
	return out
}

// Image returns an image with the hosts that have it.
func (pr *Presenter) Image(i model.Image) api.Image {
	out := api.Image{Recipe: i.Recipe, Digest: i.Digest, Appliance: i.Appliance, OS: cmp.Or(i.OS, api.OSDebian12), Rolls: OrEmpty(i.Rolls), Packages: i.Packages, Edition: i.Edition, Removed: i.Retired,
		State: i.State, Message: i.Message, Failure: i.Failure, Output: i.Output, Size: api.Quantity(i.SizeBytes), SizeBytes: i.SizeBytes}
	for _, id := range pr.v.ImageHosts(i.Recipe) {
		out.Hosts = append(out.Hosts, pr.HostName(id))
	}
	slices.Sort(out.Hosts)
	if m := i.Imported; m != nil {
		wholeGiB := (api.Quantity(m.DiskBytes) + api.GiB - 1) / api.GiB * api.GiB
		out.Imported = &api.Imported{Name: m.Name, Project: m.Project, By: m.By, Firmware: m.Firmware, Disk: max(wholeGiB, api.DiskMin)}
		if out.OS = ""; !pr.v.ImageLives(i, time.Now()) {
			out.Message = "no living host has it"
		}
	}
	return out
}

// imageNews adds what a reservation's images that are not built have to say. Once provisioning has
// begun, its nodes tell of failures.
func (pr *Presenter) imageNews(out *api.Reservation, r *model.Reservation) {
	ahead := r.Live() && !r.Placed()
	for _, appliance := range slices.Sorted(maps.Keys(r.Recipes)) {
		img, _ := pr.v.Image(r.Recipes[appliance])
		if img.State == model.ImageWanted { // all have the same reason
			out.Unchecked = cmp.Or(out.Unchecked, img.Message)
		}
		switch {
		case ahead && !r.Kept && img.Imported != nil && !pr.v.ImageLives(img, time.Now()):
			out.Message = "no living host has its image " + img.Imported.Name
		case ahead && img.Lasting:
			out.Message = img.Unbuildable()
		case ahead && img.Failure != "":
			out.Message = cmp.Or(out.Message, "the image of "+appliance+" is tried again; it failed "+img.Failure)
		}
	}
}
