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

// TestNewFormatWaitsForLivingHosts upgrades two of three hosts, and loses the third.
func TestNewFormatWaitsForLivingHosts(t *testing.T) {
	lead(t, controltest.Options{Format: fsm.FormatPrevious}, func(t *testing.T, r *controltest.Rig) {
		operator := caller.Caller{Name: "op"}
		limitRecords := func() error {
			policy := r.Control.Policy()
			policy.RecordsMax = api.GiB
			return r.Control.SetPolicy(t.Context(), operator, policy)
		}
		r.Gossip.SetReads(controltest.HostID(0), fsm.FormatReads)
		r.Gossip.SetReads(controltest.HostID(1), fsm.FormatReads)
		time.Sleep(2 * time.Second)
		if got := r.FSM.View().Format(); got != fsm.FormatPrevious {
			t.Fatalf("log format %d is in use while h2 cannot read it", got)
		}
		if _, err := r.Control.Reserve(t.Context(), operator, controltest.Spec("lab", 1)); err != nil {
			t.Errorf("a cluster without anything new: %v", err)
		}
		var p *api.Problem
		if err := limitRecords(); !errors.As(err, &p) || p.Code != api.CodeConflict || !strings.Contains(p.Next, "h2 (test)") {
			t.Errorf("a new setting: got %v, want a conflict that names h2", err)
		}
		r.Gossip.Set(controltest.HostID(2), model.HostDead)
		time.Sleep(17 * time.Second)
		synctest.Wait()
		if got := r.FSM.View().Format(); got != fsm.FormatReads {
			t.Errorf("log format %d is in use, want %d: the host that is off blocks the others", got, fsm.FormatReads)
		}
		if err := limitRecords(); err != nil {
			t.Errorf("a new setting, after all: %v", err)
		}
	})
}

// TestNewFormatWaitsForAHostThatHasJustReturned has an old host come back a moment before all others are upgraded.
func TestNewFormatWaitsForAHostThatHasJustReturned(t *testing.T) {
	lead(t, controltest.Options{Format: fsm.FormatPrevious}, func(t *testing.T, r *controltest.Rig) {
		old := controltest.HostID(2)
		r.Gossip.Set(old, model.HostDead)
		time.Sleep(20*time.Second + 500*time.Millisecond)
		r.Gossip.Set(old, model.HostAlive)
		time.Sleep(750 * time.Millisecond)
		r.Gossip.SetReads(controltest.HostID(0), fsm.FormatReads)
		r.Gossip.SetReads(controltest.HostID(1), fsm.FormatReads)
		time.Sleep(5 * time.Second)
		if got := r.FSM.View().Format(); got != fsm.FormatPrevious {
			t.Errorf("log format %d is in use while h2 is alive and cannot read it", got)
		}
	})
}

// TestNewFormatWaitsForAHostThatTheLeaderHasNotHeard has a leader that has just restarted, and lacks one advert.
func TestNewFormatWaitsForAHostThatTheLeaderHasNotHeard(t *testing.T) {
	lead(t, controltest.Options{Format: fsm.FormatPrevious}, func(t *testing.T, r *controltest.Rig) {
		old := controltest.HostID(2)
		r.Gossip.Set(old, "unknown")
		r.Gossip.SetReads(old, 0)
		r.Gossip.SetReads(controltest.HostID(0), fsm.FormatReads)
		r.Gossip.SetReads(controltest.HostID(1), fsm.FormatReads)
		time.Sleep(10 * time.Second)
		if got := r.FSM.View().Format(); got != fsm.FormatPrevious {
			t.Fatalf("log format %d is in use while h2 may be alive and unable to read it", got)
		}
		time.Sleep(10 * time.Second)
		if got := r.FSM.View().Format(); got != fsm.FormatReads {
			t.Errorf("log format %d is in use, want %d: the host that stays away blocks the others", got, fsm.FormatReads)
		}
	})
}
