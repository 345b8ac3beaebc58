package control_test

import (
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

// maintained is the host whose maintenance these tests plan.
var maintained = controltest.HostID(1)

// announce plans a maintenance of one hour.
func announce(t *testing.T, r *controltest.Rig, in time.Duration, reason string) api.Maintenance {
	t.Helper()
	p, err := r.Control.Maintain(t.Context(), caller.Caller{Name: "op"}, maintained, api.MaintenanceRequest{Slot: at(in, "1h"), Reason: reason}, false)
	if err != nil {
		t.Fatal(err)
	}
	return p.Maintenance
}

// maintainedAfter returns the host after some time.
func maintainedAfter(r *controltest.Rig, d time.Duration) *model.Host {
	time.Sleep(d)
	synctest.Wait()
	h, _ := r.FSM.View().Host(maintained)
	return &h
}

// overtake commits cmd just before the leader's next command, which is decided by then.
func overtake(r *controltest.Rig, cmd fsm.Command) {
	r.Applier.SetHook(func([]byte) error {
		r.Applier.SetHook(nil)
		r.Apply(cmd)
		return nil
	})
}

func TestMaintenanceThatIsCancelledAtTheLastMomentDrainsNothing(t *testing.T) {
	lead(t, controltest.Options{}, func(t *testing.T, r *controltest.Rig) {
		m := announce(t, r, time.Hour, "new memory")
		maintainedAfter(r, 29*time.Minute)
		overtake(r, fsm.MaintenanceEnd{Host: maintained, ID: m.ID})
		if h := maintainedAfter(r, 2*time.Minute); len(h.Maintenance) > 0 {
			t.Fatal("the leader has not tried to drain the host")
		}
		if e := r.FSM.View().LastEvents(1, func(e *model.Event) bool { return e.Kind == "host.drain" }); len(e) > 0 {
			t.Errorf("after the cancellation: %s", e[0].Message())
		}
	})
}

func TestCordonOfAnOperatorOutlastsTheMaintenanceThatEndsWithIt(t *testing.T) {
	lead(t, controltest.Options{}, func(t *testing.T, r *controltest.Rig) {
		announce(t, r, time.Hour, "new memory")
		maintainedAfter(r, 119*time.Minute)
		overtake(r, fsm.HostCordon{Host: maintained, Reason: "it stays broken"})
		if h := maintainedAfter(r, 2*time.Minute); h.WhyCordoned() != "it stays broken" {
			t.Errorf("the host is cordoned for %q", h.WhyCordoned())
		}
	})
}

func TestMaintenanceThatFollowsAnotherHasItsOwnDrain(t *testing.T) {
	lead(t, controltest.Options{}, func(t *testing.T, r *controltest.Rig) {
		announce(t, r, 130*time.Minute, "new disks")
		announce(t, r, time.Hour, "new memory")
		if h := maintainedAfter(r, 110*time.Minute); !strings.HasSuffix(h.WhyCordoned(), "new memory") {
			t.Errorf("during the first the host is cordoned for %q", h.WhyCordoned())
		}
		if err := r.Control.EndDrain(t.Context(), caller.Caller{Name: "op"}, maintained); err != nil {
			t.Fatal(err)
		}
		if h := maintainedAfter(r, 11*time.Minute); !strings.HasSuffix(h.WhyCordoned(), "new disks") || !h.MustBeEmpty() {
			t.Errorf("before the second the host is cordoned for %q, and drained: %t", h.WhyCordoned(), h.MustBeEmpty())
		}
		if h := maintainedAfter(r, 70*time.Minute); h.IsCordoned() {
			t.Errorf("after both the host is cordoned for %q", h.WhyCordoned())
		}
	})
}

func TestUncordonEndsTheMaintenanceThatHasBegun(t *testing.T) {
	lead(t, controltest.Options{}, func(t *testing.T, r *controltest.Rig) {
		later := announce(t, r, 130*time.Minute, "new disks")
		announce(t, r, time.Hour, "new memory")
		maintainedAfter(r, 110*time.Minute)
		if err := r.Control.Uncordon(t.Context(), caller.Caller{Name: "op"}, maintained, api.UncordonRequest{}); err != nil {
			t.Fatal(err)
		}
		if h := maintainedAfter(r, time.Second); len(h.Maintenance) != 1 || h.Maintenance[0].ID != later.ID {
			t.Errorf("still planned: %+v, want the later one", h.Maintenance)
		}
	})
}

func TestClusterThatBeginsAtOnceGetsNoDiskOnAHostUnderMaintenance(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	announce(t, r, 2*time.Hour, "new memory")
	if res := reserve(t, r, controltest.Spec("lab", 4)); on(res, maintained) {
		t.Errorf("its nodes and disks: %+v", res.Nodes)
	}
}

func TestDryRunWarnsWhileAllStoresAreUnderMaintenance(t *testing.T) {
	r, op := controltest.New(t, controltest.Options{}), caller.Caller{Name: "op", Project: "studio"}
	spec := controltest.Spec("booked", 1)
	spec.Slot = at(2*time.Hour, "1h")
	announce(t, r, 2*time.Hour, "new memory")
	reserve(t, r, spec)
	req := api.MaintenanceRequest{Slot: spec.Slot, Reason: "new disks", Anyway: true}
	if p, err := r.Control.Maintain(t.Context(), op, controltest.HostID(2), req, false); err != nil || len(p.Stays) != 1 {
		t.Errorf("the maintenance of the last store: %+v, %v; want that the booking has no room", p, err)
	}
	spec.Name = "new"
	if p, err := r.Control.DryRun(t.Context(), op, spec); err != nil || !strings.Contains(p.Warning, "stands still") {
		t.Errorf("a dry run for that time warns %q: %v", p.Warning, err)
	}
	reserve(t, r, spec) // a long slot must be able to span the maintenance of a site's only store
	spec.Name, spec.Slot = "later", at(4*time.Hour, "1h")
	if p, err := r.Control.DryRun(t.Context(), op, spec); err != nil || p.Warning != "" {
		t.Errorf("a dry run for a later time warns %q: %v", p.Warning, err)
	}
}

func TestLeaderLiftsOnlyItsOwnCordonWhateverTheReasonSays(t *testing.T) {
	for format := byte(fsm.FormatPrevious); format <= fsm.FormatReads; format++ {
		lead(t, controltest.Options{Format: format}, func(t *testing.T, r *controltest.Rig) {
			for i := range 3 {
				r.Gossip.SetReads(controltest.HostID(i), format)
			}
			m := announce(t, r, 10*time.Minute, "new memory")
			own, op := maintainedAfter(r, time.Minute).WhyCordoned(), caller.Caller{Name: "op"}
			if err := r.Control.EndMaintenance(t.Context(), op, maintained, m.ID); err != nil {
				t.Fatal(err)
			}
			if h := maintainedAfter(r, time.Minute); own == "" || h.IsCordoned() {
				t.Fatalf("format %d: cordoned for %q, and after the maintenance for %q", format, own, h.WhyCordoned())
			}
			stays := func(reason string, err error) {
				t.Helper()
				h := maintainedAfter(r, time.Minute)
				if r.Apply(fsm.HostRegister{Host: *h}); err != nil || !strings.EqualFold(maintainedAfter(r, time.Minute).WhyCordoned(), reason) {
					t.Errorf("format %d: the operator's cordon %q is gone (%v)", format, reason, err)
				}
			}
			stays(own, r.Control.Drain(t.Context(), op, maintained, api.DrainRequest{Reason: own}))
			const friday = "under maintenance until Friday: new fans"
			r.Apply(fsm.HostCordon{Host: maintained, Reason: friday}) // as a released program stores it
			stays(friday, nil)
			stays(own, r.Control.Cordon(t.Context(), op, maintained, api.CordonRequest{Reason: own}))
			if got := r.FSM.View().Format(); got != format {
				t.Errorf("log format %d is in use, want %d", got, format)
			}
		})
	}
}

func TestRepeatedUncordonOfTheOperatorLeavesTheMaintenance(t *testing.T) {
	lead(t, controltest.Options{}, func(t *testing.T, r *controltest.Rig) {
		r.Apply(fsm.HostCordon{Host: maintained, Reason: "a fan is loud"})
		announce(t, r, 24*time.Minute, "new memory")
		maintainedAfter(r, time.Minute)
		for range 2 {
			if err := r.Control.Uncordon(t.Context(), caller.Caller{Name: "op"}, maintained, api.UncordonRequest{Owner: api.CordonByOperator}); err != nil {
				t.Fatal(err)
			}
		}
		if h := maintainedAfter(r, time.Minute); !h.MustBeEmpty() || !strings.HasSuffix(h.WhyCordoned(), "new memory") {
			t.Errorf("the host has the cordons %+v", h.AllCordons())
		}
	})
}
