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
