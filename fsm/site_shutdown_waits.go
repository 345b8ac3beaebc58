package fsm

import (
	"fmt"
	"iter"

	"vcn/api"
	"vcn/fsm/model"
)

// ShutdownWaits yields a text for each thing that keeps a shutdown of the site in its stage.
func (r reader) ShutdownWaits(s *model.Shutdown) iter.Seq[string] {
	return func(yield func(string) bool) {
		switch {
		case s.Stage == api.ShutdownStarting:
			r.yieldMissingHosts(s, yield)
		case s.Stage == api.ShutdownStopping && r.yieldBusyTransfers(yield):
			r.yieldRunningNodes(yield)
		}
	}
}

func (r reader) holdsUp(s *model.Shutdown) bool {
	for range r.ShutdownWaits(s) {
		return true
	}
	return false
}

// hasSeen reports whether a host has reported since it got an index.
func (r reader) hasSeen(host string, index uint64) bool {
	report, ok := first(r, tabReports, "id", key(host))
	return ok && report.Applied >= index
}

func (r reader) yieldMissingHosts(s *model.Shutdown, yield func(string) bool) {
	for h := range scan(r, tabHosts, "name", "") {
		lostBefore := h.Status != model.HostAlive && h.StatusSince.Before(s.Start)
		back := h.Status == model.HostAlive && r.hasSeen(h.ID, s.Index)
		if back || lostBefore || h.KnownOff() {
			continue
		}
		if !yield("host " + h.Name + " is not back") {
			return
		}
	}
}

// yieldBusyTransfers names the backups that are being saved. All other transfers wait. It returns false if yield does.
func (r reader) yieldBusyTransfers(yield func(string) bool) bool {
	for x := range scan(r, tabTransfers, "id", "") {
		saves := x.Kind == model.TransferBackup && x.Active() && !x.Copied.IsZero()
		h, err := r.host(x.To)
		if !saves || err != nil || h.Status != model.HostAlive {
			continue
		}
		if !yield(fmt.Sprintf("host %s saves a backup of %s/%s", h.Name, x.Project, x.Try.Save.Volume)) {
			return false
		}
	}
	return true
}

func (r reader) yieldRunningNodes(yield func(string) bool) {
	for res := range scan(r, tabReservations, "name", "") {
		if !res.MayHaveGuests() {
			continue
		}
		for i := range res.Nodes {
			n := &res.Nodes[i]
			if why := r.whyNotOff(res, n); why != "" && !yield(fmt.Sprintf("%s of %s/%s %s", n.Name, res.Project, res.Name, why)) {
				return
			}
		}
	}
}

// whyNotOff says why a node of a halted cluster may still run. It is empty if the node is off.
func (r reader) whyNotOff(res *model.Reservation, n *model.Node) string {
	h, err := r.host(n.Host)
	if err != nil || h.KnownOff() || r.hasHalted(res, n) {
		return ""
	}
	o, reported := r.object(n.Host, model.KindNode, nodeID(res.ID, n.Name))
	switch {
	case h.Status != model.HostAlive:
		return fmt.Sprintf("may still run on host %s, which is %s; cordon that host if it is off", h.Name, h.Status)
	case res.HaltIndex(n) == 0:
		return "waits for its workers"
	case n.Migration != nil:
		return "completes its migration first"
	case !r.hasSeen(h.ID, res.HaltIndex(n)):
		return "waits for an answer of host " + h.Name
	case reported && o.State == model.ObjFailed:
		return "does not stop on host " + h.Name + ": " + o.Message
	}
	return "is powering off on host " + h.Name
}
