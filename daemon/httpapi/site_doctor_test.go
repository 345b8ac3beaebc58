package httpapi_test

import (
	"encoding/json"
	"slices"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi"
	"vcn/fsm"
	"vcn/fsm/model"
)

func TestDoctorFindsWhatIsWrongAndAllowsRemovals(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 3)
	found := func(method, path string) (out []api.Finding) {
		t.Helper()
		var l api.List[api.Finding]
		if a := w.op(method, path, nil); a.status/100 != 2 || json.Unmarshal(a.body, &l) != nil {
			t.Fatalf("%s %s: %d %s", method, path, a.status, a.body)
		}
		return slices.DeleteFunc(l.Items, func(f api.Finding) bool {
			return f.Kind == api.FindingWarning || f.Kind == api.FindingHost && f.Remedy == "upgrade the older one"
		})
	}
	if f := found("GET", api.PathDoctor); len(f) != 0 {
		t.Fatalf("all is well, and it finds %+v", f)
	}
	host := controltest.HostID(1)
	w.rig.Recover()
	w.rig.Apply(fsm.HostReport{Host: host, Applied: w.rig.FSM.Index(), Objects: []model.Object{
		{Kind: model.KindVolume, ID: "v9", State: model.ObjKept}, {Kind: model.KindNetwork, ID: "150", State: model.ObjFailed, Message: "no such link"}}})
	w.rig.Apply(fsm.HostStatusSet{Host: controltest.HostID(2), Status: model.HostDead})
	var kinds []string
	for _, f := range found("GET", api.PathDoctor) {
		kinds = append(kinds, f.Kind)
		if f.Remedy == "" || f.Fixable != (f.Kind == api.FindingKept) {
			t.Errorf("%+v", f)
		}
	}
	if want := []string{api.FindingHost, api.FindingFailed, api.FindingKept}; !slices.Equal(kinds, want) {
		t.Errorf("it finds %v, want %v", kinds, want)
	}
	if f := found("POST", api.PathDoctor+"/fix"); len(f) != 1 || len(f[0].Things) != 1 {
		t.Errorf("it fixes %+v", f)
	}
	v := w.rig.FSM.View()
	if as := v.AssignmentFor(host); !slices.Equal(as.Discard, []string{"v9"}) {
		t.Errorf("the host is not told: %+v", as)
	}
	if a := w.ask(controltest.HostID(0), w.token(api.TokenProject, "studio").Secret, "POST", api.PathDoctor+"/fix", nil); a.status != 403 {
		t.Errorf("a project may remove things: %d", a.status)
	}
}

func TestASiteWithoutMailIsAFinding(t *testing.T) {
	for _, off := range []bool{false, true} {
		w := newWorldWith(t, func(c *httpapi.Config) { c.Lacks.Mail = off })
		var l api.List[api.Finding]
		if a := w.op("GET", api.PathDoctor, nil); json.Unmarshal(a.body, &l) != nil {
			t.Fatalf("%d %s", a.status, a.body)
		}
		if found := slices.ContainsFunc(l.Items, func(f api.Finding) bool { return f.Kind == api.FindingMail }); found != off {
			t.Errorf("mail is off: %t, and the doctor finds %+v", off, l.Items)
		}
	}
}
