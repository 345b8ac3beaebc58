package doctor_test

import (
	"testing"
	"testing/synctest"
	"time"

	"vcn/daemon/control/controltest"
	"vcn/daemon/doctor"
	"vcn/fsm"
	"vcn/fsm/model"
)

func TestFailedRestoreIsAFinding(t *testing.T) {
	for name, replaces := range map[string]string{"copy": "", "course": "dv-1"} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				rig := controltest.New(t, controltest.Options{})
				rig.Apply2(fsm.VolumeCreate{ID: "dv-1", Name: "course", Project: "studio", Host: id(1), SizeBytes: 1 << 30})
				rig.Settle()
				rig.Apply2(fsm.VolumeCreate{ID: "dv-2", Name: "copy", Project: "studio", Host: id(1), SizeBytes: 1 << 30, Backup: "4f2a91c7", Replaces: replaces})
				wants(t, doctor.Examine(well(rig)))
				for range 2 {
					rig.ReportObjects(id(1), func(o *model.Object) {
						if o.Kind == model.KindIncoming {
							o.State, o.Message = model.ObjFailed, "the repository does not answer"
						}
					})
					time.Sleep(model.FailingMax)
				}
				rig.Settle()
				wants(t, doctor.Examine(well(rig)), "the restore of studio/"+name+" has failed")
			})
		})
	}
}
