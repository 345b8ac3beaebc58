package fsm

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"slices"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// Each node has the rolls and packages of the image that its disk was cloned from. When those of a
// cluster with disks change, the reservation names the new recipes at once, and its nodes are outdated:
//
//	building   no node changes until all images are built
//	renewing   outdated workers get new disks, one after the other (node_reinstall.go)
//	waiting    the frontend gets its new disk when the owner asks for it (node_handover.go)
//
// No node is marked for this. Each settle compares disks and recipes, so another change needs no undoing.

func reservationByRollout(r *model.Reservation) string {
	if r.Rollout == nil {
		return ""
	}
	return key(r.ID)
}

// origin returns the recipe of the first edition of an image.
func (r reader) origin(recipe string) string {
	if img, ok := first[model.Image](r, tabImages, "id", key(recipe)); ok && img.First != "" {
		return img.First
	}
	return recipe
}

// diskImage returns the image of a node's disk.
func (r reader) diskImage(n *model.Node) (*model.Image, bool) {
	v, ok := first[model.Volume](r, tabVolumes, "id", key(n.Volume))
	if !ok {
		return nil, false
	}
	return first[model.Image](r, tabImages, "id", key(v.Recipe))
}

// Software returns the rolls and packages of a node's disk.
func (v *View) Software(r *model.Reservation, n *model.Node) (rolls, packages []string) {
	if img, other := v.otherImage(r, n); other && len(img.Rolls) > 0 {
		return img.Rolls, img.Packages
	}
	return r.Rolls, r.Spec.Packages
}

// otherImage returns the image of a node's disk if its recipe is not that of the reservation.
func (r reader) otherImage(res *model.Reservation, n *model.Node) (*model.Image, bool) {
	img, ok := r.diskImage(n)
	return img, ok && cmp.Or(img.First, img.Recipe) != res.Recipes[n.Appliance]
}

// outdated is true of a node that lacks the software of its reservation. One that is leaving may still stay.
func (r reader) outdated(res *model.Reservation, n *model.Node) bool {
	_, other := r.otherImage(res, n)
	return other && n.LeftIndex == 0
}

// Outdated returns the nodes that lack the software that a reservation names.
func (r reader) Outdated(res *model.Reservation) (names []string) {
	for i := range res.Nodes {
		if r.outdated(res, &res.Nodes[i]) {
			names = append(names, res.Nodes[i].Name)
		}
	}
	return names
}

// unbuilt returns an image of a rollout that is not built, one that was given up first. It is nil if all are.
func (r reader) unbuilt(res *model.Reservation) (found *model.Image) {
	if res.Rollout == nil {
		return nil
	}
	for _, a := range slices.Sorted(maps.Keys(res.Recipes)) {
		if img, ok := first[model.Image](r, tabImages, "id", key(res.Recipes[a])); ok && img.Digest == "" && (found == nil || img.GivenUp()) {
			found = img
		}
	}
	return found
}

// awaitsFrontend is true of a worker whose new software would not work with the frontend as it is.
func (r reader) awaitsFrontend(res *model.Reservation, n *model.Node) bool {
	front := &res.Nodes[0]
	switch {
	case n.Role != api.RoleWorker:
		return false
	case n.Netboot && r.origin(res.Rollout.Served[n.Appliance]) != res.Recipes[n.Appliance]:
		return true
	}
	return (res.Rollout.FrontendFirst || n.Netboot) && (front.Renewed || r.outdated(res, front))
}

// rolloutRecipe returns the recipe of a disk that a node gets during a rollout. A worker that cannot have the
// new software yet gets that of another one, best of one with the frontend's rolls. own is the fallback.
func (r reader) rolloutRecipe(res *model.Reservation, n *model.Node, own string) string {
	if r.unbuilt(res) == nil && !r.awaitsFrontend(res, n) {
		return r.LatestImage(res.Recipes[n.Appliance])
	}
	front, _ := r.diskImage(&res.Nodes[0])
	for i := range res.Nodes {
		img, ok := r.diskImage(&res.Nodes[i])
		if !ok || res.Nodes[i].Appliance != n.Appliance || img.Digest == "" {
			continue
		}
		if own = img.Recipe; front != nil && slices.Equal(img.Rolls, front.Rolls) {
			break
		}
	}
	return r.LatestImage(own)
}

// nextDisk returns a disk that follows another one. No leader has made random values for it, so its secret
// is made of the old one's.
func (t *tx) nextDisk(old *model.Volume) model.Disk {
	sum := sha256.Sum256([]byte(key(old.ID, t.index)))
	id := "v-" + hex.EncodeToString(sum[:16])
	return model.Disk{ID: id, User: old.User, Secret: model.DataSecret(old.Secret, id, old.Generation)}
}

// cancelNeedlessRenewals gives those workers jobs again that were drained for software which they are not to get now.
func (e *edit) cancelNeedlessRenewals() {
	for i := range e.r.Nodes {
		n := &e.r.Nodes[i]
		stopped := n.Power.OffCause() == model.OffByOwner && e.t.has(ownerStopWins) // a new disk would start it
		if n.ForRollout() && (stopped || !e.needsRenewal(n)) {
			e.change(n).CancelMoves()
			e.t.touch(e.r.Nodes[0].Host)
			e.t.evictLate(e.r, n)
		}
	}
}

// needsRenewal reports whether a worker is to get a new disk now, for updates or for a rollout.
func (e *edit) needsRenewal(n *model.Node) bool {
	if e.t.unbuilt(e.r) != nil {
		return false
	}
	if e.r.Patching.Cleared(n) {
		return true
	}
	outdated := e.r.Rollout != nil && e.t.outdated(e.r, n)
	return outdated && !e.t.awaitsFrontend(e.r, n) && !e.r.SparedByRollout(n)
}

// renewNextOutdated begins with the next outdated worker, unless one is away. A worker that is not back from an earlier
// change goes again at once: that software may be why.
func (e *edit) renewNextOutdated() {
	t, r := e.t, e.r
	if front := &r.Nodes[0]; r.Rollout == nil || r.State == api.StateProvisioning || front.State != model.NodeReady || front.Renews() || t.unbuilt(r) != nil {
		return
	}
	away := slices.ContainsFunc(r.Nodes, func(n model.Node) bool { return n.Renews() })
	for i := 1; i < len(r.Nodes); i++ {
		n := &r.Nodes[i]
		if r.SparedByRollout(n) {
			continue
		}
		turn := !away && n.Queued == nil && n.Admits(model.OpRollout)
		if !turn && !n.Renewed || !t.outdated(r, n) || t.awaitsFrontend(r, n) {
			continue
		}
		away = true
		n.EndNewDisk()
		patience := r.Rollout.Patience
		if r.Rollout.SparesScratch && r.KeepsScratch(n) {
			patience = 0 // a deadline would end the handover of its files
		}
		e.drain(n, &model.Volume{}, patience)
		if slices.Contains(r.Rollout.Discard, n.Name) {
			n.SetDiscardsDisk(true)
		}
	}
}

// updateRolloutProgress tells how far a rollout is, and ends it when all nodes have the new software and are back.
func (e *edit) updateRolloutProgress() {
	t, r := e.t, e.r
	if r.Rollout == nil {
		return
	}
	switch now := t.rollout(r); {
	case now == nil:
		r.Rollout, e.dirty = nil, true
		t.touch(r.Nodes[0].Host) // which serves no images for it any more
		t.emit(r.ID, "", event.RolloutDone{Cluster: r.Name})
	case now.State != r.Rollout.Told:
		told := *r.Rollout
		told.Told = now.State
		r.Rollout, e.dirty = &told, true
		t.emit(r.ID, "", event.RolloutProgress{Cluster: r.Name, State: now.State, Status: api.Stored(clip(now.Message))})
	}
}

// Rollout returns how far the nodes of a reservation are with its software. It is nil if all have it.
func (v *View) Rollout(r *model.Reservation) *api.Rollout {
	if r.Rollout == nil || !r.Live() {
		return nil
	}
	return v.rollout(r)
}

func (r reader) rollout(res *model.Reservation) *api.Rollout {
	out := &api.Rollout{State: api.RolloutWaiting, Outdated: append([]string{}, r.Outdated(res)...)}
	var moves, awaits, stopped bool
	spared := ""
	for i := range res.Nodes {
		switch n := &res.Nodes[i]; {
		case n.Renews() || n.Queued != nil:
			moves = true
		case i == 0 || !r.outdated(res, n):
		case r.awaitsFrontend(res, n):
			awaits = true
		case n.Power.Off || res.Nodes[0].Power.Off:
			stopped = true
		case res.SparedByRollout(n):
			spared = n.Name
		default:
			moves = true
		}
	}
	front, img := &res.Nodes[0], r.unbuilt(res)
	switch {
	case len(out.Outdated) == 0 && !slices.ContainsFunc(res.Nodes, func(n model.Node) bool { return n.Renewed }):
		return nil
	case img != nil && img.GivenUp():
		out.State, out.Message = api.RolloutFailed, img.Cause()+"; so the image of "+img.Appliance+" cannot be built, and the nodes stay as they are. Correct the rolls or packages, or change them back"
		return out
	case img != nil:
		out.State, out.Message = api.RolloutBuilding, "the images are being built, and the nodes stay as they are until then"
	case res.State != api.StateReady && res.State != api.StateActive:
		out.Message = "its nodes are renewed when it runs again"
		return out
	case front.Renews() || front.Queued != nil:
		out.State, out.Message = api.RolloutRenewing, "the frontend gets a new disk"
	case moves:
		out.State, out.Message = api.RolloutRenewing, "workers get new disks, one after the other as they drain"
	case stopped:
		out.Message = "the renewal goes on when the stopped nodes are started"
	case spared != "" && !r.outdated(res, front):
		out.Message = "all nodes but one have the new software"
	case res.Rollout.FrontendStays != "":
		out.Message = "the frontend keeps its software: " + res.Rollout.FrontendStays
	default:
		out.Message = "the frontend keeps its software until it is renewed"
	}
	if (awaits || r.outdated(res, front)) && res.Rollout.FrontendStays == "" && res.Running() && !front.Renews() && front.Queued == nil {
		out.Command = "vcnctl node reinstall " + res.Name + " " + front.Name
		if awaits {
			out.Message += "; workers wait for the frontend's renewal, because their new software needs it"
		}
	}
	if spared != "" {
		out.Message, out.Parts = api.Textf("%s; %s is skipped, because it has the only copy of /scratch (if that may be lost: %s)", out.Message, spared,
			api.Verbatim("vcnctl node reinstall %s %s --allow-data-loss %[1]s", res.Name, spared)).Fields()
	}
	return out
}

// rollOut takes over the rollout of a change.
func (c ReservationChange) rollOut(t *tx, r *model.Reservation) error {
	if c.Reinstall {
		r.Rollout = nil
	}
	if c.Rollout == nil {
		return nil
	}
	if c.Reinstall || !r.Running() && !r.Kept || c.Rollout.Patience < 0 || c.Rollout.Patience > model.HorizonMax {
		return invalid("a rollout with a patience of %s, of a reservation that is %s", c.Rollout.Patience, r.State)
	}
	if err := c.content(t, r); err != nil {
		return err
	}
	next := model.Rollout{FrontendFirst: c.Rollout.FrontendFirst, FrontendStays: clip(c.Rollout.FrontendStays), Patience: c.Rollout.Patience,
		SparesScratch: c.Rollout.SparesScratch, Discard: c.Rollout.Discard}
	if r.Rollout != nil {
		next.Served = r.Rollout.Served
	}
	if r.Rollout = &next; r.Kept && len(t.Outdated(r)) == 0 {
		r.Rollout = nil
	}
	t.touchAll(r.ID)
	return nil
}

// awaiting returns the reservations whose rollouts wait for an image, by id.
func (r reader) awaiting(recipe string) (ids []string) {
	for res := range scan[model.Reservation](r, tabReservations, "rollout", "") {
		if slices.Contains(slices.Collect(maps.Values(res.Recipes)), recipe) {
			ids = append(ids, res.ID)
		}
	}
	return ids
}
