package control_test

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

func TestAHostIsSilentUntilItReportsOnItsAssignment(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := controltest.New(t, controltest.Options{Hosts: 1})
		r.Control.Begin(t.Context())
		if _, err := r.Control.Reserve(t.Context(), caller.Caller{Token: "op", Project: "studio"}, controltest.Spec("lab", 1)); err != nil {
			t.Fatal(err)
		}
		h, _ := r.FSM.View().Host(controltest.HostID(0))
		version := r.FSM.View().AssignmentVersion(h.ID)
		for _, c := range []struct {
			applied uint64
			silence time.Duration
		}{{0, time.Minute}, {version - 1, 0}, {version - 1, time.Minute}, {version, 0}, {version, 0}} {
			time.Sleep(time.Minute)
			if err := r.Control.Report(t.Context(), model.HostReport{Host: h.ID, Applied: c.applied}); err != nil {
				t.Fatal(err)
			}
			if got := r.Control.Silence(&h).Round(time.Second); got != c.silence {
				t.Errorf("after a report on version %d of %d it is silent for %s, want %s", c.applied, version, got, c.silence)
			}
		}
	})
}

func TestAReinstalledHostIsToldToForgetItsNamesake(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	r.Apply(fsm.HostStatusSet{Host: controltest.HostID(1), Status: model.HostDead})
	_, err := r.Control.SignJoin(t.Context(), api.JoinRequest{HostID: "new", Name: "h1"}, "")
	if p, ok := errors.AsType[*api.Problem](err); !ok || !strings.Contains(p.Detail, "dead") || !strings.Contains(p.Next, "vcnctl host forget h1") {
		t.Errorf("it is refused with %#v", err)
	}
}
