package restic

import (
	"testing"

	"vcn/hostops"
	"vcn/hostops/extents"
)

func TestEachRunRereadsItsShareOfTheUnchangedPieces(t *testing.T) {
	const windows = 3 * rereadEvery
	reread := map[int64]bool{}
	for run := int64(1); run <= rereadEvery; run++ {
		for window := range int64(windows) {
			p := hostops.Piece{At: window * extents.WindowBytes, Bytes: 1, Version: 7}
			if !modificationTime(p, run).Equal(modificationTime(p, run+1)) {
				reread[window] = true
			}
		}
		if want := int(run) * windows / rereadEvery; len(reread) != want {
			t.Fatalf("after %d runs, %d pieces have been read again, want %d", run, len(reread), want)
		}
	}
}
