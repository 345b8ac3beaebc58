package fsm

import (
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
	"vcn/internal/hostlist"
)

// tellRestarts tells owners and users what has changed about the restarts that a host's reboot has announced. was is nil
// for a new plan.
func (t *tx) tellRestarts(h *model.Host, was, now *model.Reboot) {
	for _, id := range model.ReservationsOf(slices.Concat(was.PendingRestarts(), now.PendingRestarts())) {
		r, err := t.reservation(id)
		if err != nil || !r.Running() {
			continue
		}
		t.touchScheduler(r)
		before, after := nodesOnHost(r, h, was.PendingRestarts()), nodesOnHost(r, h, now.PendingRestarts())
		switch {
		case len(after) == 0:
			if len(before) > 0 && was.BootID == "" {
				t.announceReboot(clone(r), h, event.RebootRestartsWithdrawn{Cluster: r.Name, Nodes: clip(hostlist.Fold(before))},
					"the restart of "+nodeList(before)+" is called off")
			}
		case now.State != api.RebootWaiting:
		case !slices.Equal(before, after), now.Turn.Start.After(t.now) && !now.Turn.Start.Equal(was.Turn.Start):
			t.announceReboot(clone(r), h, restartsAnnounced(r, after, now), t.restartText(after, now))
		}
	}
}

// nodesOnHost returns the names of those of some nodes that a cluster still has on a host.
func nodesOnHost(r *model.Reservation, h *model.Host, nodes []model.NodeName) (names []string) {
	for i := range r.Nodes {
		if n := &r.Nodes[i]; n.Host == h.ID && slices.Contains(nodes, r.NameOf(n)) {
			names = append(names, n.Name)
		}
	}
	return names
}

// restartsAnnounced returns the event that announces the restart of some nodes for a reboot.
func restartsAnnounced(r *model.Reservation, nodes []string, reboot *model.Reboot) event.RebootRestartsAnnounced {
	takes := reboot.Turn.End.Sub(reboot.Turn.Start)
	e := event.RebootRestartsAnnounced{Cluster: r.Name, Nodes: clip(hostlist.Fold(nodes)), Start: reboot.Turn.Start.UTC().Truncate(time.Second),
		Takes: takes.Round(time.Minute), Frontend: nodes[0] == api.FrontendName}
	if !e.Frontend || len(nodes) > 1 {
		e.JobsEnd = reboot.Deadline.Add(-takes)
	}
	return e
}

// restartText returns the same announcement as a notice for the cluster's users.
func (t *tx) restartText(nodes []string, reboot *model.Reboot) string {
	turn := reboot.Turn
	text := fmt.Sprintf("at %s or later, these nodes are powered off for the reboot of their host, unless they can migrate then: %s. The reboot takes about %s",
		turn.Start.UTC().Truncate(time.Second).Format(time.RFC3339), nodeList(nodes), api.FormatDuration(turn.End.Sub(turn.Start).Round(time.Minute)))
	hasFrontend := nodes[0] == api.FrontendName
	if !hasFrontend || len(nodes) > 1 {
		text += ". A worker stops only when no job runs on it, so see that jobs there end by " + reboot.Deadline.Add(turn.Start.Sub(turn.End)).Format(time.RFC3339)
	}
	if hasFrontend {
		text += ". All that runs on the frontend ends, with interactive jobs; batch jobs wait for it"
	}
	return text
}

// hostDowntimes returns the times at which workers of a cluster will be off with their hosts.
func (r reader) hostDowntimes(res *model.Reservation) (out []model.Downtime) {
	add := func(n *model.Node, d model.Downtime) {
		i := slices.IndexFunc(out, func(o model.Downtime) bool {
			return o.Start.Equal(d.Start) && o.End.Equal(d.End) && o.Reason == d.Reason
		})
		if i < 0 {
			i, out = len(out), append(out, d)
		}
		out[i].Nodes = append(out[i].Nodes, n.Name)
	}
	for i := 1; i < len(res.Nodes); i++ {
		n := &res.Nodes[i]
		h, err := r.host(n.Host)
		if err != nil {
			continue
		}
		if slices.Contains(h.Reboot.PendingRestarts(), res.NameOf(n)) {
			add(n, model.Downtime{Start: h.Reboot.Turn.Start, End: h.Reboot.Turn.End, Reason: "its host reboots"})
		}
		for _, m := range h.Maintenance {
			if !m.Reboot && n.IsTiedToHost() && m.Meets(res) {
				add(n, model.Downtime{Start: m.Start, End: m.End, Reason: "its host is under maintenance: " + m.Reason})
			}
		}
	}
	return out
}

// offAsPlanned says for which reboot or maintenance a host is off. It is empty for a host that is alive, or lost.
func (t *tx) offAsPlanned(h *model.Host) string {
	if why := h.PlannedAbsence(); why != "" && t.has(plannedAbsences) {
		return why
	}
	return ""
}

// statusText says whether a host is alive.
func (t *tx) statusText(h *model.Host) string {
	if why := t.offAsPlanned(h); why != "" {
		return "host " + h.Name + " is off for " + why
	}
	return "host " + h.Name + " is " + h.Status
}

// misses reports whether a reservation is the worse for a store that is away. One that does not run is not, if the store is
// off as planned and back before the reservation needs it.
func (t *tx) misses(r *model.Reservation, store *model.Host) bool {
	needsItSoon := r.State != api.StateParked && !(r.State == api.StateBooked && store.BackInTimeFor(r))
	return needsItSoon || t.offAsPlanned(store) == ""
}
