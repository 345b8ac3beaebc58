package fsm

import (
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// NodeReinstall gives workers of a cluster new disks, once no job runs on them: all that are
// named, or none. Asked again for a worker that is still being drained, it changes the deadline.
// A frontend has neither a turn nor a deadline; see node_handover.go.
type NodeReinstall struct {
	ID string
	model.Requested
	// Volumes are the new disks, one for each worker: ID, Node and credentials.
	Volumes []model.Volume
	// Deadline is when workers get them even if jobs are known to run; zero: never.
	Deadline time.Time
	// AtOnce bounds the workers that are drained or away at the same time; 0: all are. The others wait
	// for their turn. Then Patience counts, from each one's turn on, instead of Deadline.
	AtOnce   int           `json:",omitempty"`
	Patience time.Duration `json:",omitempty"`
	// Storage is for a frontend whose store is silent, and which is named alone; see FrontendAbandonRefused.
	Storage string `json:",omitempty"`
	// SkipHandover is for a frontend that is named alone and is not ready; see MaySkipHandover.
	SkipHandover bool `json:",omitzero"`
	// Discard names the nodes whose files the owner consents to lose; see Node.DiscardsDisk.
	Discard []string `json:",omitempty"`
	By      string
}

var _ = register[NodeReinstall](TypeNodeReinstall)

func (c NodeReinstall) apply(t *tx) error {
	old, err := t.reservation(c.ID)
	if err != nil {
		return err
	}
	if t.result, err = t.repeated(old.Project, c.Requested); t.result != nil || err != nil {
		return err
	}
	switch {
	case len(c.Volumes) == 0 || len(c.Volumes) > model.NodesMax:
		return invalid("new disks for %d nodes", len(c.Volumes))
	case c.AtOnce < 0 || c.Patience < 0 || c.Patience > model.HorizonMax:
		return invalid("%d workers at once, after %s", c.AtOnce, c.Patience)
	case c.Deadline.After(t.now.Add(model.HorizonMax)):
		return invalid("deadline %s: want at most %s from now", c.Deadline, model.HorizonMax)
	}
	r, begin := clone(old), c.beginRenewals
	switch {
	case c.Storage != "":
		begin = c.abandonFrontendDisk
	case c.SkipHandover:
		begin = c.skipHandover
	}
	if err := begin(t, r); err != nil {
		return err
	}
	t.remember(r.Project, c.Requested, r.ID)
	t.save(r)
	t.settle(r.ID)
	t.result, err = t.reservation(r.ID)
	return err
}

func (c NodeReinstall) beginRenewals(t *tx, r *model.Reservation) error {
	have := make(map[string]*model.Node, len(r.Nodes))
	for i := range r.Nodes {
		have[r.Nodes[i].Name] = &r.Nodes[i]
	}
	names, ids := make([]string, len(c.Volumes)), map[string]bool{}
	for i := range c.Volumes {
		v := &c.Volumes[i]
		n := have[v.Node]
		if n == nil {
			return invalid("node %q is not of reservation %s, or is named twice", v.Node, r.ID)
		}
		delete(have, v.Node)
		if why := ReinstallRefused(r, n); why != "" {
			return fmt.Errorf("%s: %w", why, ErrState)
		}
		if err := t.checkNewVolume(v, ids); err != nil {
			return err
		}
		names[i] = n.Name
		q := model.Queued{ID: v.ID, User: v.User, Secret: v.Secret}
		switch front := n.Role == api.RoleFrontend; {
		case front && !t.has(frontendReinstall):
			return fmt.Errorf("%s has the homes of all users on its disk: it cannot get a new one: %w", n.Name, ErrState)
		case front:
			n.QueueRenewal(q)
		case c.AtOnce > 0 && n.Renewal == nil:
			q.AtOnce, q.Patience = c.AtOnce, c.Patience
			n.QueueRenewal(q)
		default:
			n.BeginRenewal(q.Volume(), t.index)
			n.SetDeadline(c.Deadline.UTC(), !c.Deadline.IsZero() && !c.Deadline.After(t.now))
		}
		n.SetDiscardsDisk(slices.Contains(c.Discard, n.Name))
	}
	t.touch(r.Nodes[0].Host) // whose scheduler drains them
	t.emit(r.ID, "", event.ReinstallRequested{Cluster: r.Name, Nodes: nodeSet(names), By: actorOf(c.By)})
	return nil
}

// checkNewVolume checks what a leader gives of a volume that is to be made.
func (t *tx) checkNewVolume(v *model.Volume, seen map[string]bool) error {
	if !validID(v.ID) || seen[v.ID] || !validCHAP(v.User, v.Secret) {
		return invalid("volume %q of node %s: user %q, secret of %d characters: want 12-64", v.ID, v.Node, v.User, len(v.Secret))
	}
	seen[v.ID] = true
	if _, exists := first[model.Volume](t.reader, tabVolumes, "id", key(v.ID)); exists {
		return fmt.Errorf("volume %q: %w", v.ID, ErrExists)
	}
	return nil
}
