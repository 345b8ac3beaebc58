package fsm

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// settle brings the record of a reservation up to everything else that the state knows about it.
// Each command that may have changed something calls it. To call it again changes nothing.
func (t *tx) settle(id string) { t.settleAfter(id, "") }

// settleAfter is settle, when only what this host reports of nodes and disks has changed. Empty: anything may have.
func (t *tx) settleAfter(id, reporter string) {
	old, ok := first[model.Reservation](t.reader, tabReservations, "id", key(id))
	if !ok || !old.Live() {
		return
	}
	e := &edit{t: t, r: clone(old), reporter: reporter}
	switch {
	case old.State == api.StateEnding:
		e.ending()
	case old.Running():
		e.up()
	case old.State == api.StateParked:
		e.storage()
	case old.State == api.StateBooked:
		e.resources()
	}
	for _, s := range e.steps {
		e.stepEvent(s)
	}
	if e.dirty {
		t.save(e.r)
	}
}

// clone returns a copy of the record, with copies of the lists that settling changes.
func clone(r *model.Reservation) *model.Reservation {
	c := *r
	c.Nodes = slices.Clone(r.Nodes)
	c.Conditions = slices.Clone(r.Conditions)
	c.Phases = slices.Clone(r.Phases)
	c.Notices = slices.Clone(r.Notices)
	return &c
}

func (t *tx) save(r *model.Reservation) {
	var was model.Reservation // a copy, because r may be the stored record of this very command
	if stored, ok := first[model.Reservation](t.reader, tabReservations, "id", key(r.ID)); ok {
		was = *stored
	}
	t.ran(r)
	t.meter(&was, r)
	endCodes(r)
	if !r.Running() {
		r.ForgetBoot()
	}
	r.Modified = t.index
	t.put(tabReservations, r)
}

// edit is a copy of a reservation being changed.
type edit struct {
	t        *tx
	r        *model.Reservation
	dirty    bool
	progress bool       // a node that is awaited has another state or message
	steps    []nodeStep // that have no event yet
	reporter string     // see settleAfter
}

// change returns the node for a transition, and has the record saved.
func (e *edit) change(n *model.Node) *model.Node {
	e.dirty = true
	return n
}

// apart reports whether node i is a worker that nothing is being done to, and that the reporter knows nothing of.
// A large cluster gets many reports, so the work for one must not grow with its nodes.
func (e *edit) apart(i int) bool {
	n := &e.r.Nodes[i]
	untimed := n.Lag.Index != 0 && n.Lag.Due.IsZero() && !n.Lag.Lasts // it gets its time also if its own host is silent
	return e.reporter != "" && i > 0 && !untimed && n.Host != e.reporter && !n.Location().On(e.reporter) &&
		!n.Leaving && !n.Evict && !n.Renewed && n.Renewal == nil && n.Migration == nil && n.Power.Index == 0
}

// up settles a reservation that is provisioning, ready or active. Operations that have lost their reason end first.
// Then nodes get their states, and operations advance: joins before the leaves that wait for them, and evictions last,
// because they yield to all others. The rest only sums up the nodes.
func (e *edit) up() {
	e.migrating()
	e.reconsider()
	e.recall()
	e.t.attach(e.r)
	for i := range e.r.Nodes {
		if n := &e.r.Nodes[i]; !e.apart(i) && n.LeftIndex == 0 && (n.State != model.NodeDraining || !n.Drains() || n.Power.Off || n.Leaving && !e.r.Relieved(n)) {
			e.node(i, e.t.nodeState)
		}
	}
	e.powered()
	e.stays()
	e.joined()
	e.leaving()
	e.renewing()
	e.evicting()
	if e.r.State == api.StateProvisioning {
		e.phases()
		if e.r.Nodes[0].State == model.NodeReady && e.r.WorkersReady() {
			e.ready()
			e.rollOut()
			e.rolledOut()
		}
	}
	e.booting()
	e.vacated()
	e.configLag()
	e.plugging()
	e.t.formatted(e.r)
	e.fullDisks()
	e.idle()
	e.degraded()
}

// vacated forgets the hosts that have reported since nodes left them. What they hold is known.
func (e *edit) vacated() {
	n := len(e.r.Vacated)
	if n == 0 {
		return
	}
	e.r.Vacated = slices.DeleteFunc(slices.Clone(e.r.Vacated), func(v model.Vacated) bool {
		rep, ok := first[reportRow](e.t.reader, tabReports, "id", key(v.Host))
		return ok && rep.Applied >= v.Index || e.t.forgotten(v.Host)
	})
	if len(e.r.Vacated) == 0 {
		e.r.Vacated = nil
	}
	if len(e.r.Vacated) < n {
		e.t.rehold(e.r)
		e.dirty = true
	}
}

func (e *edit) ready() {
	t, r := e.t, e.r
	e.dirty = true
	t.setState(r, api.StateReady)
	r.ReadyAt, r.Message = t.now, ""
	for i := range r.Phases {
		if r.Phases[i].End == nil {
			r.Phases[i].End = &t.now
		}
	}
	if !r.ParkedAt.IsZero() {
		t.rehold(r) // from now on a failure does not park it again
	}
	nodes := strconv.Itoa(len(r.Nodes))
	if late := r.LeaveBehind(); late > 0 {
		nodes = fmt.Sprintf("%d of %d", len(r.Nodes)-late, len(r.Nodes))
	}
	t.event(r.ID, "", "reservation.ready", "%s is ready: %s nodes, %s after provisioning began",
		r.Name, nodes, t.now.Sub(r.Phases[0].Start).Round(time.Second))
	if r.Asap || !r.Start.After(t.now) {
		t.activate(r)
	}
}

func (t *tx) activate(r *model.Reservation) {
	t.setState(r, api.StateActive)
	t.event(r.ID, "", "reservation.active", "%s is active until %s", r.Name, r.End.Format(time.RFC3339))
}

// condition sets a condition. An empty message clears it.
func (e *edit) condition(kind, message string) {
	r := e.r
	message = clip(message)
	i := slices.IndexFunc(r.Conditions, func(c api.Condition) bool { return c.Type == kind })
	switch {
	case i < 0 && message == "":
	case i < 0:
		r.Conditions = append(r.Conditions, api.Condition{Type: kind, Message: message, Since: e.t.now})
		e.t.event(r.ID, "", "reservation."+kind, "%s: %s", r.Name, message)
		e.dirty = true
	case message == "":
		r.Conditions = slices.Delete(r.Conditions, i, i+1)
		if len(r.Conditions) == 0 {
			r.Conditions = nil
		}
		e.t.event(r.ID, "", "reservation."+kind+".cleared", "%s: no longer %s", r.Name, strings.ReplaceAll(kind, "_", " "))
		e.dirty = true
	case r.Conditions[i].Message != message:
		r.Conditions[i].Message = message
		e.dirty = true
	}
}

// degraded sets the condition "degraded" by the state of all nodes and of the hosts of their disks.
// While provisioning, only lost nodes and disks count, and changes that nodes do not take.
func (e *edit) degraded() {
	bad, well := lasting(e.r), map[model.Location]bool{}
	for i := range e.r.Nodes {
		n := &e.r.Nodes[i]
		switch {
		case n.DoesNotBoot() && !n.Leaving:
			bad = append(bad, n.Name+" does not boot")
		case n.Leaving || n.Joining || n.Renewal != nil || n.Renewed && i > 0:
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
		case n.State != model.NodeReady && e.r.State != api.StateProvisioning:
			bad = append(bad, n.Name+" is "+n.State)
		case !well[n.Location()]:
			if why := e.t.storageDead(n); why != "" {
				bad = append(bad, why)
			} else if h, out := e.t.Outage(n.Location()); h != nil && !out {
				well[n.Location()] = true
			}
		}
	}
	e.condition(model.CondDegraded, fewOf(append(bad, e.t.dataDead(e.r)...)))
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
		return "disk of " + n.Name + ": host " + h.Name + " is " + h.Status
	}
	return ""
}

// resources settles a reservation that is booked: it sets the condition "missing_resources" if a
// host of it cannot be used now.
func (e *edit) resources() {
	var bad []string
	for _, id := range e.t.involved(e.r.ID) {
		h, err := e.t.host(id)
		switch {
		case err != nil:
			bad = append(bad, err.Error())
		case h.Status != model.HostAlive:
			bad = append(bad, "host "+h.Name+" is "+h.Status)
		case h.Cordoned != "":
			bad = append(bad, "host "+h.Name+" is cordoned: "+h.Cordoned)
		case h.Meeting(e.r) != nil:
			bad = append(bad, "host "+h.Name+" is under maintenance "+h.Meeting(e.r).Span())
		case h.Short != "" && e.t.shortFor(e.r.ID, h, e.t.now):
			bad = append(bad, "host "+h.Name+" "+h.Short)
		}
	}
	e.condition(model.CondMissing, fewOf(append(bad, e.t.dataDead(e.r)...)))
}

// storage settles a reservation that is parked: it is degraded if the host of a volume is dead.
func (e *edit) storage() {
	var bad []string
	for i := range e.r.Nodes {
		if why := e.t.storageDead(&e.r.Nodes[i]); why != "" {
			bad = append(bad, why)
		}
	}
	e.condition(model.CondDegraded, fewOf(bad))
}

// fewOf joins the first texts of a list, and counts the others.
func fewOf(list []string) string {
	const few = 4
	if len(list) > few {
		return strings.Join(list[:few], "; ") + fmt.Sprintf("; and %d more", len(list)-few)
	}
	return strings.Join(list, "; ")
}

// provision makes a booked reservation provisioning.
func (t *tx) provision(r *model.Reservation) {
	t.setState(r, api.StateProvisioning)
	r.Message, r.Conditions = "", nil
	r.Phases = firstPhases(t.now)
	t.event(r.ID, "", "reservation.provisioning", "%s: provisioning %d nodes begins", r.Name, len(r.Nodes))
	t.save(r)
	t.touchAll(r.ID)
	t.settle(r.ID)
}
