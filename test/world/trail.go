package world

import (
	"context"
	"fmt"
	"slices"
	"time"

	"vcn/daemon/audit"
	"vcn/fsm"
	"vcn/fsm/model"
)

// auditCommand is the state's witness. It keeps what a restore needs of the audit trail.
func (l *log) auditCommand(a fsm.Applied) {
	if len(a.AccessChanges()) == 0 && a.Reservation == nil {
		return
	}
	if c, ok := audit.CommandOf(a, l.state.View()); ok && (len(a.AccessChanges()) > 0 || c.Bookings != nil) {
		l.audited = append(l.audited, c)
	}
}

// trail is one host's way to the audit trail, which every host has whole. It implements control.Trail.
type trail struct{ h *host }

// FetchLost fails if the other host does not answer.
func (t trail) FetchLost(_ context.Context, id string, _ model.LostLog) (survived bool, err error) {
	if other := t.h.w.host(id); other != t.h && (other.proc == nil || !t.h.talksWith(other)) {
		return false, fmt.Errorf("host %s does not answer", id)
	}
	return true, nil
}

// CommandsAfter returns the commands after a time that have changed access or bookings.
func (t trail) CommandsAfter(from time.Time) ([]model.AuditedCommand, error) {
	earlier := func(c model.AuditedCommand) bool { return !c.Entry.Time.After(from) }
	return slices.DeleteFunc(slices.Clone(t.h.w.log.audited), earlier), nil
}
