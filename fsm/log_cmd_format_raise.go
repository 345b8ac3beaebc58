package fsm

import "fmt"

// FormatRaise says that the log goes on in a newer format, because all hosts read it. The command
// is the first entry of that format.
type FormatRaise struct{}

var _ = register[FormatRaise](TypeFormatRaise)

func (FormatRaise) apply(t *tx) error {
	if t.state.Format >= t.format {
		return fmt.Errorf("log format %d is in use already: %w", t.state.Format, ErrState)
	}
	if t.has(overlayDisks) {
		t.touchHosts() // see VolumeWork.MayOverlay
	}
	// A state that is raised to a format before these rules has no removed projects and no people.
	before := ruleSet{t.state.Format}
	if !before.has(projectHistory) {
		t.rekeyEarlierRemovals()
	}
	if !before.has(personalDataErasure) {
		t.beginErasure()
	}
	if t.has(PersonalHomes) && !PersonalHomes.in(before.format) { // once: later a name says nothing
		t.giveEarlyHomesTheirPeople()
	}
	if t.has(CopyRetention) && !CopyRetention.in(before.format) {
		t.giveEarlySnapshotsRetention()
	}
	if t.has(projectUIDs) {
		t.beginProjectAccounts()
	}
	if t.has(FileAccess) {
		t.recordPastUse()
	}
	if t.has(CordonOwners) {
		t.splitSingleCordons()
	}
	t.applyUndeletePeriod()
	format := t.reworded("all hosts run a vcnd that reads log format %d: what is new with it can be used",
		"all hosts run a vcnd that reads log format %d: its new features are available")
	t.event("", "", "log.format", format, t.format)
	return nil
}

// KnowsHomeDisks reports whether all living hosts can follow homes that have a disk of their own.
func (v *View) KnowsHomeDisks() bool { return v.Uses(homeDisks) }

// Format returns the format in which a leader writes the log. All living hosts read it.
func (v *View) Format() byte { return max(v.st.Format, FormatUnsaid) }
