package world

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
)

// imageOn returns the packages of an image from the first of some hosts that has it, and that others can reach.
func (w *World) imageOn(digest string, ids []string) (api.ImagePackages, bool) {
	for _, h := range w.hosts {
		if !slices.Contains(ids, h.id) || !h.answersOthers() {
			continue
		}
		if m, ok := h.machine.Manifest(digest); ok {
			return api.ImagePackages{Digest: digest, Packages: m.Packages}, true
		}
	}
	return api.ImagePackages{}, false
}

func (h *host) answersOthers() bool { return h.proc != nil && !(h.deaf || h.mute) }

// listPackages is the leader's way to the packages of an image.
func (w *World) listPackages(_ context.Context, digest string, hosts []string) (api.ImagePackages, error) {
	if image, ok := w.imageOn(digest, hosts); ok {
		return image, nil
	}
	return api.ImagePackages{}, errors.New("no host that has the image answers")
}

// checkUpdates returns an error if the leader has noted other updates of an image than the images on the hosts show.
// Versions only rise in a world, so each difference is an update.
func (w *World) checkUpdates(v *fsm.View, e *entry) error {
	if e.by != "updates" {
		return nil
	}
	for _, img := range v.Images() {
		noted, _ := v.ImageUpdates(img.Recipe, img.Digest)
		own, hasOwn := w.imageOn(noted.Digest, v.ImageHosts(img.Recipe))
		latest, hasLatest := w.imageOn(noted.Against, v.ImageHosts(v.LatestImage(img.Recipe)))
		if !hasOwn || !hasLatest {
			continue
		}
		for name, version := range own.Packages {
			listed := slices.ContainsFunc(noted.Packages, func(p model.UpdatedPackage) bool { return p.Name == name })
			if now := latest.Packages[name]; listed != (now != version) {
				return fmt.Errorf("the image of %s has %s %s and its latest edition %s, and the leader notes %+v", img.Appliance, name, version, now, noted.Packages)
			}
		}
	}
	return nil
}

// updateDebts lists the nodes of which nobody knows what they lack or would lose, though hosts would tell.
func (w *World) updateDebts(v *fsm.View) (out []debt) {
	for r := range v.EachReservation() {
		for i := range r.Nodes {
			if n := &r.Nodes[i]; v.Additions(n).Pending && n.State == model.NodeReady && !w.hurt(v, r) {
				out = append(out, debt{n.Name + " of " + r.Name + " is ready, and has not said what was added to it", pollsWithin})
			}
			if !v.Updates(&r.Nodes[i]).Uncompared {
				continue
			}
			disk, _ := v.Volume(r.Nodes[i].Volume)
			latest, _ := v.Image(v.LatestImage(disk.Recipe))
			_, hasOwn := w.imageOn(v.DigestOfDisk(&disk), []string{r.Nodes[i].Host})
			if _, hasLatest := w.imageOn(latest.Digest, v.ImageHosts(latest.Recipe)); hasOwn && hasLatest {
				out = append(out, debt{r.Nodes[i].Name + " of " + r.Name + " is not compared with the edition " + latest.Edition, pollsWithin})
			}
		}
	}
	return out
}

func awaitsInventory(as model.Assignment) bool {
	return slices.ContainsFunc(as.Nodes, func(n model.NodeWork) bool { return n.Inventory.Asked != 0 && n.Run && !n.Off })
}

// lookAtInventories asks the nodes of the host, as the agent's loop does.
func (p *process) lookAtInventories(ctx context.Context) (next time.Duration) {
	p.agent.LookAtInventories(ctx)
	p.h.poke(0)
	if awaitsInventory(p.h.w.log.view.AssignmentFor(p.h.id)) {
		return time.Minute
	}
	return 0
}
