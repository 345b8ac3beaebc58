package extents

import (
	"slices"
	"testing"

	"vcn/hostops"
)

type stamped struct {
	at, end int64
	stamp   uint64
}

func piecesOf(t *testing.T, ranges ...stamped) []hostops.Piece {
	t.Helper()
	var l Layout
	for _, r := range ranges {
		if err := l.Add(r.at, r.end, r.stamp); err != nil {
			t.Fatal(err)
		}
	}
	return l.Pieces()
}

func TestPiecesEndAtLargeHolesAndAtWindows(t *testing.T) {
	const mib = 1 << 20
	got := piecesOf(t, stamped{at: Align + 5, end: mib}, stamped{at: 2 * mib, end: 3 * mib}, stamped{at: 7 * mib, end: 65 * mib})
	want := []hostops.Piece{{At: Align, Bytes: 3*mib - Align}, {At: 7 * mib, Bytes: 25 * mib}, {At: 32 * mib, Bytes: 32 * mib}, {At: 64 * mib, Bytes: mib}}
	if !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestAVersionChangesOnlyWithTheContentOfItsPiece(t *testing.T) {
	const a, b, end = Align, 2 * Align, 2 * WindowBytes
	before := piecesOf(t, stamped{0, end, 1})
	if split := piecesOf(t, stamped{0, a, 1}, stamped{a, end, 1}); !slices.Equal(split, before) {
		t.Errorf("a split range gives %v, want %v", split, before)
	}
	for name, ranges := range map[string][]stamped{
		"a write":   {{0, a, 1}, {a, b, 2}, {b, end, 1}},
		"a discard": {{0, a, 1}, {b, end, 1}},
	} {
		if after := piecesOf(t, ranges...); after[0] == before[0] || after[0].Version == 0 || after[1] != before[1] {
			t.Errorf("after %s the pieces %v are %v", name, before, after)
		}
	}
	if got := piecesOf(t, stamped{0, a, 1}, stamped{a, b, 0}, stamped{b, end, 1}); got[0].Version != 0 || got[1] != before[1] {
		t.Errorf("with an unknown range the pieces are %v", got)
	}
}

func TestRangesOutOfOrderAreRefused(t *testing.T) {
	var l Layout
	if l.Add(Align, 2*Align, 1) != nil || l.Add(0, Align, 1) == nil {
		t.Errorf("it has %v", l.Pieces())
	}
}
