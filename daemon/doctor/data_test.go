package doctor_test

import (
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/doctor"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

func TestFindingOfABlockedGuestNamesTheFullStoreAtOnce(t *testing.T) {
	rig := controltest.New(t, controltest.Options{Hosts: 1})
	r, err := rig.Control.Reserve(t.Context(), caller.Caller{Token: "op"}, controltest.Spec("lab", 1))
	if err != nil {
		t.Fatal(err)
	}
	rig.Settle()
	h, _ := rig.FSM.View().Host(id(0))
	h.Room = h.Room.Measured(40<<30, 20<<20)
	rig.Apply(fsm.HostRegister{Host: h})
	rig.ReportNodes(func(o *model.Object) { o.State, o.Blocked, o.BlockedBy = model.ObjPaused, true, r.Nodes[0].Volume })
	wants(t, doctor.Examine(well(rig)), "the store h0 is nearly full, and takes no new disks: 20MiB", "is paused: the store h0 is full")
}

func TestBookingWithALostVolumeIsAFinding(t *testing.T) {
	rig := controltest.New(t, controltest.Options{})
	rig.Apply(fsm.VolumeCreate{ID: "dv-1", Name: "course", Project: "studio", Host: id(2), SizeBytes: 1 << 30})
	rig.Apply(fsm.HostStatusSet{Host: id(2), Status: model.HostDead})
	spec := controltest.Spec("date", 1)
	spec.Slot.Start, spec.Volumes = time.Now().Add(24*time.Hour).Format(time.RFC3339), []api.VolumeMount{{Name: "course", Mount: "/home"}}
	if _, err := rig.Control.Reserve(t.Context(), caller.Caller{Token: "op"}, spec); err != nil {
		t.Fatal(err)
	}
	rig.Apply(fsm.HostForget{Host: id(2), Notice: "gone"})
	wants(t, doctor.Examine(well(rig)), "2 of its 3 voters", "lost h2: the site has lost 1 volume with it", "1 booking cannot be kept as things are: data volume course is lost")
}

func TestUnknownVolumeIsNothingToFix(t *testing.T) {
	rig := controltest.New(t, controltest.Options{})
	rig.Recover()
	rig.Apply(fsm.HostReport{Host: id(1), Applied: rig.FSM.Index(), Objects: []model.Object{{Kind: model.KindVolume, ID: "dv-1", State: model.ObjKept}}})
	rig.Apply(fsm.RemovalsAllow{})
	report := doctor.Examine(well(rig))
	if wants(t, report, "stores have 1 volume that the restored control state does not know"); report.Findings[0].Fixable {
		t.Error("--fix would promise to remove it")
	}
}
