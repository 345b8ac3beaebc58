package fsm

import (
	"errors"
	"fmt"
	"slices"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// A restored state is older than what its hosts were told. So it commands nothing until it has caught up:
//
//	GroupFounded    hosts hold: they keep their last assignments, and send them to the leader
//	RecoveryNote    says who has answered, and what differs
//	RecoveryAllow   an operator agrees; needless if all have answered and nothing differs
//	RecoveryMerge   replaces rows by those that package daemon/recovery has worked out
//	RecoveryEnd     hosts get assignments again
//
// Afterwards the state is like any other. docs/design/recovery.md has the reasons.

// ErrRecovery refuses a command while the state is in recovery.
var ErrRecovery = errors.New("the control state was restored, and is not merged with what the hosts know yet")

// allowedInRecovery lists the commands that let hosts and operators in, or take access away. None starts or removes
// anything on a host.
var allowedInRecovery = []Type{
	TypeGroupFounded, TypeRecoveryNote, TypeRecoveryAllow, TypeRecoveryMerge, TypeRecoveryEnd,
	TypeHostRegister, TypeHostStatusSet, TypeHostReport, TypeHostCopyRefused, TypeHostPinSet, TypeFormed, TypeRollsRegister,
	TypeTokenCreate, TypeTokenRevoke, TypeSessionBegin, TypeSessionEnd, TypeMemberSet, TypeProjectSet,
	TypeSnapshotKeySet, TypeRotationStep, TypeAccessRevoke, TypePersonRemove,
}

func (t *tx) allowsInRecovery(cmd Command) bool {
	if typeOf(cmd) == TypeFormatRaise {
		return t.has(restoreMigrations)
	}
	return slices.Contains(allowedInRecovery, typeOf(cmd))
}

// recoveryState is the part of stateRow that exists only in recovery. It is replaced, and never changed.
type recoveryState struct {
	Note    RecoveryNote
	Allowed *RecoveryAllow `json:",omitempty"`
	Upload  []byte         `json:",omitempty"` // the parts of a RecoveryMerge so far
	Merged  bool           `json:",omitempty"`
	// MigrateFrom is the log format of the restored rows, from which the merge migrates them.
	MigrateFrom byte `json:",omitzero"`
	// Early stands in for MigrateFrom in log format 9. It says that the rows are of an earlier format.
	Early bool `json:",omitempty"`
}

// InRecovery reports whether the state was restored, and hosts hold.
func (v *View) InRecovery() bool { return v.st.Recovery != nil }

func (t *tx) inRecovery() bool { return t.state.Recovery != nil }

// RestoredIndex returns the last index of the state that was last restored.
func (v *View) RestoredIndex() uint64 { return v.st.Restored }

// Recovery describes the recovery, if the state is in one.
func (v *View) Recovery() (api.Recovery, bool) {
	r := v.st.Recovery
	if r == nil {
		return api.Recovery{}, false
	}
	out := api.Recovery{From: v.st.Gap.From, Since: v.st.Gap.To, Awaited: r.Note.Awaited, Absent: r.Note.Absent,
		Differences: r.Note.Differences, MoreDifferences: r.Note.More, Problem: r.Note.Problem}
	if r.Allowed != nil {
		out.AllowedBy = r.Allowed.By
	}
	return out, true
}

// RecoveryProgress returns the leader's last note, the operator's consent or nil, and whether the merge is done. The state
// must be in recovery.
func (v *View) RecoveryProgress() (note RecoveryNote, allowed *RecoveryAllow, merged bool) {
	r := v.st.Recovery
	return r.Note, r.Allowed, r.Merged
}

// beginRecovery is called once the state has its new era. earlier is the gap that it had before.
func (t *tx) beginRecovery(earlier model.Gap) {
	t.refundSince(t.before) // nobody knows in how much of that time the clusters could be used
	if !t.inRecovery() {
		t.state.Restored = t.previous
	} else { // it knew no more than the one that was restored before it
		t.state.Gap.From = earlier.From
	}
	t.noteLostLog(t.state.Restored)
	var note RecoveryNote
	for h := range scan[model.Host](t.reader, tabHosts, "name", "") {
		note.Awaited = append(note.Awaited, h.Name)
	}
	t.state.Recovery = &recoveryState{Note: note}
	t.state.Founded, t.state.Allowed, t.state.Census = t.index, t.index, false
}

// editRecovery returns the recovery's state for a change.
func (t *tx) editRecovery() (*recoveryState, error) {
	if !t.inRecovery() {
		return nil, fmt.Errorf("the control state is not in recovery: %w", ErrState)
	}
	t.state.Recovery = new(*t.state.Recovery)
	return t.state.Recovery, nil
}

// RecoveryNote stores what the leader has found, so that each host can show it. Its fields are those of api.Recovery.
type RecoveryNote struct {
	Awaited, Absent []string
	Differences     []api.Difference
	More            int
	Problem         string
}

// RecoveryAllow is an operator's consent to the merge.
type RecoveryAllow struct {
	By string
	// Without has the ids of the hosts that were down. The merge waits for all others.
	Without []string
}

// RecoveryEnd lets hosts and the clock go on.
type RecoveryEnd struct{}

var (
	_ = register[RecoveryNote](TypeRecoveryNote)
	_ = register[RecoveryAllow](TypeRecoveryAllow)
	_ = register[RecoveryEnd](TypeRecoveryEnd)
)

func (c RecoveryNote) apply(t *tx) error {
	r, err := t.editRecovery()
	if err == nil {
		r.Note = c
	}
	return err
}

func (c RecoveryAllow) apply(t *tx) error {
	r, err := t.editRecovery()
	if err != nil {
		return err
	}
	r.Allowed = &c
	names := slices.Clone(c.Without)
	for i, id := range names {
		names[i] = t.hostName(id)
	}
	t.emit("", "", event.RecoveryAllowed{Without: event.Few(names), By: actorOf(c.By)})
	return nil
}

func (RecoveryEnd) apply(t *tx) error {
	if !t.inRecovery() || !t.state.Recovery.Merged {
		return fmt.Errorf("no restored state was merged: %w", ErrState)
	}
	t.dropBegunShutdowns()
	t.postponeExpiries()
	t.restartIdleTimes()
	t.postponeLapses(t.state.Gap.From)
	t.endMergedAccounts()
	t.state.Recovery = nil
	t.endAccessCheck()
	t.emit("", "", event.RecoveryEnded{})
	t.cancelRestoredReboots()
	t.touchHosts()
	t.settleAll()
	return nil
}

func (t *tx) settleAll() {
	for _, r := range all(scan[model.Reservation](t.reader, tabReservations, "name", "")) {
		t.settle(r.ID)
	}
}

// renameReplacedHost frees the name of a dead host during a recovery, and reports whether it did. The host that asks for
// the name has replaced it since, and must register before it can answer.
func (t *tx) renameReplacedHost(h model.Host) bool {
	name := fmt.Sprintf("%.50s-old%d", h.Name, t.state.Era)
	if _, taken := first(t.reader, tabHosts, "name", key(name)); taken || !t.inRecovery() || h.Status == model.HostAlive {
		return false
	}
	t.emit("", h.ID, event.ReplacedHostRenamed{From: h.Name, To: name})
	h.Name = name
	t.put(tabHosts, &h)
	return true
}
