package control_test

import (
	"testing"

	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
)

func TestBackupsAreSparseOnlyOnceAllHostsCanRestoreThem(t *testing.T) {
	for format, sparse := range map[byte]bool{8: false, fsm.FormatReads: true} {
		r, store := controltest.New(t, controltest.Options{Format: format}), controltest.HostID(1)
		r.Apply(fsm.VolumeCreate{ID: "dv-course", Name: "course", Project: "lab", Host: store, SizeBytes: 1 << 30})
		r.Report(store)
		r.Apply(fsm.VolumeBackup{ID: "dv-copy", Volume: "dv-course", Host: store})
		work := func() model.TransferWork { return r.FSM.View().AssignmentFor(store).Transfers[0] }
		for reports := 0; reports < 10 && work().Stage != model.StageSaving; reports++ {
			r.Report(store)
		}
		if x := work(); x.Stage != model.StageSaving || x.Sparse != sparse {
			t.Errorf("with log format %d the store is told %+v", format, x)
		}
	}
}
