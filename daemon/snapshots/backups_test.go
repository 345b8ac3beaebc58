package snapshots

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/api/snapshot"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/hostops"
	"vcn/hostops/fake"
	"vcn/internal/caller"
)

// faultyRepository fails the test if it gets a plain snapshot.
type faultyRepository struct {
	fake.Repository
	t             *testing.T
	hangs, locked atomic.Bool
}

func (r *faultyRepository) SaveState(ctx context.Context, b hostops.StateBackup, file []byte) (string, error) {
	if about, err := snapshot.About(bytes.NewReader(file)); about.SealedTo == "" {
		r.t.Errorf("the repository gets a snapshot that is not sealed (%v)", err)
	}
	if r.hangs.Load() {
		<-ctx.Done()
		return "", errors.New("interrupted")
	}
	return r.Repository.SaveState(ctx, b, file)
}

func (r *faultyRepository) Forget(ctx context.Context, ids []string) error {
	if r.locked.Load() {
		return errors.New("locked")
	}
	return r.Repository.Forget(ctx, ids)
}

// keeperRig is a running keeper with one host and a repository, after its first round.
type keeperRig struct {
	*controltest.Rig
	t          *testing.T
	site       string
	keeper     *Keeper
	hosts      *counting
	repository *faultyRepository
}

func newKeeperRig(t *testing.T) *keeperRig {
	r := &keeperRig{Rig: controltest.New(t, controltest.Options{}), t: t, repository: &faultyRepository{t: t}}
	m, _ := r.FSM.View().Meta()
	r.site = m.ClusterID
	r.hosts = &counting{fleet: fleet{peers: []Peer{{HostID: controltest.HostID(0), InGroup: true}}, stores: map[string]*Store{controltest.HostID(0): NewStore(t.TempDir(), r.site)}}}
	r.keeper = &Keeper{State: r.FSM.View, Hosts: r.hosts, Repository: func() Repository { return r.repository },
		Woken: make(chan struct{}, 1), Log: slog.New(slog.DiscardHandler)}
	go r.keeper.Run(t.Context())
	passTime(firstAfter)
	return r
}

func passTime(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func (r *keeperRig) setKey() {
	key, err := snapshot.NewKey()
	if err == nil {
		err = r.Control.SetSnapshotKey(r.t.Context(), caller.Caller{Name: "op"}, api.SnapshotKey{PublicKey: key.Public()})
	}
	if err != nil {
		r.t.Fatal(err)
	}
	r.keeper.Wake()
	synctest.Wait()
}

// revokeAccess stands for a revocation that leaves the digest as it is, such as the end of a session.
func (r *keeperRig) revokeAccess() {
	r.Apply(fsm.ClockAdvance{})
	r.keeper.NoteRevocation(r.FSM.View().Index())
}

func (r *keeperRig) wantSaved(when string, onHost int32, inRepository int) {
	r.t.Helper()
	kept, _ := r.repository.ListStates(r.t.Context(), r.site) // the fake never fails
	if sent := r.hosts.saved.Load(); sent != onHost || len(kept) != inRepository {
		r.t.Fatalf("%s: the host got %d snapshots, and the repository has %d; want %d and %d", when, sent, len(kept), onHost, inRepository)
	}
}

func (r *keeperRig) wantFailure(text string) {
	r.t.Helper()
	if got := fmt.Sprint(r.keeper.BackupFailure()); !strings.Contains(got, text) {
		r.t.Fatalf("the failure is %q, want %q", got, text)
	}
}

func TestOnlySealedSnapshotsGoToTheRepository(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newKeeperRig(t)
		r.wantSaved("without a key", 1, 0)
		r.setKey()
		passTime(2 * every)
		r.wantSaved("with a key, and no further change", 2, 1)
		if list, err := r.keeper.List(t.Context()); err != nil || list[0].Backup == "" || list[1].Backup != "" {
			t.Errorf("only the newest has a backup: %+v, %v", list, err)
		}
	})
}

func TestRevocationsAreSavedSoonAndOnceAMinuteAtMost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newKeeperRig(t)
		r.setKey()
		passTime(2 * gapMin)
		r.revokeAccess()
		passTime(lookEvery)
		r.wantSaved("after a revocation", 3, 2)
		for range 50 {
			r.revokeAccess()
			passTime(time.Second)
		}
		r.wantSaved("during a burst", 3, 2)
		passTime(10 * time.Second)
		r.wantSaved("after the burst", 4, 3)
		passTime(10 * gapMin)
		r.wantSaved("later", 4, 3)
	})
}

func TestARepositoryThatHangsIsReportedAndDelaysNoHost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newKeeperRig(t)
		r.repository.hangs.Store(true)
		r.setKey()
		r.revokeAccess()
		passTime(gapMin)
		r.wantSaved("while it hangs", 3, 0)
		passTime(backupTimeMax)
		r.wantFailure("no answer within 5m")
		r.repository.hangs.Store(false)
		passTime(backupTimeMax + gapMin)
		r.wantSaved("when it is back", 3, 1)
		r.wantFailure("<nil>")
	})
}

func TestOldSnapshotsLeaveTheRepositoryOrAreReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newKeeperRig(t)
		const hours = 12 * 24
		for h := range hours {
			old := hostops.StateBackup{Site: r.site, Time: time.Now().Add(-time.Duration(h+1) * time.Hour)}
			if _, err := r.repository.Repository.SaveState(t.Context(), old, nil); err != nil {
				t.Fatal(err)
			}
		}
		r.repository.locked.Store(true)
		r.setKey()
		r.wantSaved("while it is locked", 2, hours+1)
		r.wantFailure("old snapshots: locked")
		r.repository.locked.Store(false)
		passTime(gapMin)
		r.wantSaved("afterwards", 2, keepHourly+keepDaily)
		r.wantFailure("<nil>")
	})
}
