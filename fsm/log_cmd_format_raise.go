package fsm

import (
	"fmt"

	"vcn/api/event"
)

// FormatRaise says that the log goes on in a newer format, because all hosts read it. The command
// is the first entry of that format, and migrates the rows.
type FormatRaise struct{}

var _ = register[FormatRaise](TypeFormatRaise)

func (FormatRaise) apply(t *tx) error {
	if t.state.Format >= t.format {
		return fmt.Errorf("log format %d is in use already: %w", t.state.Format, ErrState)
	}
	if t.has(overlayDisks) {
		t.touchHosts() // a newer format has more in its assignments
	}
	if t.inRecovery() && !t.state.Recovery.Merged {
		t.migrateAtMerge(t.rowFormat())
	} else {
		t.migrate(t.rowFormat())
	}
	t.emit("", "", event.FormatRaised{Format: int(t.format)})
	return nil
}

// Format returns the format of the log. All living hosts read it.
func (v *View) Format() byte { return v.st.logFormat() }

func (s *stateRow) logFormat() byte { return max(s.Format, FormatFirstRelease) }

// NeedsJointRestart reports whether the log has a format that this program does not write. The site then takes no
// command until all living hosts run this program, and the leader has raised the format.
func (v *View) NeedsJointRestart() bool { return v.Format() < FormatPrevious }

// Excludes reports whether a host is too old for the site. reads is the newest log format that its program reads, or 0
// if that is unknown.
func (v *View) Excludes(reads byte) bool {
	return reads != 0 && reads < max(v.Format(), FormatPrevious)
}
