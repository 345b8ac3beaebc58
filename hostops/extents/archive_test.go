package extents

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"testing"

	"vcn/hostops"
)

// run is data at a place of a disk.
type run struct{ at, n int64 }

func contentOf(runs ...run) hostops.Content {
	return func(_ context.Context, w io.WriterAt) error {
		for _, r := range runs {
			b := make([]byte, r.n)
			_, _ = rand.NewChaCha8([32]byte{byte(r.at), byte(r.n)}).Read(b) // it never fails
			if _, err := w.WriteAt(b, r.at); err != nil {
				return err
			}
		}
		return nil
	}
}

func TestAnArchiveGivesItsDiskBack(t *testing.T) {
	const size = 2*MemberBytesMax + 512
	for name, runs := range map[string][]run{
		"empty":               nil,
		"first and last byte": {{0, 1}, {size - 1, 1}},
		"across members":      {{MemberBytesMax - 100, MemberBytesMax + 300}},
		"up to a member":      {{MemberBytesMax - 100, 100}, {MemberBytesMax, 7}},
		"around cells":        {{5, 5}, {cellBytes - 1, 1}, {3*cellBytes - headerBytes - 3, 3}, {4 * cellBytes, 9}, {7*cellBytes - 1, 2}},
		"before a limit":      {{MemberBytesMax - 2*headerBytes, 1}, {MemberBytesMax - 2, 1}, {MemberBytesMax + cellBytes, 1}},
		"with empty writes":   {{0, 0}, {Align, 9}, {BufferBytes, 0}, {BufferBytes, 1}, {size - 512, 0}},
	} {
		want, got := &disk{b: make([]byte, size)}, &disk{b: make([]byte, size)}
		var archive bytes.Buffer
		err := errors.Join(contentOf(runs...)(t.Context(), want), Archive(t.Context(), &archive, contentOf(runs...), size))
		if most := want.written + (len(runs)+1)*3*cellBytes; archive.Len() > most {
			t.Errorf("%s: %d bytes of data take %d", name, want.written, archive.Len())
		}
		if err := errors.Join(err, Unarchive(t.Context(), got, &archive, size)); err != nil || !bytes.Equal(got.b, want.b) {
			t.Errorf("%s: it has other bytes: %v", name, err)
		}
		if got.written > want.written+2*len(runs)*PieceBytes {
			t.Errorf("%s: %d bytes of data come back as %d", name, want.written, got.written)
		}
	}
}

func TestAnArchiveThatIsNotWholeIsRefused(t *testing.T) {
	const size, block = 8 * BufferBytes, 512
	var archive bytes.Buffer
	if err := Archive(t.Context(), &archive, contentOf(run{0, Align}, run{size / 2, Align}), size); err != nil {
		t.Fatal(err)
	}
	whole, first := archive.Bytes(), cellBytes
	for name, broken := range map[string][]byte{
		"nothing":              nil,
		"half a member":        whole[:first/2],
		"one of two members":   whole[:first],
		"no end mark":          whole[:3*first],
		"a member twice":       append(bytes.Clone(whole[:first]), whole...),
		"a piece that is lost": append(bytes.Clone(whole[:2*block]), whole[3*block:]...),
		"a raw image":          bytes.Repeat([]byte{1}, size),
	} {
		if err := Unarchive(t.Context(), &disk{b: make([]byte, size)}, bytes.NewReader(broken), size); err == nil {
			t.Errorf("it takes %s", name)
		}
	}
	for _, other := range []int64{size / 2, size - 1, size + 1} {
		if err := Unarchive(t.Context(), &disk{b: make([]byte, size+1)}, bytes.NewReader(whole), other); err == nil {
			t.Errorf("it takes the archive for a disk of %d bytes", other)
		}
	}
}

func TestArchiveFailsWithItsContentOrItsWriter(t *testing.T) {
	for name, runs := range map[string][]run{"out of order": {{Align, 1}, {0, 1}}, "beyond the end": {{BufferBytes, 1}}} {
		if err := Archive(t.Context(), io.Discard, contentOf(runs...), BufferBytes); err == nil {
			t.Errorf("it takes data %s", name)
		}
	}
	r, w := io.Pipe()
	r.Close()
	for _, runs := range [][]run{nil, {{0, 1}}, {{0, 1}, {1 << 30, 1}, {2 << 30, 1}, {3 << 30, 1}}} {
		if err := Archive(t.Context(), w, contentOf(runs...), 1<<40); !errors.Is(err, io.ErrClosedPipe) {
			t.Errorf("%d runs into a closed pipe: %v", len(runs), err)
		}
	}
}

func TestNewDataInAHoleMovesLaterDataByWholeCells(t *testing.T) {
	var before, after bytes.Buffer
	first, last := run{Align, 70_000}, run{20<<20 + Align, 90_000}
	err := errors.Join(Archive(t.Context(), &before, contentOf(first, last), 1<<30),
		Archive(t.Context(), &after, contentOf(first, run{9<<20 + Align, 700_000}, last), 1<<30))
	added := after.Len() - before.Len()
	if err != nil || added%cellBytes != 0 {
		t.Fatalf("it adds %d bytes: %v", added, err)
	}
	if rest := slices.Delete(after.Bytes(), cellBytes, cellBytes+added); !bytes.Equal(rest, before.Bytes()) {
		t.Error("the other members have changed")
	}
}
