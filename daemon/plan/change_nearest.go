package plan

import (
	"fmt"
	"slices"
	"sort"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm/model"
	"vcn/placement"
)

// nearest adds to a refusal the nearest change that fits. For a cluster that has not begun it tries
// other starts and fewer workers. For a running one it tries fewer new workers.
func (w *changePlan) nearest(no *Refusal) error {
	inv := w.search.others
	if w.r.State == api.StateBooked {
		return w.nearestPromise(inv, no)
	}
	if len(w.joining) == 0 {
		return no
	}
	if why := tooLarge(w.v, nodeRequests(w.joining, false)); why != nil {
		return outsized(no, why)
	}
	p := *no
	all, left := len(w.joining), w.quota()
	allows := func(q *quota, joining int) bool {
		return q.check(w.demand(w.cmd.Nodes[:len(w.cmd.Nodes)-all+joining], w.times.end)) == nil
	}
	holds := heldInTheWay(w.v, inv, w.r.Project, "", w.now, func(inv *placement.Inventory, without []model.Hold) bool {
		_, err := inv.Plan(w.withJoining(all))
		return err == nil && allows(left.without(w.v, without), all)
	})
	if len(holds) > 0 && w.sees(w.r.Project) {
		why, next := heldText(holds, Zone(w.r.Zone))
		p.Causes, p.Remedies = append(slices.Clone(p.Causes), api.Cause{Text: why}), advice{next}
	}
	allowed := sort.Search(all, func(n int) bool { return !allows(left, n+1) })
	if most, _, err := inv.Most(w.withJoining(1), w.withJoining, 1, allowed); err == nil && len(w.reshaped()) == 0 {
		p.Nearest = append(p.Nearest, w.offerFewer(most))
	}
	return p.withFewer()
}

// withJoining returns the change's placement request with only the first n of its new workers.
func (w *changePlan) withJoining(n int) placement.Request {
	times := w.times
	times.provision = w.now
	q := placeRequest(nodeRequests(w.cmd.Nodes[:len(w.cmd.Nodes)-len(w.joining)+n], true), times)
	q.Stay = true
	return q
}

// offerFewer returns an offer of the cluster with only the first n of its new workers. The offer is
// not held.
func (w *changePlan) offerFewer(n int) api.Offer {
	g := w.joining[0]
	stay := len(slices.DeleteFunc(slices.Clone(model.Fixed(w.r.Nodes)[1:]), func(old model.Node) bool { return w.leaves(old.Name) }))
	now := w.now.UTC().Truncate(time.Second)
	o := api.Offer{Kind: api.OfferFewer, Name: w.r.Name, Project: w.r.Project, Workers: stay + n,
		Shape: nodeShape(&g),
		Parts: []api.OfferPart{{Start: now, End: w.times.end, Provision: now, Expected: w.now.Add(w.r.Lead).UTC().Truncate(time.Second)}}}
	o.Summary = fmt.Sprintf("%s: %s in all, %d of them new, until %s", o.Kind, wording.Count(o.Workers, "worker"), n, w.clock(w.times.end))
	return o
}

// nearestPromise does what nearest does, for a cluster that has not begun.
func (w *changePlan) nearestPromise(inv *placement.Inventory, no *Refusal) error {
	nodes := slices.Clone(w.cmd.Nodes)
	for i := range nodes {
		nodes[i].Host = ""
	}
	d := &draft{id: w.r.ID, spec: w.cmd.Spec, nodes: nodes, grace: w.times.grace, parkFor: w.times.parkFor, undeletePeriod: w.times.undeletePeriod, rolls: w.cmd.Rolls, recipes: digests(w.cmd.Recipes), pinStorage: w.r.Kept,
		window: api.Window{Earliest: w.times.start, Latest: w.times.start, Length: w.times.end.Sub(w.times.start), Zone: Zone(w.r.Zone)}}
	d.spec.Project, d.spec.Name = w.r.Project, w.r.Name
	least := 1
	if w.r.Kept { // one disk for each node
		least = 0
	}
	return w.nearestOn(w.v, inv, d, no, least, "")
}
