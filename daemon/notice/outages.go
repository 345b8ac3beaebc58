package notice

import (
	"math"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm"
	"vcn/fsm/model"
)

const (
	// outageGrace is the time from the loss of a host to its reminder. It lets the log entry reach the leader's state
	// before the period with the reminder is searched.
	outageGrace = 10 * time.Second
	// shutdownNoticeLasts is how long the notice that a host shuts down also covers that host's absence.
	shutdownNoticeLasts = 15 * time.Minute

	kindNodeLost = "node." + model.NodeLost
)

// furtherOutages returns a reminder for each running cluster that was degraded already when one of its hosts went down.
// The state has an event only when a cluster becomes degraded.
func (p period) furtherOutages(v *fsm.View) (out []model.Event) {
	if v.Shutdown() != nil {
		return nil
	}
	for _, h := range v.Hosts() {
		at := h.StatusSince.Add(outageGrace)
		if down := h.Status == model.HostDead || h.Status == model.HostLeft; !down || !p.has(at) || h.PlannedAbsence() != "" {
			continue
		}
		for r := range v.EachReservation() {
			i := slices.IndexFunc(r.Conditions, func(c api.Condition) bool { return c.Type == model.CondDegraded && c.Since.Before(h.StatusSince) })
			if i >= 0 && r.Running() && outageIsNews(v, r, &h) {
				subject := model.Event{Time: at, Reservation: r.ID, Host: h.ID}
				out = append(out, subject.With(event.OutageReminder{Cluster: r.Name, Host: h.Name, Status: api.Stored(r.Conditions[i].Message)}))
			}
		}
	}
	return out
}

// outageIsNews reports whether a cluster had nodes or disks on a host that is down, and has had no notice of its shutdown.
func outageIsNews(v *fsm.View, r *model.Reservation, h *model.Host) bool {
	lostNodes := false // the events know that, even if the nodes run elsewhere by now
	for _, e := range v.Events(0, math.MaxInt, r.ID) {
		switch {
		case e.Host != h.ID:
		case e.Kind == event.HostOfClusterShuttingDown{}.Kind() && h.StatusSince.Sub(e.Time) < shutdownNoticeLasts:
			return false
		case e.Kind == kindNodeLost && !e.Time.Before(h.StatusSince):
			lostNodes = true
		}
	}
	hasNodeDisk := func(n model.Node) bool { return n.Location().On(h.ID) }
	hasVolume := func(d model.DataVolume) bool {
		return (d.Of == r.ID || d.Reservation == r.ID) && d.Present() && d.Location().On(h.ID)
	}
	return lostNodes || slices.ContainsFunc(r.Nodes, hasNodeDisk) || slices.ContainsFunc(v.DataRecords(), hasVolume)
}
