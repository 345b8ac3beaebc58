package fsm

import (
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// A restored state may be wrong about where each disk and node is. So it takes a census first: hosts report what they
// have, and change nothing. Otherwise one would start a node on the original of a disk that has moved, or make a disk anew.

// censusMax bounds the wait for a host that lives and does not report.
const censusMax = 5 * time.Minute

// counted reports whether a host has reported to the restored state.
func (t *tx) counted(host string) bool { return t.reportedSince(host, t.state.Founded) }

func (r reader) reportedSince(host string, index uint64) bool {
	rep, ok := first[reportRow](r, tabReports, "id", key(host))
	return ok && rep.Applied >= index
}

func (t *tx) allCounted() bool {
	for h := range scan[model.Host](t.reader, tabHosts, "id", "") {
		if h.Status != model.HostForgotten && !t.counted(h.ID) {
			return false
		}
	}
	return true
}

// beginCensus also ends all migrations. A node may have run on its new host since, so its old memory is void.
func (t *tx) beginCensus() {
	t.state.Founded, t.state.Census = t.index, true
	for _, r := range (&View{reader: t.reader}).live() {
		for _, n := range r.Nodes {
			if n.Destination() != "" {
				t.startAnew(r.ID, n.Name, n.Migration.Generation)
				t.settle(r.ID)
			}
		}
	}
}

// InCensus reports whether a restored state still waits for the reports of its hosts.
func (v *View) InCensus() bool { return v.st.Census }

func (v *View) censusDeadline(due func(time.Time)) {
	if v.st.Census {
		due(v.st.Gap.To.Add(censusMax))
	}
}

// endCensus ends the census once all living hosts have reported, and reports whether it did.
func (t *tx) endCensus() bool {
	if !t.state.Census {
		return false
	}
	for h := range scan[model.Host](t.reader, tabHosts, "id", "") {
		if h.Status == model.HostAlive && !t.counted(h.ID) && t.now.Sub(t.state.Gap.To) < censusMax {
			return false
		}
	}
	t.state.Census = false
	t.touchHosts()
	return true
}

// overtaken restarts a node of which a host reports what the state has not caused: a later generation of the node or of
// its disk, or a machine without the disk that the state has given it.
func (s *survey) overtaken(o *objectRow) {
	t := s.t
	if t.state.Era == 0 || !t.has(restoreCensus) {
		return
	}
	reservation, node, beyond := o.Reservation, o.Node, o.Generation
	switch d := t.disk(o.ID); {
	case o.Kind == model.KindNode && t.strange(o):
	case o.Kind != model.KindVolume || o.State != model.ObjFailed || !d.Location().On(s.host) || o.Generation <= d.Generation:
		return
	default:
		own, _ := get[model.Volume](t.reader, tabVolumes, key(o.ID))
		reservation, node = own.Reservation, own.Node
		if data, ok := first[model.DataVolume](t.reader, tabDataVolumes, "id", key(o.ID)); ok {
			// Each generation that the state has missed may have been one of the frontend, which may still run.
			reservation, node, beyond = data.Reservation, api.FrontendName, data.Node+o.Generation-d.Generation
			t.editDisk(o.ID, func(d *model.Disk) { d.Generation = o.Generation + 1 })
			t.touch(s.host)
			t.touchAll(reservation)
		}
	}
	t.startAnew(reservation, node, beyond)
	s.concerned[reservation] = true
}

// ranWithout is called before a node's disk counts as made. A machine that its host has reported before has another disk.
func (s *survey) ranWithout(v *model.Volume) {
	r, err := s.t.reservation(v.Reservation)
	if s.t.state.Era == 0 || err != nil {
		return
	}
	if n, ok := nodeNamed(r, v.Node); ok {
		if o, ok := s.t.object(n.Host, model.KindNode, nodeID(r.ID, n.Name)); ok {
			s.overtaken(o)
		}
	}
}

// strange reports whether a machine has the name of a node, and was started in the time that the state has missed.
func (t *tx) strange(o *objectRow) bool {
	r, err := t.reservation(o.Reservation)
	if err != nil {
		return false
	}
	n, ok := nodeNamed(r, o.Node)
	switch {
	case !ok || o.Host != n.Host && o.State != model.ObjKept:
		return false
	case o.Generation != n.Generation:
		return o.Generation > n.Generation
	}
	d := t.disk(n.Volume)
	runs := o.State == model.ObjReady || o.State == model.ObjBooting || o.State == model.ObjPaused || o.State == model.ObjKept && o.Host == n.Host
	return runs && !t.state.Census && d.ID != "" && !d.Made && t.counted(d.Location().Server())
}

// startAnew gives a node a generation beyond its own and another one. The caller settles its reservation.
func (t *tx) startAnew(reservation, node string, beyond uint64) {
	r, err := t.reservation(reservation)
	if err != nil || !r.Running() {
		return
	}
	r = clone(r)
	n, ok := nodeNamed(r, node)
	if !ok {
		return
	}
	if n.Migration != nil {
		beyond = max(beyond, n.Migration.Generation)
	}
	n.Fence(beyond)
	t.packAgain(n)
	t.editDisk(n.Volume, func(d *model.Disk) {
		*d = d.ServedTo(n.Generation, d.User, model.DataSecret(d.Secret, d.ID, n.Generation))
	})
	t.event(r.ID, n.Host, "node.restarting", "%s of %s starts anew: its disk was used in the time that the restored state has missed", n.Name, r.Name)
	t.save(r)
	t.touchAll(r.ID)
}
