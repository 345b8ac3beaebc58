package fsm

import (
	"context"
	"log/slog"
	"time"

	"vcn/fsm/model"
)

// DryRun is a private copy of the state, on which a dry run applies its commands. The copy shares all
// rows with the original, so it costs only what the commands write. One goroutine uses it.
type DryRun struct{ f *FSM }

// DryRun returns a copy of this state.
func (v *View) DryRun() DryRun {
	return DryRun{&FSM{log: slog.New(slog.DiscardHandler), eventsMax: model.EventsMax, db: v.db, index: v.Index(),
		waiters: waiters{}, changes: &changeLog{base: v.Index()}}}
}

// View returns the copy as it is now.
func (t DryRun) View() *View { return t.f.View() }

// Apply does to the copy what the log would do with a command. Its errors are those of EncodeAs, and
// the command's refusals.
func (t DryRun) Apply(cmd Command, now time.Time) error {
	entry, err := EncodeAs(cmd, now, t.View().Format())
	if err != nil {
		return err
	}
	return t.ApplyEntry(entry).Err
}

// ApplyEntry applies an encoded command to the copy.
func (t DryRun) ApplyEntry(entry []byte) Result { return t.f.ApplyCommand(t.f.Index()+1, entry) }

// WatchIndex is [FSM.WatchIndex] on the copy.
func (t DryRun) WatchIndex(ctx context.Context, after uint64) uint64 {
	return t.f.WatchIndex(ctx, after)
}

// WatchHost is [FSM.WatchHost] on the copy.
func (t DryRun) WatchHost(ctx context.Context, host string, after uint64) *View {
	return t.f.WatchHost(ctx, host, after)
}

// WatchReservation is [FSM.WatchReservation] on the copy.
func (t DryRun) WatchReservation(ctx context.Context, id string, after uint64) *View {
	return t.f.WatchReservation(ctx, id, after)
}
