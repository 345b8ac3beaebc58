package snapshots

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/api/snapshot"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/internal/caller"
	"vcn/internal/hostroute"
)

func (f *fleet) RemovePlain(_ context.Context, host string, indexes []uint64) error {
	return f.stores[host].RemovePlain(indexes)
}

// straySite has two Raft peers and a host outside the group, which has a plain copy.
type straySite struct {
	*controltest.Rig
	t        *testing.T
	hosts    *fleet
	keeper   *Keeper
	outsider *Store
}

func withStraySite(t *testing.T, test func(s *straySite)) {
	synctest.Test(t, func(t *testing.T) {
		s := &straySite{Rig: controltest.New(t, controltest.Options{}), t: t, hosts: &fleet{stores: map[string]*Store{}}}
		m, _ := s.FSM.View().Meta()
		for i := range 3 {
			id := controltest.HostID(i)
			s.hosts.peers = append(s.hosts.peers, Peer{HostID: id, InGroup: i < 2})
			s.hosts.stores[id] = NewStore(t.TempDir(), m.ClusterID)
		}
		s.outsider = s.hosts.stores[controltest.HostID(2)]
		s.keeper = &Keeper{State: func() *fsm.View { return s.FSM.View() }, Hosts: s.hosts, Log: slog.New(slog.DiscardHandler)}
		s.addStrayCopy()
		test(s)
	})
}

func (s *straySite) addStrayCopy() {
	s.t.Helper()
	file, err := s.keeper.Make()
	if err = errors.Join(err, s.outsider.Save(file)); err != nil {
		s.t.Fatal(err)
	}
}

func (s *straySite) pass(d time.Duration) {
	time.Sleep(d)
	s.Apply(fsm.ClockAdvance{})
}

// wantStrayCopies runs a round of the leader, and counts the copies outside the group.
func (s *straySite) wantStrayCopies(when string, want int) {
	s.t.Helper()
	err := errors.Join(s.keeper.Round(s.t.Context(), s.FSM.View()), s.keeper.RemoveStrayCopies(s.t.Context()))
	if list, _ := s.outsider.List(); err != nil || len(list) != want {
		s.t.Fatalf("%s the host outside the group has %d copies, want %d: %v", when, len(list), want, err)
	}
}

func TestStrayCopyIsRemovedADayAfterTwoPeersHaveReplacedIt(t *testing.T) {
	withStraySite(t, func(s *straySite) {
		s.pass(30 * 24 * time.Hour)
		s.wantStrayCopies("right after the upgrade", 1)
		s.pass(replacementAge - time.Hour)
		s.addStrayCopy() // as a leader of release 0.6 would
		s.wantStrayCopies("within the day", 2)
		s.pass(time.Hour)
		s.wantStrayCopies("after the day, with one copy that is newer than those of the peers,", 1)
	})
}

func TestStrayCopyStaysWhileOnlyOnePeerHasReplacedIt(t *testing.T) {
	withStraySite(t, func(s *straySite) {
		s.wantStrayCopies("at first", 1)
		s.pass(replacementAge)
		s.hosts.down = controltest.HostID(1)
		s.wantStrayCopies("while a peer does not answer", 1)
		s.hosts.down = ""
		s.Apply(fsm.HostPeerSet{Host: controltest.HostID(1)})
		s.wantStrayCopies("while a peer is barred", 1)
	})
}

func TestStrayCopyWithChangesThatARestoreHasLostStays(t *testing.T) {
	withStraySite(t, func(s *straySite) {
		restored, held := s.FSM.View(), s.Holdings()
		s.pass(time.Hour)
		s.addStrayCopy()
		lost := s.FSM.View().Index()
		time.Sleep(time.Hour)
		s.Restore(restored)
		s.Merge(held)
		s.pass(time.Minute)
		s.wantStrayCopies("after the restore", 2)
		s.pass(replacementAge)
		s.wantStrayCopies("a day later", 1)
		if list, _ := s.outsider.List(); list[0].Index != lost {
			s.t.Errorf("the copy at index %d is left, want that at %d", list[0].Index, lost)
		}
	})
}

func TestStrayCopyStaysOnceTheSiteHasAKey(t *testing.T) {
	withStraySite(t, func(s *straySite) {
		s.wantStrayCopies("at first", 1)
		s.pass(replacementAge)
		key, err := snapshot.NewKey()
		if err = errors.Join(err, s.Control.SetSnapshotKey(s.t.Context(), caller.Caller{Name: "op"}, api.SnapshotKey{PublicKey: key.Public()})); err != nil {
			s.t.Fatal(err)
		}
		s.wantStrayCopies("with its new sealed copy", 2)
	})
}

// handlerTransport answers requests without a network.
type handlerTransport struct{ http.Handler }

func (h handlerTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w.Result(), nil
}

func remoteOf(h http.Handler) Remote {
	return Remote{HTTPClient: func(string) *http.Client { return &http.Client{Transport: handlerTransport{h}} }}
}

func TestHostRemovesOnlyThePlainCopiesThatTheLeaderNames(t *testing.T) {
	store := NewStore(t.TempDir(), "c1")
	key, err := snapshot.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	at := func(index uint64) []byte {
		return pack(t, api.Snapshot{ClusterID: "c1", Index: index, Time: time.Unix(int64(index), 0)})
	}
	if err := errors.Join(store.Save(at(1)), store.Seal(key.Public()), store.Save(at(2)), store.Save(at(3))); err != nil {
		t.Fatal(err)
	}
	sender := hostroute.Sender{Peer: true}
	mux := hostroute.NewMux(func(*http.Request) (hostroute.Sender, bool) { return sender, true })
	Server{Store: store, Log: slog.New(slog.DiscardHandler)}.Register(mux)
	if err := remoteOf(mux).RemovePlain(t.Context(), "h", []uint64{3}); err == nil {
		t.Error("a peer that does not lead may remove copies")
	}
	sender.Leads = true
	err = remoteOf(mux).RemovePlain(t.Context(), "h", []uint64{1, 2})
	list, _ := store.List()
	var left []uint64
	for _, c := range list {
		left = append(left, c.Index)
	}
	if err != nil || !slices.Equal(left, []uint64{3, 1}) {
		t.Errorf("the copies %v are left, want 3 and the sealed 1: %v", left, err)
	}
}

func TestHostOfTheLastReleaseKeepsItsCopiesWithoutAnError(t *testing.T) {
	mux := http.NewServeMux()
	mux.Handle("GET "+pathSnapshots, http.NotFoundHandler())
	if err := remoteOf(mux).RemovePlain(t.Context(), "h", []uint64{1}); err != nil {
		t.Error(err)
	}
}
