package progress

import (
	"fmt"
	"net/http"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/cli/app"
)

// RolloutText says in a line how far nodes are with other software.
func RolloutText(p *api.Rollout) string {
	switch {
	case p == nil:
		return ""
	case len(p.Outdated) == 0:
		return app.OneLine(p.Message)
	}
	return app.OneLine(p.Message + "; outdated: " + SomeNodes(p.Outdated))
}

// RenewCommand returns the command that renews an outdated frontend, or "".
func RenewCommand(p *api.Rollout) string {
	if p == nil {
		return ""
	}
	return app.OneLine(p.Command)
}

// RollsOut is true while a rollout goes on by itself.
func RollsOut(r api.Reservation) bool {
	return r.Rollout != nil && (r.Rollout.State == api.RolloutBuilding || r.Rollout.State == api.RolloutRenewing)
}

// rolloutFailure returns the error of a change whose images cannot be built, or nil.
func rolloutFailure(r api.Reservation) error {
	if r.Rollout == nil || r.Rollout.State != api.RolloutFailed {
		return nil
	}
	return &api.Problem{Status: http.StatusConflict, Code: api.CodeConflict, Detail: r.Name + " does not get its software: " + r.Rollout.Message}
}

// ChangeText is a pending change in a line.
func ChangeText(a *app.App, p *api.PendingChange) string {
	if p == nil {
		return ""
	}
	var parts []string
	if len(p.Leaving) > 0 {
		parts = append(parts, "leaving: "+SomeNodes(p.Leaving))
	}
	if len(p.Joining) > 0 {
		parts = append(parts, "joining: "+SomeNodes(p.Joining))
	}
	if p.Deadline != nil {
		parts = append(parts, "until "+a.ClockTime(*p.Deadline)+" at the latest")
	}
	if p.Message != "" {
		parts = append(parts, a.InReaderZone(p.Message))
	}
	if len(parts) == 0 {
		return "under way"
	}
	return app.OneLine(strings.Join(parts, "; "))
}

// EarlyText says how early or late a reservation was ready; empty if it has not
// been, or was ready just in time.
func EarlyText(r api.Reservation) string {
	switch {
	case r.Early == nil:
		return ""
	case *r.Early < 0:
		return "ready " + wording.Elapsed(time.Duration(-*r.Early)*time.Second) + " after its start"
	case *r.Early == 0:
		return "ready at its start"
	}
	return "ready " + wording.Elapsed(time.Duration(*r.Early)*time.Second) + " before its start"
}

// WaitText is a place in the waitlist, to follow a word.
func WaitText(a *app.App, w *api.Wait) string {
	if w == nil {
		return ""
	}
	s := fmt.Sprintf(" at position %d, to start from %s to %s", w.Position, a.ClockTime(w.Earliest), a.ClockTime(w.Latest))
	if w.Message != "" {
		s += ": " + app.OneLine(a.InReaderZone(w.Message))
	}
	return s
}

// KeptText says until when parked volumes are kept, if that is known.
func KeptText(a *app.App, r api.Reservation) string {
	if r.ParkedUntil == nil {
		return ""
	}
	return ", volumes kept until " + a.ClockTime(*r.ParkedUntil)
}
