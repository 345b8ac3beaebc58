package fsm

import (
	"fmt"
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// setCondition sets a condition. An empty message clears it.
func (e *edit) setCondition(kind, message string) {
	r := e.r
	message = clip(message)
	i := slices.IndexFunc(r.Conditions, func(c api.Condition) bool { return c.Type == kind })
	switch {
	case i < 0 && message == "":
	case i < 0:
		r.Conditions = append(r.Conditions, api.Condition{Type: kind, Message: message, Since: e.t.now})
		e.t.emit(r.ID, "", event.ClusterConditionSet{Cluster: r.Name, Condition: event.ClusterCondition(kind), Status: api.Stored(message)})
		e.dirty = true
	case message == "":
		r.Conditions = slices.Delete(r.Conditions, i, i+1)
		if len(r.Conditions) == 0 {
			r.Conditions = nil
		}
		e.t.emit(r.ID, "", event.ClusterConditionCleared{Cluster: r.Name, Condition: event.ClusterCondition(kind)})
		e.dirty = true
	case r.Conditions[i].Message != message:
		r.Conditions[i].Message = message
		e.dirty = true
	}
}

// updateDegraded sets the condition "degraded" by the state of all nodes and of the hosts of their disks.
// While provisioning, only lost nodes and disks count, and changes that nodes do not take.
func (e *edit) updateDegraded() {
	bad, well := append(e.t.lossTexts(e.r), lasting(e.r)...), map[model.Location]bool{}
	for i := range e.r.Nodes {
		n := &e.r.Nodes[i]
		getsNewDisk := n.Renewal != nil || n.Renewed && i > 0
		switch {
		case n.DoesNotBoot() && !n.Leaving:
			bad = append(bad, n.Name+" does not boot")
		case n.Renewed && i > 0 && !n.Leaving && e.isDegraded() && e.t.has(degradedUntilBoot):
			bad = append(bad, n.Name+" starts from a new disk")
		case n.Leaving || n.Joining || getsNewDisk:
		case n.State == model.NodeLost:
			bad = append(bad, n.Name+": "+n.Message)
		case e.t.withheld(e.r, n, n.Host) != "":
			bad = append(bad, n.Name+" may not run: "+e.t.withheld(e.r, n, n.Host))
		case n.Power.Off:
			bad = append(bad, n.Name+" was "+n.Power.Last)
		case n.State == model.NodeVolume && !n.Rehosted[0].IsZero() && n.Migration == nil:
			bad = append(bad, strings.TrimSuffix(n.Name+" waits for its disk: "+n.Message, ": "))
		case n.State == model.NodeStarting && e.t.Blocked(e.r, n) != "":
			bad = append(bad, n.Name+" is "+n.Message)
		case n.State != model.NodeReady && !n.Power.BackBy.IsZero(): // it restarts, or moves
		case n.State != model.NodeReady && e.r.Rebuilding && i > 0:
			bad = append(bad, n.Name+" waits for the frontend")
		case n.State != model.NodeReady && e.r.State != api.StateProvisioning:
			bad = append(bad, n.Name+" is "+n.State+e.t.startCause(e.r, n))
		case !well[n.Location()]:
			if why := e.t.storageDead(n); why != "" {
				bad = append(bad, why)
			} else if h, out := e.t.Outage(n.Location()); h != nil && !out {
				well[n.Location()] = true
			}
		}
	}
	bad = append(bad, e.t.dataDead(e.r)...)
	e.setCondition(model.CondDegraded, fewOf(append(bad, e.t.shareTroubles(e.r)...)))
}

func (e *edit) isDegraded() bool {
	return slices.ContainsFunc(e.r.Conditions, func(c api.Condition) bool { return c.Type == model.CondDegraded })
}

// shareTroubles returns a text for each ready node that cannot read one of its shares.
func (t *tx) shareTroubles(r *model.Reservation) (texts []string) {
	if len(r.Spec.Shares) == 0 {
		return nil
	}
	for i := range r.Nodes {
		n := &r.Nodes[i]
		if n.State != model.NodeReady || n.Leaving {
			continue
		}
		if o, ok := t.object(n.Host, model.KindNode, nodeID(r.ID, n.Name)); ok && o.ShareTrouble != "" {
			texts = append(texts, n.Name+": "+o.ShareTrouble)
		}
	}
	return texts
}

func (t *tx) storageDead(n *model.Node) string {
	v, ok := first[model.Volume](t.reader, tabVolumes, "id", key(n.Volume))
	if !ok {
		return ""
	}
	if t.locationGone(v.Location()) {
		return "the disk of " + n.Name + " was on host " + t.locationName(v.Location()) + ", which is gone for good"
	}
	if h, out := t.Outage(v.Location()); out {
		return "disk of " + n.Name + ": " + t.statusText(h)
	}
	return ""
}

// settleBooked settles a reservation that is booked: it sets the condition "missing_resources" if a
// host of it cannot be used now.
func (e *edit) settleBooked() {
	e.releaseVacatedHosts()
	e.trackRebuild()
	if s := e.t.state.Shutdown; s != nil { // hosts that are off now are expected back
		if s.Meets(e.r) {
			e.setCondition(model.CondMissing, s.Text())
		}
		return
	}
	bad := e.t.lossTexts(e.r)
	for _, id := range e.t.involved(e.r.ID) {
		h, err := e.t.host(id)
		switch {
		case err != nil:
			bad = append(bad, err.Error())
		case h.BackInTimeFor(e.r) && h.Short == "":
		case h.Status != model.HostAlive:
			bad = append(bad, e.t.statusText(h))
		case h.IsCordoned():
			bad = append(bad, "host "+h.Name+" is cordoned: "+h.WhyCordoned())
		case h.Meeting(e.r) != nil:
			bad = append(bad, "host "+h.Name+" is under maintenance "+h.Meeting(e.r).Span())
		case h.Short != "" && e.t.shortFor(e.r.ID, h, e.t.now):
			bad = append(bad, "host "+h.Name+" "+h.Short)
		}
	}
	e.setCondition(model.CondMissing, fewOf(append(bad, e.t.dataDead(e.r)...)))
}

// settleParked settles a reservation that is parked: it is degraded if the host of a volume is dead.
func (e *edit) settleParked() {
	if e.t.inShutdown() {
		return
	}
	e.trackRebuild()
	bad := e.t.lossTexts(e.r)
	for i := range e.r.Nodes {
		n := &e.r.Nodes[i]
		if h, out := e.t.Outage(n.Location()); out && !e.t.misses(e.r, h) {
			continue
		}
		if why := e.t.storageDead(n); why != "" {
			bad = append(bad, why)
		}
	}
	e.setCondition(model.CondDegraded, fewOf(bad))
}

// fewOf joins the first texts of a list, and counts the others.
func fewOf(list []string) string {
	const few = 4
	if len(list) > few {
		return strings.Join(list[:few], "; ") + fmt.Sprintf("; and %d more", len(list)-few)
	}
	return strings.Join(list, "; ")
}
