package plan

import (
	"fmt"
	"slices"
	"sort"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/placement"
)

// resizeFrontend books other cores and memory for the next start of a frontend that runs; see fsm/node_resize.go.
func (w *changePlan) resizeFrontend() error {
	had, wants := w.r.Spec.Frontend, w.cmd.Spec.Frontend
	if had.Disk != wants.Disk {
		return w.conflict("its frontend runs, and keeps the size of its disk", wording.Do("leave that size out"))
	}
	if had.Size() == wants.Size() {
		return nil
	}
	front := &w.cmd.Nodes[0]
	front.PlanSize(resized(*front, wants).Size())
	if why := w.whyNoGrowth(); why != "" {
		return w.conflict("its frontend cannot grow now, because "+why, wording.Do("ask again when that is over"))
	}
	note := api.JoinTexts("; ", w.resizeNote(), w.cmd.Spec.FrontendWarning())
	how := api.HowInPlace
	if w.cmd.Reinstall {
		how = api.HowReplace
	}
	w.noteTexts("frontend", wording.ExactShape(had), wording.ExactShape(wants), how, note)
	return nil
}

// resizeNote says when the frontend gets its size.
func (w *changePlan) resizeNote() api.Text {
	switch front := &w.cmd.Nodes[0]; {
	case !front.AwaitsResize():
		return api.Words("it keeps the size with which it runs")
	case w.cmd.Reinstall:
		return api.Words("it gets this size with its new disk")
	case front.State == model.NodeStopped:
		return api.Words("it is off, and starts with this size")
	}
	return api.Textf("it gets this size at its next restart, and the larger size is booked and charged until then; to have it now: %s",
		api.Verbatim("%s", wording.RestartFrontend(w.cmd.Name)))
}

// frontendGrowth returns what the frontend needs of its host beyond what it has booked.
func (w *changePlan) frontendGrowth() calendar.Amounts {
	if !w.r.Running() {
		return calendar.Amounts{}
	}
	return w.cmd.Nodes[0].BookedSize().Needs().Minus(w.r.Nodes[0].BookedSize().Needs()).Max(calendar.Amounts{})
}

// whyNoGrowth says why the frontend's host can book nothing more for it, however much is free. It is empty if it can.
func (w *changePlan) whyNoGrowth() string {
	front := &w.r.Nodes[0]
	switch h, _ := w.v.Host(front.Host); {
	case w.frontendGrowth().IsZero():
	case front.Destination() != "":
		return "it moves to another host"
	case w.r.Borrows():
		return "it runs in the room of some of its workers"
	case h.Status != model.HostAlive:
		return "its host " + h.Name + " is " + h.Status
	case h.IsCordoned():
		return "its host " + h.Name + " is cordoned"
	}
	return ""
}

// refusedGrowth explains a refusal by the room that the frontend lacks on its host, if it lacks any.
func (w *changePlan) refusedGrowth(no *Refusal) error {
	front, inv := &w.cmd.Nodes[0], w.search.inv
	more, until := w.frontendGrowth(), w.times.until()
	if no.Limit != "" || hasFree(inv, front.Host, more, w.now, until) {
		return w.nearest(no)
	}
	if why := tooLarge(w.v, []placement.NodeRequest{nodeRequest(front.Restarted())}); why != nil {
		return outsized(no, why)
	}
	_, blocks := inv.Extend([]calendar.Booking{{Host: front.Host, From: w.now.Add(-time.Second), Until: w.now, Amounts: more}}, until)
	p := *no
	p.Kind, p.Causes = api.CauseHeld, w.blockers(reach{blocks: blocks})
	p.Detail = fmt.Sprintf("the frontend of %s cannot get %s: its host %s has no room for that", w.r.Name, wording.Guest(w.cmd.Spec.Frontend), hostName(w.v, front.Host))
	p.Remedies = advice{wording.Do("ask for less")}

	withoutExtras := inv.Clone()
	withoutExtras.Remove(extraBookingsOn(w.v, front.Host)...)
	caveat := ""
	if hasFree(withoutExtras, front.Host, more, w.now, until) {
		p.Causes = []api.Cause{{Kind: api.CauseHeld, Text: "extra workers, which follow the queues of clusters, hold that room"}}
		caveat = ", unless extra workers are prolonged for waiting jobs"
	}
	if from, ok := w.firstFree(inv, front.Host, more); ok {
		p.Remedies = append(p.Remedies, wording.Do("ask again at "+w.clock(from)+": from then on it fits"+caveat))
	}
	if host := w.gatewayWithRoom(inv, front.Restarted()); host != "" {
		p.Remedies = append(p.Remedies, wording.Do("host "+host+" has room: park the cluster, change it and resume it, which ends its running jobs"))
	}
	return &p
}

// hasFree reports whether a host has some amounts free during all of [from, until).
func hasFree(inv *placement.Inventory, host string, want calendar.Amounts, from, until time.Time) bool {
	free, _ := inv.Free(host, from, until)
	return calendar.Fits(want, free)
}

// firstFree returns the first whole minute of the slot from which a host has some amounts free for the rest of it.
func (w *changePlan) firstFree(inv *placement.Inventory, host string, want calendar.Amounts) (time.Time, bool) {
	minute := func(i int) time.Time { return w.now.Truncate(time.Minute).Add(time.Duration(i+1) * time.Minute) }
	minutes := int(w.times.end.Sub(minute(0)) / time.Minute)
	first := sort.Search(minutes, func(i int) bool { return hasFree(inv, host, want, minute(i), w.times.until()) })
	return minute(first), first < minutes
}

// gatewayWithRoom returns the name of another host that could carry a frontend for the rest of the slot, or "".
func (w *changePlan) gatewayWithRoom(inv *placement.Inventory, front *model.Node) string {
	s := roomSearch{v: w.v, r: &w.r, now: w.now, inv: inv}
	if d, ok := s.elsewhere(front, nil); ok {
		return hostName(w.v, d.host)
	}
	return ""
}

// extraBookingsOn returns what the extra workers of all clusters hold of a host.
func extraBookingsOn(v *fsm.View, host string) (out []calendar.Booking) {
	for _, id := range v.OwnersOn(host) {
		if r, ok := v.Reservation(id); ok {
			out = append(out, fsm.ExtraBookings(&r)...)
		}
	}
	return slices.DeleteFunc(out, func(b calendar.Booking) bool { return b.Host != host })
}
