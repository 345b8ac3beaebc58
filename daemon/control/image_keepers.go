package control

import (
	"slices"

	"vcn/fsm"
	"vcn/fsm/model"
)

// keepImage has as many living hosts keep an image as the shared store has copies of its disks. Otherwise a node could
// not start elsewhere after the loss of the image's builder. It returns nothing if enough hosts have it or fetch it.
func keepImage(v *fsm.View, img model.Image) []fsm.Command {
	if img.Retired {
		return nil
	}
	keepers := slices.DeleteFunc(slices.Concat(v.ImageHosts(img.Recipe), img.Keepers), func(id string) bool {
		h, _ := v.Host(id)
		return h.Shared || h.Status != model.HostAlive
	})
	slices.Sort(keepers)
	keepers = slices.Compact(keepers)
	had, copies := len(keepers), v.SharedCopies(img.Recipe)
	if had == 0 || had >= copies {
		return nil
	}
	for _, h := range v.Machines() {
		if len(keepers) < copies && h.Status == model.HostAlive && !slices.Contains(keepers, h.ID) {
			keepers = append(keepers, h.ID)
		}
	}
	if len(keepers) == had {
		return nil
	}
	return []fsm.Command{fsm.ImageKeep{Recipe: img.Recipe, Keepers: keepers}}
}
