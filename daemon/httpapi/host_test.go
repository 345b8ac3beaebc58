package httpapi_test

import (
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
)

func TestCordonIsSeenWithReasonAndName(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	path := api.PathHosts + "/h1"
	h := decode[api.Host](t, w.op("POST", path+"/cordon", api.CordonRequest{Reason: "a fan is loud"}), 200)
	if h.Name != "h1" || h.Cordon == nil || h.Cordon.Reason != "a fan is loud" || !strings.HasPrefix(h.Cordon.By, "an operator") || h.Cordon.Since.IsZero() {
		t.Fatalf("it answers %+v", h)
	}
	if s := decode[api.Status](t, w.op("GET", api.PathStatus, nil), 200); len(s.OutOfService) != 1 || !strings.Contains(s.OutOfService[0], "h1 is cordoned by an operator") {
		t.Errorf("the status says %v", s.OutOfService)
	}
	if h = decode[api.Host](t, w.op("POST", path+"/uncordon", api.UncordonRequest{}), 200); h.Cordon != nil {
		t.Errorf("it is still %v", h.Cordon)
	}
	decode[api.Problem](t, w.op("POST", path+"/cordon", api.CordonRequest{}), 422)
	decode[api.Problem](t, w.op("POST", api.PathHosts+"/nobody/cordon", api.CordonRequest{Reason: "x"}), 404)
}

func TestForgettingTellsWhatIsLost(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	path := api.PathHosts + "/h2/forget"
	decode[api.Problem](t, w.op("POST", path, api.ForgetRequest{}), 409) // it is alive
	w.rig.Apply(fsm.HostStatusSet{Host: controltest.HostID(2), Status: model.HostDead})
	if l := decode[api.HostLoss](t, w.op("POST", path+"?dryRun=true", api.ForgetRequest{}), 200); l.Host != "h2" {
		t.Errorf("a dry run says %+v", l)
	}
	if n := len(decode[api.List[api.Host]](t, w.op("GET", api.PathHosts, nil), 200).Items); n != 3 {
		t.Fatalf("%d hosts after a dry run", n)
	}
	for range 2 { // the second finds it done
		decode[api.HostLoss](t, w.op("POST", path, api.ForgetRequest{Reason: "stolen"}), 200)
	}
	if n := len(decode[api.List[api.Host]](t, w.op("GET", api.PathHosts, nil), 200).Items); n != 2 {
		t.Errorf("%d hosts after one of three was forgotten", n)
	}
	decode[api.Problem](t, w.op("POST", api.PathHosts+"/nobody/forget", api.ForgetRequest{}), 404)
}

func TestRestoreDoesNotForgetANewHostInPlaceOfItsNamesake(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	old, _ := w.rig.FSM.View().HostByName("h2")
	w.rig.Apply(fsm.VolumeCreate{ID: "dv-1", Name: "thesis", Project: "studio", Host: old.ID, SizeBytes: 1 << 30})
	w.rig.Apply(fsm.HostStatusSet{Host: old.ID, Status: model.HostDead})
	decode[api.HostLoss](t, w.op("POST", api.PathHosts+"/h2/forget", api.ForgetRequest{}), 200)
	successor := old
	successor.ID = "successor"
	w.rig.Apply(fsm.HostRegister{Host: successor})
	w.rig.Apply(fsm.HostStatusSet{Host: successor.ID, Status: model.HostDead})
	p := decode[api.Problem](t, w.op("POST", api.PathHosts+"/h2/forget", api.ForgetRequest{Restore: true}), 409)
	if !strings.Contains(p.Next, old.ID) || !strings.Contains(p.Next, successor.ID) {
		t.Errorf("the advice is %q", p.Next)
	}
	decode[api.HostLoss](t, w.op("POST", api.PathHosts+"/"+old.ID+"/forget", api.ForgetRequest{Restore: true}), 200)
	if h, _ := w.rig.FSM.View().Host(successor.ID); h.Status != model.HostDead {
		t.Errorf("the new host is %s", h.Status)
	}
}
