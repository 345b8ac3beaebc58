package reservation

import (
	"fmt"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/cli/app"
	"vcn/cli/progress"
)

// usableLine says when it was usable, or is expected to be.
func usableLine(a *app.App, r api.Reservation) string {
	switch {
	case r.ReadyAt != nil:
		if early := progress.EarlyText(r); early != "" {
			return a.ClockTime(*r.ReadyAt) + " (" + early + ")"
		}
		return a.ClockTime(*r.ReadyAt)
	case r.Expected != nil && !app.IsOver(r.State):
		return "expected at " + a.ClockTime(*r.Expected)
	}
	return ""
}

// planUsable says when a plan's cluster would be usable, where that is later
// than its start.
func planUsable(a *app.App, p api.Plan) string {
	if !p.Expected.After(p.Start) {
		return ""
	}
	return fmt.Sprintf("expected at %s, in about %s", a.ClockTime(p.Expected), wording.Elapsed(p.Expected.Sub(a.Now()).Round(time.Second)))
}

// movedText says what makes room for a plan.
func movedText(n int) string {
	switch n {
	case 0:
		return ""
	case 1:
		return "one booking that has not begun moves to other hosts, to make room, and loses nothing"
	}
	return fmt.Sprintf("%d bookings that have not begun move to other hosts, to make room, and lose nothing", n)
}

// heldText says what the hosts that are shown are worth.
func heldText(a *app.App, r api.Reservation) string {
	switch {
	case r.Held:
		return "held"
	case r.State == api.StateBooked:
		return "promised by class and shape; those shown may change until provisioning begins"
	}
	return ""
}

// waitLine is the same with how often others went before.
func waitLine(a *app.App, r api.Reservation) string {
	if r.Wait == nil {
		return ""
	}
	s := strings.TrimPrefix(progress.WaitText(a, r.Wait), " at ")
	if r.Wait.Passed > 0 {
		s += fmt.Sprintf(" (passed by %d behind it)", r.Wait.Passed)
	}
	return s
}

// atEndText says what happens at the end, if it is not all deleted at once.
func atEndText(a *app.App, r api.Reservation) string {
	if !r.ParksUntil.IsZero() {
		return "park until " + a.ClockTime(r.ParksUntil) + ", because its files were out of reach for some time"
	}
	e := r.Spec.AtEnd
	if e == nil || e.Action != api.EndPark && (e.Grace == "" || e.Grace == "0s") {
		return ""
	}
	s := "release"
	if e.Action == api.EndPark {
		s = "park"
		if e.ParkFor != "" {
			s += " for " + e.ParkFor
		}
	}
	if e.Grace != "" && e.Grace != "0s" {
		s += ", after a grace of " + e.Grace
	}
	return s
}

func parkedUntil(a *app.App, r api.Reservation) string {
	if r.ParkedUntil == nil {
		return ""
	}
	return a.ClockTime(*r.ParkedUntil)
}

func formerEnd(a *app.App, r api.Reservation) string {
	if r.FormerEnd.IsZero() {
		return ""
	}
	return a.ClockTime(r.FormerEnd)
}

// noteOf is what a list has no column for.
func noteOf(a *app.App, r api.Reservation) string {
	var parts []string
	switch {
	case r.Wait != nil:
		parts = append(parts, fmt.Sprintf("waitlist position %d", r.Wait.Position))
	case r.ParkedUntil != nil:
		parts = append(parts, "kept until "+a.ClockTime(*r.ParkedUntil))
	case r.State == api.StateProvisioning && r.Expected != nil:
		parts = append(parts, "usable at about "+a.ClockTime(*r.Expected))
	}
	if early := progress.EarlyText(r); early != "" && (r.State == api.StateReady || r.State == api.StateActive) {
		parts = append(parts, early)
	}
	if r.Run != nil {
		parts = append(parts, "run "+string(r.Run.State))
	}
	if r.Change != nil {
		parts = append(parts, "changing: "+progress.ChangeText(a, r.Change))
	}
	if r.Rollout != nil && len(r.Rollout.Outdated) > 0 {
		parts = append(parts, "with outdated software: "+progress.SomeNodes(r.Rollout.Outdated))
	}
	if behind := progress.NodesWith(r, api.Node.Behind); behind != "" {
		parts = append(parts, "without the latest change: "+behind)
	}
	if closed := progress.NodesWith(r, func(n api.Node) bool { return n.TakesNoJobs != "" }); closed != "" {
		parts = append(parts, "taking no jobs: "+closed)
	}
	if full := progress.NodesWith(r, func(n api.Node) bool { return n.DiskWarning != "" }); full != "" {
		parts = append(parts, "little room on the disks of "+full)
	}
	if r.Series != "" {
		parts = append(parts, "series "+r.Series)
	}
	return strings.Join(parts, "; ")
}

// queuePairs says which workers follow the queue, why jobs wait or will be ended early, and since when the cluster is idle.
func queuePairs(a *app.App, r api.Reservation) (pairs []string) {
	for _, g := range r.Spec.Workers {
		if g.UpTo > 0 && r.Opens == "" {
			pairs = append(pairs, "Autoscaling", fmt.Sprintf("%s, from %d to %d workers", g.Name, g.Count, g.UpTo))
		}
	}
	if r.Files != nil {
		pairs = append(pairs, "Access to files", strings.TrimPrefix(r.Files.Directory+", free of charge", ", "))
	} else if r.Spec.HasNoWorkers() {
		pairs = append(pairs, "Workers", "none")
	}
	if r.FairShare != nil {
		pairs = append(pairs, "Fair share", a.Reader().Format(r.FairShare.Text()))
	}
	for _, line := range wording.WaitingLines(r, a.ClockTime) {
		pairs = append(pairs, "Waiting", a.InReaderZone(line))
	}
	for _, c := range r.Cutoffs {
		pairs = append(pairs, "Warning", wording.Cutoff(c, a.ClockTime))
	}
	switch {
	case r.Idle == nil:
	case r.Idle.ParkAt.IsZero():
		pairs = append(pairs, "Idle", "since "+a.ClockTime(r.Idle.Since))
	default:
		pairs = append(pairs, "Idle", fmt.Sprintf("since %s; it is parked at %s. To prevent that: vcnctl keep %s", a.ClockTime(r.Idle.Since), a.ClockTime(r.Idle.ParkAt), r.Name))
	}
	return pairs
}
