package cluster

import (
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// format returns the highest N of the commands "format N".
func (l *ledger) format() (newest byte) {
	for _, e := range l.all() {
		var format byte
		if _, err := fmt.Sscanf(e.Data, "format %d", &format); err == nil {
			newest = max(newest, format)
		}
	}
	return newest
}

// checkpointTime is enough for a checkpoint that succeeds at once.
const checkpointTime = 5 * checkpointEvery

// stored returns the index of the host's snapshot, and that of the first entry of its log. Each is 0 if there is none.
func (h *host) stored() (snapshot, firstEntry uint64) {
	h.w.t.Helper()
	stores := h.group.Load().stores
	list, listErr := stores.Snapshots.List()
	firstEntry, err := stores.Log.FirstIndex()
	if err := errors.Join(listErr, err); err != nil {
		h.w.t.Fatal(err)
	}
	if len(list) > 0 {
		snapshot = list[0].Index
	}
	return snapshot, firstEntry
}

// wantCheckpoints waits until all hosts have a snapshot that includes an index, and no entry up to it.
func (w *world) wantCheckpoints(index uint64, within time.Duration) {
	w.t.Helper()
	for _, h := range w.up() {
		w.eventually("a checkpoint on "+h.cfg.HostID, within, func() bool {
			snapshot, firstEntry := h.stored()
			return snapshot >= index && (firstEntry == 0 || firstEntry > index)
		})
	}
}

// wantSnapshotsToStayAt fails if a host has another snapshot than that of an index after a while.
func (w *world) wantSnapshotsToStayAt(index uint64) {
	w.t.Helper()
	time.Sleep(checkpointTime)
	for _, h := range w.up() {
		if snapshot, _ := h.stored(); snapshot != index {
			w.t.Fatalf("%s has a snapshot at index %d, want %d", h.cfg.HostID, snapshot, index)
		}
	}
}

func (w *world) restartAll() {
	for _, h := range w.hosts {
		h.kill()
	}
	for _, h := range w.hosts {
		h.restart()
	}
}

// addVotersInFormat8 starts three voters, whose log begins in format 8.
func (w *world) addVotersInFormat8() {
	for range 3 {
		w.add()
	}
	w.wantRoles(3, 0, 10*time.Second)
	w.commit("format 8", 5*time.Second)
}

func TestEachPeerTakesOneCheckpointAfterARaise(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		w.checkpoints = true
		w.addVotersInFormat8()
		w.wantSnapshotsToStayAt(0)

		w.commit("format 9", 5*time.Second)
		late := w.commit("encoded before the raise", 5*time.Second)
		w.wantCheckpoints(late, checkpointTime)
		w.commit("later", 5*time.Second)
		w.wantSnapshotsToStayAt(late)

		w.restartAll()
		w.commit("after the restart", 20*time.Second)
		w.wantSnapshotsToStayAt(late)

		w.add()
		w.wantRoles(3, 1, 20*time.Second)
		w.wantCheckpoints(late, checkpointTime)
		w.same(5 * time.Second)
	})
}

func TestPeersTakeACheckpointAtTheirStartIfAnEarlierProgramHasRaisedTheFormat(t *testing.T) {
	for _, hasSnapshot := range []bool{false, true} {
		t.Run(fmt.Sprint("with an old snapshot: ", hasSnapshot), func(t *testing.T) {
			simulate(t, func(t *testing.T, w *world) {
				w.addVotersInFormat8()
				w.same(5 * time.Second)
				if hasSnapshot {
					for _, h := range w.hosts {
						h.compact()
					}
				}
				raise := w.commit("format 9", 5*time.Second)
				w.checkpoints = true
				w.restartAll()
				w.wantCheckpoints(raise, 20*time.Second+checkpointTime)
				w.same(5 * time.Second)
			})
		})
	}
}

func TestPeerThatHasMissedTheRaiseDropsItsOldEntries(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		w.checkpoints = true
		w.addVotersInFormat8()
		w.same(5 * time.Second)
		away := w.hosts[2]
		away.kill()
		raise := w.commit("format 9", 10*time.Second)
		w.wantCheckpoints(raise, checkpointTime)
		away.restart()
		w.commit("later", 5*time.Second)
		w.wantCheckpoints(raise, 20*time.Second+checkpointTime)
		w.same(5 * time.Second)
	})
}

// fullSnapshots takes no snapshot while it is full.
type fullSnapshots struct {
	raft.SnapshotStore
	full atomic.Bool
}

func (s *fullSnapshots) Create(version raft.SnapshotVersion, index, term uint64, servers raft.Configuration, serversIndex uint64, trans raft.Transport) (raft.SnapshotSink, error) {
	if s.full.Load() {
		return nil, errors.New("no space left")
	}
	return s.SnapshotStore.Create(version, index, term, servers, serversIndex, trans)
}

func TestCheckpointIsRepeatedUntilItSucceeds(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		w.checkpoints = true
		h := w.add()
		w.commit("format 8", 5*time.Second)
		h.kill()
		snapshots := &fullSnapshots{SnapshotStore: h.disk.stores.Snapshots}
		snapshots.full.Store(true)
		h.disk.stores.Snapshots = snapshots
		h.restart()
		raise := w.commit("format 9", 5*time.Second)
		w.wantSnapshotsToStayAt(0)
		snapshots.full.Store(false)
		w.wantCheckpoints(raise, time.Minute)
		if got, want := h.group.Load().raft.ReloadableConfig().TrailingLogs, raft.DefaultConfig().TrailingLogs; got != want {
			t.Errorf("later snapshots keep %d entries, want %d", got, want)
		}
	})
}
