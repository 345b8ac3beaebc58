package cluster

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"vcn/internal/pause"
	"vcn/internal/vitals"
)

// ledgerView is a ledger as a state of two tables.
type ledgerView []entry

func (l *ledger) view() StateView { return ledgerView(l.all()) }

func (v ledgerView) Index() uint64 {
	if len(v) == 0 {
		return 0
	}
	return v[len(v)-1].Index
}

func (v ledgerView) TableDigests(context.Context) (map[string]string, error) {
	sum := sha256.Sum256(fmt.Append(nil, v))
	return map[string]string{"count": fmt.Sprint(len(v)), "entries": fmt.Sprintf("%x", sum)}, nil
}

// corrupt changes the first entry behind Raft's back.
func (l *ledger) corrupt() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.entries[0].Data = "corrupt"
}

// formComparingGroup starts three voters with one entry, and returns the leader first.
func (w *world) formComparingGroup(change ...func(*Config)) (leader, second, third *host) {
	w.compares = true
	for range 3 {
		w.add(change...)
	}
	w.wantRoles(3, 0, 10*time.Second)
	w.commit("one", time.Second)
	w.same(time.Second)
	leader = w.leader()
	others := slices.DeleteFunc(w.up(), func(h *host) bool { return h == leader })
	return leader, others[0], others[1]
}

func (h *host) divergence() *vitals.Divergence { return h.LocalAdvert().Vitals.Divergence }

func (h *host) resync() error {
	var hosts []Server
	for _, other := range h.w.hosts {
		hosts = append(hosts, Server{HostID: other.cfg.HostID, Addr: other.cfg.Bind.String()})
	}
	_, err := Resync(h.w.t.Context(), h.cfg, hosts)
	return err
}

func TestARecordingGivesTheStateAtExactlyTheIndexOrNone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		inner := &ledger{}
		f := newOnceFSM(inner, nil)
		f.ApplyBatch(entries(1, 2))
		f.startRecording(inner.view)
		r := f.recording.Load()
		want := func(what string, index uint64, found bool) {
			t.Helper()
			view, err := r.awaitView(t.Context(), index)
			if found != (err == nil) || found && view.Index() != index {
				t.Errorf("%s: index %d gives %v, %v", what, index, view, err)
			}
		}
		want("an idle peer", 2, true)
		want("before the recording", 1, false)
		time.AfterFunc(time.Second, func() { f.ApplyBatch(entries(3, 9)) })
		want("inside a batch that comes late", 5, true)
		want("a peer that stays behind", 10, false)
		if err := f.Restore(io.NopCloser(strings.NewReader(`[{"Index":20}]`))); err != nil {
			t.Fatal(err)
		}
		want("skipped by a snapshot", 15, false)
		want("at the snapshot", 20, true)
		f.ApplyBatch(entries(21, 20+recordedViewsMax))
		want("beyond the bound", 20, false)
		time.Sleep(recordingTimeMax)
		if f.recording.Load() != nil {
			t.Error("a recording goes on without its leader")
		}
	})
}

func TestBusyPeersAgreeAtEachComparison(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		leader, _, _ := w.formComparingGroup()
		ctx, cancel := context.WithCancel(t.Context())
		var writers sync.WaitGroup
		defer writers.Wait()
		defer cancel()
		writers.Go(func() {
			for pause.For(ctx, time.Millisecond) {
				burst(ctx, leader, "load", 4)
			}
		})
		for len(leader.fsm.all()) < 200 {
			time.Sleep(time.Millisecond)
			if !leader.updateDivergence(ctx) {
				t.Fatalf("a peer gave no digest, or another one: %+v", leader.divergence())
			}
		}
	})
}

func TestAPeerOfAnotherVersionIsNotCompared(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		leader, newer, _ := w.formComparingGroup()
		newer.kill()
		newer.cfg.Version = "newer"
		newer.restart()
		w.same(30 * time.Second)
		newer.fsm.corrupt()
		c, err := leader.compareStates(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if c.divergence() != nil || !slices.Equal(c.missing, []string{newer.cfg.HostID}) {
			t.Errorf("the comparison is %+v", c)
		}
	})
}

func TestANewGroupIsComparedOnlyAfterItsFirstCommand(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		founder, _, stale := w.formComparingGroup(onFiles)
		founder.kill()
		stale.fsm.corrupt()
		founder.found(1)
		w.eventually("the founder has added the others", 30*time.Second, func() bool {
			return founder.Leading() && len(founder.configuredRoles()) == 3
		})
		if c, err := founder.compareStates(t.Context()); err == nil {
			t.Errorf("it compares at index %d of the earlier group", c.index)
		}
		w.commit("two", 10*time.Second)
		w.same(30 * time.Second)
		if !founder.updateDivergence(t.Context()) {
			t.Errorf("a peer gave no digest, or another one: %+v", founder.divergence())
		}
	})
}

func TestADivergenceIsFoundAtTheNextIntervalAndStaysUntilTheResync(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		const interval = 20 * time.Second
		leader, odd, _ := w.formComparingGroup(onFiles, func(c *Config) { c.Timing.Compare = interval })
		time.Sleep(2 * compareSoon)
		odd.fsm.corrupt()
		took := w.eventually("a divergence", interval, func() bool { return leader.divergence() != nil })
		if took < interval/2 {
			t.Errorf("peers that agreed were compared again after %v", took)
		}
		found := leader.divergence()
		if len(found.Majority()) != 2 || slices.Contains(found.Majority(), odd.cfg.HostID) {
			t.Errorf("the groups are %v", found.Groups)
		}
		if found.Index != leader.fsm.view().Index() || !slices.Equal(found.Tables, []string{"entries"}) {
			t.Errorf("it names index %d and tables %v", found.Index, found.Tables)
		}

		odd.kill()
		if leader.updateDivergence(t.Context()) || leader.divergence() == nil {
			t.Error("a diverged peer counts as repaired because it does not answer")
		}
		if err := odd.resync(); err != nil {
			t.Fatal(err)
		}
		odd.restart()
		w.eventually("it loses its vote", 30*time.Second, func() bool { return leader.configuredRoles()[odd.cfg.HostID] != RoleVoter })
		w.eventually("no divergence", 3*compareSoon, func() bool { return leader.divergence() == nil })
		w.wantRoles(3, 0, 30*time.Second)
		w.same(5 * time.Second)
	})
}

func TestResyncKeepsDataThatTheGroupNeeds(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		leader, good, third := w.formComparingGroup(onFiles)
		wantRefusal := func(want error) {
			t.Helper()
			if err := good.resync(); !errors.Is(err, want) {
				t.Errorf("resync: %v, want %v", err, want)
			}
			if there, err := good.cfg.files().Exists(); !there {
				t.Fatalf("the data is gone (%v)", err)
			}
		}
		wantRefusal(ErrRuns)
		leader.fsm.corrupt()
		leader.updateDivergence(t.Context())
		good.kill()
		leader.updateDivergence(t.Context()) // one against one
		wantRefusal(ErrLeaderDiverged)
		third.kill()
		wantRefusal(ErrNoLeader)
	})
}
