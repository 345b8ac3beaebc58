package httpapi_test

import (
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
)

func TestNodeThatCannotStartNamesItsDeadStore(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 3)
	id := w.reserve(controltest.Spec("lab", 1)).ID
	w.rig.Settle()
	w.rig.ReportNodes(func(o *model.Object) { o.State, o.Message = model.ObjFailed, "qemu: -blockdev …" })
	r, _ := w.rig.FSM.View().Reservation(id)
	w.rig.Apply(fsm.HostStatusSet{Host: r.Nodes[0].Location().Server(), Status: model.HostDead})
	n := decode[api.Reservation](t, w.op("GET", api.PathReservations+"/"+id, nil), 200).Nodes[0]
	if want := "its disk is on host " + n.Storage + ", which is dead"; n.Message != want {
		t.Errorf("the frontend says %q, want %q", n.Message, want)
	}
}
