package snapshots

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"vcn/api"
	"vcn/api/snapshot"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/internal/caller"
)

// fleet is hosts with stores of their own.
type fleet struct {
	peers  []Peer
	stores map[string]*Store
	sent   int
	down   string
}

func (f *fleet) Living() []Peer { return f.peers }

func (f *fleet) List(_ context.Context, host string) ([]api.SnapshotCopy, error) {
	if host == f.down {
		return nil, errors.New("no answer")
	}
	return f.stores[host].List()
}

func (f *fleet) Send(_ context.Context, host string, file []byte) error {
	f.sent++
	return f.stores[host].Save(file)
}

func TestThreeHostsGetACopyWhenSomethingChanged(t *testing.T) {
	rig := controltest.New(t, controltest.Options{Hosts: 5})
	m, _ := rig.FSM.View().Meta()
	f := &fleet{stores: map[string]*Store{}, down: controltest.HostID(3)}
	for i := range 5 {
		id := controltest.HostID(i)
		f.peers = append(f.peers, Peer{HostID: id, InGroup: true, Votes: i < 3})
		f.stores[id] = NewStore(filepath.Join(t.TempDir(), id), m.ClusterID)
	}
	k := &Keeper{State: rig.FSM.View, Hosts: f, Log: slog.New(slog.DiscardHandler)}
	for range 2 { // the second time nothing has changed
		if err := k.Round(t.Context(), k.State()); err != nil || f.sent != 3 {
			t.Fatalf("sent %d: %v", f.sent, err)
		}
	}
	rig.Settle() // hosts report, and time passes
	if err := k.Round(t.Context(), k.State()); err != nil || f.sent != 3 {
		t.Errorf("sent %d, and nothing happened: %v", f.sent, err)
	}
	if _, err := rig.Control.Reserve(t.Context(), caller.Caller{Name: "op"}, controltest.Spec("lab", 1)); err != nil {
		t.Fatal(err)
	}
	if err := k.Round(t.Context(), k.State()); err != nil || f.sent != 6 {
		t.Errorf("sent %d after a reservation: %v", f.sent, err)
	}
	list, err := f.stores[controltest.HostID(4)].List()
	if err != nil || len(list) != 2 || list[0].Reservations != 1 || list[1].Reservations != 0 {
		t.Fatalf("the host that does not vote has %+v, %v", list, err)
	}
	file, err := os.ReadFile(list[0].File)
	if err != nil {
		t.Fatal(err)
	}
	_, state, err := snapshot.Open(file)
	if err != nil {
		t.Fatal(err)
	}
	again := fsm.New(slog.New(slog.DiscardHandler))
	if err := again.Restore(state); err != nil || again.View().ReservationCount() != 1 {
		t.Errorf("the copy does not open: %v", err)
	}
	if info, err := os.Stat(list[0].File); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("others may read it: %v, %v", info.Mode(), err)
	}
}

func TestOnlySealedCopiesGoToHostsOutsideTheGroupAndToBarredPeers(t *testing.T) {
	rig, id := controltest.New(t, controltest.Options{Hosts: 4}), controltest.HostID
	rig.Apply(fsm.HostPeerSet{Host: id(1)})
	m, _ := rig.FSM.View().Meta()
	f := &fleet{stores: map[string]*Store{}, peers: []Peer{
		{HostID: id(0), InGroup: true, Votes: true}, {HostID: id(1), InGroup: true}, {HostID: id(2), InGroup: true, NeverPeer: true}, {HostID: id(3)},
	}}
	for _, p := range f.peers {
		f.stores[p.HostID] = NewStore(t.TempDir(), m.ClusterID)
	}
	k := &Keeper{State: rig.FSM.View, Hosts: f, Log: slog.New(slog.DiscardHandler)}
	err := k.Round(t.Context(), k.State())
	if list, _ := f.stores[id(0)].List(); err != nil || f.sent != 1 || len(list) != 1 {
		t.Fatalf("%d plain copies were sent, and the voter has %d: %v", f.sent, len(list), err)
	}

	key, err := snapshot.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	rig.Apply(fsm.SnapshotKeySet{PublicKey: key.Public()})
	err = k.Round(t.Context(), k.State())
	for _, host := range []string{id(1), id(3)} {
		if list, _ := f.stores[host].List(); err != nil || len(list) != 1 || list[0].SealedTo == "" {
			t.Errorf("%s has %+v, want a sealed copy: %v", host, list, err)
		}
	}
}

func pack(t *testing.T, about api.Snapshot) []byte {
	t.Helper()
	file, err := snapshot.Pack(about, func(w io.Writer) error { _, err := io.WriteString(w, "state"); return err })
	if err != nil {
		t.Fatal(err)
	}
	return file
}

func TestStoreKeepsHoursAndDays_Slow(t *testing.T) {
	s := NewStore(filepath.Join(t.TempDir(), "s"), "c1")
	begin := time.Date(2026, 12, 1, 0, 30, 0, 0, time.UTC)
	for h := range 24 * 12 {
		if err := s.Save(pack(t, api.Snapshot{ClusterID: "c1", Time: begin.Add(time.Duration(h) * time.Hour), Index: uint64(h)})); err != nil {
			t.Fatal(err)
		}
	}
	list, err := s.List()
	if err != nil || len(list) != keepHourly+keepDaily {
		t.Fatalf("%d are kept, %v", len(list), err)
	}
	if last := list[len(list)-1].Time; last.Day() != 5 || last.Hour() != 23 {
		t.Errorf("the oldest is of %v", last)
	}
}

func TestStoreRefusesWhatIsNotWhole(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "s")
	s := NewStore(dir, "c1")
	good := pack(t, api.Snapshot{ClusterID: "c1"})
	altered := bytes.Clone(good)
	altered[len(altered)-1] ^= 1
	for name, file := range map[string][]byte{
		"nothing": nil, "text": []byte("hello\n"), "cut off": good[:len(good)-1], "altered": altered, "of another cluster": pack(t, api.Snapshot{ClusterID: "c2"}),
	} {
		if err := s.Save(file); err == nil {
			t.Errorf("it keeps a file that is %s", name)
		}
	}
	if _, err := os.Stat(dir); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("it has written something: %v", err)
	}
}

func TestALongDrainPushesOutOnlyItsOwnHours(t *testing.T) {
	drain := time.Date(2026, 12, 2, 0, 0, 0, 0, time.UTC)
	var kept []api.SnapshotCopy
	save := func(after time.Duration) {
		kept = slices.Insert(kept, 0, api.SnapshotCopy{Snapshot: api.Snapshot{Time: drain.Add(after)}})
		gone := surplus(kept, timeOfCopy)
		kept = slices.DeleteFunc(kept, func(c api.SnapshotCopy) bool { return slices.Contains(gone, c) })
	}
	for h := -15; h < 0; h++ {
		save(time.Duration(h) * time.Hour)
	}
	for m := range 500 {
		save(time.Duration(m) * time.Minute)
	}
	if during := slices.IndexFunc(kept, func(c api.SnapshotCopy) bool { return c.Time.Before(drain) }); during != keepNewest+9 || len(kept)-during != 15 {
		t.Errorf("%d are kept, %d of them from the drain", len(kept), during)
	}
}

func TestABurstKeepsTheSnapshotFromEarlierInItsHour(t *testing.T) {
	before := time.Date(2026, 12, 2, 10, 5, 0, 0, time.UTC)
	all := []time.Time{before}
	for m := range 30 {
		all = slices.Insert(all, 0, before.Add(time.Duration(10+m)*time.Minute))
	}
	if gone := surplus(all, time.Time.UTC); slices.Contains(gone, before) || len(gone) != 30-keepNewest {
		t.Errorf("these go: %v", gone)
	}
}
