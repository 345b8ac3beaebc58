package fsm

import (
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
	v := t.View()
	entry, err := EncodeAs(cmd, now, v.Format())
	if err != nil {
		return err
	}
	return t.f.ApplyCommand(v.Index()+1, entry).Err
}
