package world

import (
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/hostops"
)

// announcement is a maintenance as the world's operator knows it.
type announcement struct {
	api.Maintenance
	host *host
	era  uint64 // of the state that has accepted it; guests may be unknown after a restore
	// guests ran on the host at the last examination within the maintenance.
	guests []hostops.Domain
}

// isMember reports whether a host has joined the site, and was not forgotten.
func (h *host) isMember() bool {
	known, joined := h.w.log.view.Host(h.id)
	return joined && known.Status != model.HostForgotten && h.original == nil
}

// calledHealthy reports whether the doctor answers, and has no finding but those that most worlds always have.
func (w *World) calledHealthy() bool {
	found, answers := w.findings()
	return answers && !slices.ContainsFunc(found, w.isAlarm)
}

// checkMissingHost fails if the site is called healthy although gossip has lost a host.
func (w *World) checkMissingHost(h *host) {
	if h.gossip != model.HostAlive && h.isMember() && w.calledHealthy() {
		w.fail("the site is called healthy, and %s is missing", h.id)
	}
}

// checkMaintenances fails if the site is called healthy although a hypervisor runs a guest during its host's
// maintenance. The guest must be seen twice, because one that the state has just moved or ended needs time to stop.
func (w *World) checkMaintenances() {
	for _, a := range w.announced {
		if !w.isUnderWay(a) {
			continue
		}
		before := a.guests
		a.guests = slices.DeleteFunc(a.host.machine.Inventory().Domains, func(d hostops.Domain) bool { return d.State != hostops.DomainRunning })
		for _, d := range a.guests {
			stays := slices.ContainsFunc(before, func(was hostops.Domain) bool {
				return was.Reservation == d.Reservation && was.Node == d.Node && was.Generation == d.Generation
			})
			if stays && w.calledHealthy() {
				w.fail("the site is called healthy, and %s of %s runs on %s, whose maintenance has begun at %s", d.Node, d.Reservation, a.host.id, a.Start)
			}
		}
	}
}

// isUnderWay reports whether a maintenance has begun and is not over, by the true time and by the leader's clock.
func (w *World) isUnderWay(a *announcement) bool {
	if w.leader == nil || a.era != w.gaps.era || !a.host.isMember() {
		return false
	}
	known, _ := w.log.view.Host(a.host.id)
	if !slices.ContainsFunc(known.Maintenance, func(m model.Maintenance) bool { return m.ID == a.ID }) {
		return false // the operator has cancelled it, or has uncordoned the host
	}
	covers := func(t time.Time) bool { return !t.Before(a.Start) && t.Before(a.End) }
	return covers(time.Now()) && covers(w.leader.wall())
}
