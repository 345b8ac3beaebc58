package fsm

import (
	"bytes"
	"io"
	"maps"
	"testing"

	"vcn/api"
	"vcn/fsm/model"
)

func TestDigestTellsOfForgottenHosts(t *testing.T) {
	w := formed(t)
	digest := func() string {
		t.Helper()
		d, err := w.f.View().Digest()
		if err != nil {
			t.Fatal(err)
		}
		return d
	}
	before := digest()
	w.must(HostRegister{testHost("d", api.ClassCompute)})
	w.forget("d")
	if digest() == before {
		t.Error("a copy from before the host came counts as new, and would let it in again")
	}
}

func tableDigests(t *testing.T, f *FSM) map[string]string {
	t.Helper()
	digests, err := f.View().TableDigests(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return digests
}

func TestTableDigestsCoverEveryStoredTable(t *testing.T) {
	empty := tableDigests(t, New(quiet()))
	for _, table := range tables {
		if table.derived {
			continue
		}
		row, err := table.read([]byte("{}"))
		if err != nil {
			t.Fatal(err)
		}
		f := New(quiet())
		f.db.table(table.name).tree(0).Set(entry{"a key", row})
		digests := tableDigests(t, f)
		if digests[table.name] == empty[table.name] {
			t.Errorf("a row of %s does not change its digest", table.name)
		}
		digests[table.name] = empty[table.name]
		if !maps.Equal(digests, empty) {
			t.Errorf("a row of %s changes the digests of other tables", table.name)
		}
	}
}

func TestTableDigestsSurviveASnapshotThatChangesBytes(t *testing.T) {
	w := formed(t)
	row := &model.Reservation{ID: "r", State: api.StateEnded}
	row.Spec.Rolls = []string{}
	w.f.db.table(tabReservations.name()).put(row)
	restored := &world{t: t, f: New(quiet())}
	if err := restored.f.Restore(io.NopCloser(bytes.NewReader(w.bytes()))); err != nil {
		t.Fatal(err)
	}
	if bytes.Equal(w.bytes(), restored.bytes()) {
		t.Fatal("the row comes back byte for byte, so it shows nothing")
	}
	if !maps.Equal(tableDigests(t, w.f), tableDigests(t, restored.f)) {
		t.Error("a peer that has restored a snapshot has other digests")
	}
}

func BenchmarkTableDigests(b *testing.B) {
	view := usualCrowd(b).f.View()
	var snapshot bytes.Buffer
	if err := view.WriteSnapshot(&snapshot); err != nil {
		b.Fatal(err)
	}
	b.SetBytes(int64(snapshot.Len()))
	for b.Loop() {
		if _, err := view.TableDigests(b.Context()); err != nil {
			b.Fatal(err)
		}
	}
}
