package controltest

import (
	"bytes"
	"io"

	"vcn/daemon/recovery"
	"vcn/fsm"
	"vcn/fsm/model"
)

// Holdings returns what each host would answer if the state was restored now. The hosts have all that is assigned to them.
func (r *Rig) Holdings() (held []model.Holdings) {
	v := r.FSM.View()
	for _, h := range v.Hosts() {
		status, _ := v.HostStatus(h.ID)
		answer := model.Holdings{Host: h.ID, Era: v.Era() + 1, Assignment: v.AssignmentFor(h.ID), Objects: status.Objects}
		for _, w := range answer.Assignment.Volumes {
			answer.Disks = append(answer.Disks, model.StoredDisk{ID: w.ID, SizeBytes: w.SizeBytes, Generation: w.Generation, Label: w.Label})
		}
		held = append(held, answer)
	}
	return held
}

// Restore goes back to an earlier state, which is in recovery then.
func (r *Rig) Restore(saved *fsm.View) {
	r.tb.Helper()
	era := r.FSM.View().Era() + 1
	var file bytes.Buffer
	r.must(saved.WriteSnapshot(&file))
	r.must(r.FSM.Restore(io.NopCloser(&file)))
	r.Apply(fsm.GroupFounded{Era: era, From: saved.Clock()})
}

// Merge ends a recovery with the answers of some hosts.
func (r *Rig) Merge(held []model.Holdings) *recovery.Result {
	r.tb.Helper()
	result := recovery.Merge(r.FSM.View(), held, r.Gossip.now())
	commands, err := fsm.MergeCommands(&result.Merge)
	r.must(err)
	for _, cmd := range commands {
		r.Apply(cmd)
	}
	r.Apply(fsm.RecoveryEnd{})
	r.must(fsm.CheckInvariants(r.FSM.View()))
	return result
}

// Recover takes the state through a recovery in which nothing differs.
func (r *Rig) Recover() {
	r.tb.Helper()
	held := r.Holdings()
	r.Restore(r.FSM.View())
	r.Merge(held)
}
