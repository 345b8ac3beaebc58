package fsm

import (
	"fmt"
	"strings"

	"vcn/fsm/model"
)

// A host is lost when the leader calls it dead or left. Its nodes start on other hosts (NodesMove),
// unless too many hosts vanish together: then the fault is more likely in what they share, such as
// a switch, and all of them come back.

// LostTogether returns the lost hosts whose nodes wait for an operator, because more than a third of
// all hosts vanished within LostWithin. One host alone is never too many. A host that is expected
// to be away does not count.
func (r reader) LostTogether() []model.Host {
	alive := 0
	var lost, out []model.Host
	for h := range scan[model.Host](r, tabHosts, "id", "") {
		switch {
		case h.Shared:
		case h.Status == model.HostAlive:
			alive++
		case !h.ExpectedAway():
			lost = append(lost, *h)
		}
	}
	for _, h := range lost {
		n := 0
		for _, o := range lost {
			if h.StatusSince.Sub(o.StatusSince).Abs() <= model.LostWithin {
				n++
			}
		}
		if n > 1 && 3*n > n+alive {
			out = append(out, h)
		}
	}
	return out
}

// ManyLost tells an operator that hosts were lost together, and what to do.
func ManyLost(hosts []model.Host) string {
	names := make([]string, len(hosts))
	for i, h := range hosts {
		names[i] = h.Name
	}
	return fmt.Sprintf("%d hosts vanished together (%s): their nodes are not started on other hosts, because more than a third of all hosts went. "+
		"Look for what they share: power, a switch. They go on when they are back. If a host stays away, vcnctl host cordon HOST lets its nodes start elsewhere",
		len(hosts), strings.ReplaceAll(fewOf(names), "; ", ", "))
}

// clearFailoverReasons forgets why nodes did not leave hosts that are back.
func (e *edit) clearFailoverReasons() {
	for i := range e.r.Nodes {
		if n := &e.r.Nodes[i]; n.Stays != "" && e.t.alive(n.Host) {
			e.change(n).SetStays("")
		}
	}
}

// cutsOff says which host has yet to serve a disk to the host that its node has now, and to no other.
// It is empty if that is done, or if the disk is new.
func (t *tx) cutsOff(v *model.Volume) string {
	if !v.Made || !t.has(fencingMessages) {
		return ""
	}
	if o, ok := t.diskReport(&v.Disk); ok && o.Generation == v.Generation {
		return ""
	}
	h, err := t.host(v.Location().Server())
	if err != nil {
		return err.Error()
	}
	why := "host " + h.Name + " has yet to cut off whoever had it"
	if h.Status != model.HostAlive {
		why += ", and is " + h.Status
	}
	return why
}
