package fsm

import (
	"maps"
	"slices"

	"vcn/api"
	"vcn/fsm/model"
)

// keptWorkers gives a cluster whose disks are kept the workers of a change. The disks of those that go are deleted.
// Those that come get theirs when the cluster is bound, as workers do that have lost their disks.
func (c ReservationChange) keptWorkers(t *tx, r *model.Reservation) error {
	omitsWorkers := len(c.Nodes) == 0 || len(c.Nodes) == 1 && needsWorker(r.Spec)
	if !t.has(parkedResize) || omitsWorkers {
		return nil
	}
	had := map[string]model.Node{}
	for _, n := range r.Nodes[1:] {
		had[n.Name] = n
	}
	nodes := slices.Clone(r.Nodes[:1])
	for _, n := range c.Nodes[1:] {
		if old, ok := had[n.Name]; ok && old.Volume != "" {
			nodes = append(nodes, old)
			delete(had, n.Name)
			continue
		}
		if r.Recipes[n.Appliance] == "" {
			if c.Recipes[n.Appliance] == "" {
				return invalid("node %s is of appliance %q, which has no recipe", n.Name, n.Appliance)
			}
			r.Recipes = maps.Clone(r.Recipes)
			r.Recipes[n.Appliance] = c.Recipes[n.Appliance]
			if err := t.checkImages(r, c.Images); err != nil {
				return err
			}
		}
		if n.Reset(t.now); r.State == api.StateParked {
			n.SetState(model.NodeGone, "", t.now)
		}
		nodes = append(nodes, n)
	}
	for _, n := range r.Nodes[1:] {
		if v, ok := first[model.Volume](t.reader, tabVolumes, "id", key(n.Volume)); ok && had[n.Name].Name != "" {
			t.deleteDisk(v.ID, api.CauseEnded)
			t.touchDisk(v.Location())
		}
	}
	r.Nodes = nodes
	return nil
}
