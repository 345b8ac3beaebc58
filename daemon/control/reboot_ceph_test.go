package control_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

const cephRefusal = "Ceph cannot spare osd.1 yet"

// cephSite is a yearSite whose labHost runs an OSD.
type cephSite struct {
	yearSite

	mu       sync.Mutex
	refuseIn []api.RebootState // of labHost
	denied   error
}

func withCephSite(t *testing.T, f func(*cephSite)) {
	s := &cephSite{}
	lead(t, controltest.Options{Hosts: 3, CPUs: 4, AskCeph: s.answer}, func(t *testing.T, r *controltest.Rig) {
		s.yearSite = yearSite{Rig: r, t: t}
		registerAll(r, func(h *model.Host) {
			h.Classes, h.Boot = []api.Class{api.ClassCompute}, model.Boot{ID: "first", CanReboot: true}
		})
		equip(r, 0, func(h *model.Host) { h.Classes, h.CPUs = []api.Class{api.ClassGateway, api.ClassStorage}, 16 })
		equip(r, 1, func(h *model.Host) { h.CephDaemons = []string{"osd.1"} })
		f(s)
	})
}

func (s *cephSite) answer(_ context.Context, daemons []string) (string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !slices.Equal(daemons, []string{"osd.1"}) {
		s.t.Errorf("Ceph is asked about %v", daemons)
	}
	if h, _ := s.FSM.View().Host(labHost); slices.Contains(s.refuseIn, h.RebootState()) {
		return cephRefusal, nil
	}
	return "", s.denied
}

func (s *cephSite) refuse(states ...api.RebootState) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.refuseIn = states
}

// reboot plans the reboot of a host, with a deadline unless that is 0. It returns the warnings.
func (s *cephSite) reboot(host string, within time.Duration) string {
	s.t.Helper()
	req := api.RebootRequest{Hosts: []string{host}, Start: "now"}
	if within != 0 {
		req.Deadline = time.Now().Add(within).UTC().Format(time.RFC3339)
	}
	plan, err := s.Control.PlanReboots(s.t.Context(), caller.Caller{Name: "op"}, req, false)
	if err != nil {
		s.t.Fatal(err)
	}
	return strings.Join(plan.Warnings, "\n")
}

// wantAfter lets time pass, and checks what the operator is shown then.
func (s *cephSite) wantAfter(d time.Duration, state api.RebootState, message string) {
	s.t.Helper()
	for end := time.Now().Add(d); time.Now().Before(end); {
		time.Sleep(30 * time.Second)
		s.ReportNodes(func(*model.Object) {})
	}
	row := s.Control.Reboots().Hosts[0]
	if row.State != state || !strings.Contains(row.Message, message) || strings.Contains(row.Message, "Ceph") != strings.Contains(message, "Ceph") {
		s.t.Fatalf("the reboot is %s (%s), want %s (%s)", row.State, row.Message, state, message)
	}
}

func TestHostRebootsOnlyWhenCephCanSpareItsDaemons(t *testing.T) {
	withCephSite(t, func(s *cephSite) {
		s.refuse("", api.RebootWaiting, api.RebootDraining)
		if warnings := s.reboot(labHost, 0); !strings.Contains(warnings, cephRefusal) {
			t.Errorf("the warnings are %q", warnings)
		}
		s.wantAfter(20*time.Minute, api.RebootWaiting, cephRefusal)
		s.refuse(api.RebootDraining) // a consent from before the drain does not count
		s.wantAfter(20*time.Minute, api.RebootDraining, cephRefusal)
		s.refuse()
		s.wantAfter(time.Minute, api.RebootRebooting, "")
	})
}

func TestHostWithoutDaemonsDoesNotWaitForCeph(t *testing.T) {
	withCephSite(t, func(s *cephSite) {
		s.refuse("")
		if warnings := s.reboot(emptyHost, 0); warnings != "" {
			t.Errorf("the warnings are %q", warnings)
		}
		s.wantAfter(time.Minute, api.RebootRebooting, "")
	})
}

func TestRebootFailsIfCephNeverAgrees(t *testing.T) {
	for _, c := range []struct {
		state           api.RebootState
		deadline, waits time.Duration
	}{
		{api.RebootWaiting, 0, 28 * time.Minute},
		{api.RebootWaiting, 3 * time.Hour, 2 * time.Hour},
		{api.RebootDraining, 3 * time.Hour, 28 * time.Minute},
	} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			withCephSite(t, func(s *cephSite) {
				s.refuse(c.state)
				s.reboot(labHost, c.deadline)
				s.wantAfter(c.waits, c.state, cephRefusal)
				s.wantAfter(c.waits/2+5*time.Minute, api.RebootFailed, cephRefusal)
				if h, _ := s.FSM.View().Host(labHost); h.IsCordoned() {
					t.Error("the host is not in service")
				}
			})
		})
	}
}

func TestDeadlineStopsNoNodeWhileCephRefuses(t *testing.T) {
	withCephSite(t, func(s *cephSite) {
		s.lab = reserve(s.t, s.Rig, big("lab", 3, api.Slot{Start: api.StartAsap, For: "365d"})).ID
		equip(s.Rig, 2, func(h *model.Host) { h.CPUs = 1 }) // the worker has nowhere to go
		s.work(5)
		s.refuse(api.RebootDraining)
		s.reboot(labHost, 3*time.Hour)
		s.wantAfter(10*time.Minute, api.RebootDraining, cephRefusal)
		s.wantWorkerOn(s.lab, labHost)
		s.refuse()
		s.wantAfter(5*time.Minute, api.RebootRebooting, "")
	})
}

func TestHostRebootsWithAWarningIfCephMayNotBeAsked(t *testing.T) {
	withCephSite(t, func(s *cephSite) {
		s.denied = errors.New("no right")
		planned := s.reboot(labHost, 0)
		s.wantAfter(time.Minute, api.RebootRebooting, "")
		if shown := fmt.Sprint(s.Control.Reboots().Warnings); !strings.Contains(planned, "no right") || !strings.Contains(shown, "no right") {
			t.Errorf("the plan warns %q, and later %q", planned, shown)
		}
	})
}
