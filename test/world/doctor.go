package world

import (
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/daemon/doctor"
	"vcn/fsm/model"
)

const (
	// examineEvery is how often the world looks for reservations that do not go on. A host that has been out
	// of order for so long must be a finding.
	examineEvery = 5 * time.Minute
	// stillMax is how long a reservation may stand still without a finding, whatever the cause is.
	stillMax = doctor.StillMax + examineEvery
)

// standstill is a reservation that is behind, and has not changed since a time.
type standstill struct {
	modified uint64
	since    time.Time
}

// findings asks the doctor at the leader, or at a host that runs. ok is false if none does.
func (w *World) findings() (found []api.Finding, ok bool) {
	at := w.leader
	if i := slices.IndexFunc(w.hosts, func(h *host) bool { return h.proc != nil }); at == nil && i < 0 {
		return nil, false
	} else if at == nil {
		at = w.hosts[i]
	}
	v := w.log.view
	s := doctor.Sight{View: v, Now: at.wall(), Version: "test", Leads: at == w.leader, ClockFault: at.proc.control.Health(), Members: map[string]doctor.Member{}}
	if s.Leads {
		s.Leader = at.id
	}
	for _, h := range w.hosts {
		m := doctor.Member{Away: h.gossip != model.HostAlive, Votes: true, ClockAhead: h.skew - at.skew}
		// Real hosts repeat their last report every minute. These do not, so that the world stays fast.
		repeats := h.proc != nil && h.tells(at) && h.proc.retry == 0 && h.proc.latest.Host != "" && h.proc.latest.Applied >= v.AssignmentVersion(h.id)
		if known, ok := v.Host(h.id); ok && s.Leads && !repeats {
			m.Silent = at.proc.control.Silence(&known)
		}
		if h.full {
			m.Vitals.Unwritable = "no space left on device"
		}
		if h.proc != nil {
			m.Vitals.Copies = h.proc.refused
		}
		s.Members[h.id] = m
	}
	if w.tamper.bookish {
		clear(s.Members)
	}
	return slices.DeleteFunc(doctor.Examine(s).Findings, func(f api.Finding) bool { return f.Kind == w.tamper.overlooks }), true
}

// examine fails if the doctor finds nothing, although a host is missing, a maintenance has guests, or a fault keeps a
// reservation from going on.
func (w *World) examine() {
	for _, h := range w.hosts {
		w.checkMissingHost(h)
	}
	w.checkMaintenances()
	v, now := w.log.view, time.Now()
	for r := range v.EachReservation() {
		why := w.behind(r)
		if why == "" {
			delete(w.still, r.ID)
			continue
		}
		s, known := w.still[r.ID]
		if !known || s.modified != r.Modified {
			w.still[r.ID] = standstill{r.Modified, now}
			continue
		}
		// A build may take an hour, and the doctor knows no better.
		builds := slices.ContainsFunc(r.Nodes, func(n model.Node) bool { return n.State == model.NodeWaiting })
		if (now.Sub(s.since) < stillMax || builds) && !slices.ContainsFunc(w.hosts, (*host).longOutOfOrder) {
			continue
		}
		if found, ok := w.findings(); ok && len(found) == 0 {
			w.fail("the doctor finds nothing, and for %s %s is %s: %s", now.Sub(s.since), r.Name, r.State, why)
		}
		return
	}
}

// longOutOfOrder reports whether a member has been off, cut off, unheard or full since the last examination.
func (h *host) longOutOfOrder() bool {
	w := h.w
	known, member := w.log.view.Host(h.id)
	if !member || known.Status == model.HostForgotten || time.Since(w.stirred) < examineEvery || h.wall().Sub(known.StatusSince) < examineEvery {
		return false
	}
	return h.proc == nil || h.mute || h.deaf || h.full || w.leader != nil && h.unheardBy == w.leader
}

// outlastsFaults reports whether a finding is the true result of forgotten hosts. No world's operator replaces them,
// and not each owner restores or deletes a lost volume.
func (w *World) outlastsFaults(f api.Finding) bool {
	left := 0
	for _, h := range w.hosts {
		if known, member := w.log.view.Host(h.id); member && known.Status != model.HostForgotten {
			left++
		}
	}
	return f.Kind == api.FindingPeer && left < 3 || f.Kind == api.FindingLost && left < len(w.hosts)
}

// isAlarm reports whether a finding is unexpected in a world without faults. An image that failed stays a finding for
// a day, and most owners make no backups.
func (w *World) isAlarm(f api.Finding) bool {
	return f.Kind != api.FindingImage && f.Kind != api.FindingSole && !w.outlastsFaults(f)
}

// alarmed returns the first unexpected finding of the doctor as an error.
func (w *World) alarmed() error {
	found, _ := w.findings()
	if i := slices.IndexFunc(found, w.isAlarm); i >= 0 {
		return fmt.Errorf("the doctor finds %+v", found[i])
	}
	return nil
}
