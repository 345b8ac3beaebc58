package hosttest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"vcn/hostops"
	"vcn/hostops/extents"
)

// BackupEnv is an empty store whose pieces have versions, and an empty repository.
type BackupEnv struct {
	// Store opens the store anew, as after a crash.
	Store   func() hostops.Volumes
	Backups hostops.Backups
	// Write and Discard change a volume as a guest does. Their ranges are multiples of extents.PieceBytes.
	Write   func(v hostops.Volume, b []byte, at int64) error
	Discard func(v hostops.Volume, at, n int64) error
	// Bytes returns all bytes of a volume, without asking the store.
	Bytes func(v hostops.Volume) []byte
}

// history is one volume with its backups.
type history struct {
	BackupEnv
	t      testing.TB
	random *rand.ChaCha8
	store  hostops.Volumes
	volume hostops.Volume
	made   int // volumes
	ids    []string
}

func newHistory(t testing.TB, e BackupEnv, seed uint64, sizeBytes int64) *history {
	h := &history{BackupEnv: e, t: t, random: rand.NewChaCha8([32]byte([]byte(fmt.Sprintf("%032d", seed)))), store: e.Store()}
	h.volume = h.ensure(hostops.VolumeSpec{SizeBytes: sizeBytes})
	return h
}

func (h *history) must(err error) {
	h.t.Helper()
	if err != nil {
		h.t.Fatal(err)
	}
}

func (h *history) below(n int64) int64 { return rand.New(h.random).Int64N(n) }

// ensure makes a volume with a new ID, unless the specification has one.
func (h *history) ensure(s hostops.VolumeSpec) hostops.Volume {
	h.t.Helper()
	if s.ID == "" {
		h.made++
		s.ID = fmt.Sprint("history-", h.made)
	}
	v, err := h.store.Ensure(h.t.Context(), s)
	h.must(err)
	return v
}

func (h *history) remove(v hostops.Volume) { h.must(h.store.Remove(h.t.Context(), v.ID)) }

func (h *history) snapshot() hostops.Volume {
	return h.ensure(hostops.VolumeSpec{SizeBytes: h.volume.SizeBytes, Copy: h.volume.ID, ForBackup: true})
}

// pull copies the volume as another store would get it.
func (h *history) pull() hostops.Volume {
	return h.ensure(hostops.VolumeSpec{SizeBytes: h.volume.SizeBytes,
		Fill: func(ctx context.Context, w io.WriterAt) error { return h.store.Read(ctx, h.volume.ID, w) }})
}

func (h *history) write(at, n int64) {
	b := extents.Buffer(int(n))
	_, _ = h.random.Read(b) // it never fails
	h.must(h.Write(h.volume, b, at))
}

// place returns a range around a multiple of half a window. So ranges overlap often, and some cross a window's end.
func (h *history) place() (at, n int64) {
	const block, step = extents.PieceBytes, extents.WindowBytes / 2
	at = max(0, h.below(h.volume.SizeBytes/step+1)*step+(h.below(8)-4)*block)
	n = (1 + h.below(6)) * block
	return min(at, h.volume.SizeBytes-n), n
}

// watchedDisk counts the bytes that are read, and may have other pieces than its store says.
type watchedDisk struct {
	hostops.DiskReader
	pieces    []hostops.Piece
	breaks    bool
	readBytes atomic.Int64
}

func (d *watchedDisk) Pieces() []hostops.Piece { return d.pieces }

func (d *watchedDisk) ReadAt(b []byte, at int64) (int, error) {
	if d.breaks {
		return 0, errBroken
	}
	d.readBytes.Add(int64(len(b)))
	return d.DiskReader.ReadAt(b, at)
}

// save backs up a copy. prepare may change the disk first.
func (h *history) save(copied hostops.Volume, prepare func(*watchedDisk)) *watchedDisk {
	h.t.Helper()
	opened, err := h.store.Open(h.t.Context(), copied.ID)
	h.must(err)
	defer opened.Close()
	disk := &watchedDisk{DiskReader: opened, pieces: slices.Clone(opened.Pieces())}
	if prepare != nil {
		prepare(disk)
	}
	id, _, err := h.Backups.Save(h.t.Context(), hostops.Backup{Site: "here", VolumeID: "data", SizeBytes: copied.SizeBytes, Time: time.Now()}, disk)
	if err == nil {
		h.ids = append(h.ids, id)
	} else if !disk.breaks || !errors.Is(err, errBroken) {
		h.t.Fatal(err)
	}
	return disk
}

// restores reports whether the latest backup has the bytes of a copy. It removes the copy.
func (h *history) restores(copied hostops.Volume) bool {
	h.t.Helper()
	id := h.ids[len(h.ids)-1]
	image, err := RawImage(h.t.Context(), func(ctx context.Context, w io.WriterAt) error { return h.Backups.Load(ctx, id, w) }, copied.SizeBytes)
	h.must(err)
	defer h.remove(copied)
	return bytes.Equal(image, h.Bytes(copied))
}

// events returns what may happen between two backups, beside writes.
func (h *history) events() []event {
	return []event{
		{"nothing", func() {}},
		{"a discard", func() {
			at, n := h.place()
			h.must(h.Discard(h.volume, at, min(n<<h.below(9), h.volume.SizeBytes-at)))
		}},
		{"a resize", func() {
			h.volume = h.ensure(hostops.VolumeSpec{ID: h.volume.ID, SizeBytes: h.volume.SizeBytes + 12*mib})
		}},
		{"a move", func() {
			moved := h.pull()
			h.remove(h.volume)
			h.volume = moved
		}},
		{"a crash before the backup", func() {
			copied := h.snapshot()
			h.store = h.Store()
			h.remove(copied)
		}},
		{"a crash during the backup", func() {
			copied := h.snapshot()
			h.save(copied, func(d *watchedDisk) { d.breaks = true })
			h.store = h.Store()
			h.remove(copied)
		}},
		{"a prune", func() {
			if last := len(h.ids) - 1; last >= 0 {
				i := max(0, last-int(h.below(2)))
				h.must(errors.Join(h.Backups.Forget(h.t.Context(), h.ids[i:i+1]), h.Backups.PruneFully(h.t.Context())))
				h.ids = slices.Delete(h.ids, i, i+1)
			}
		}},
		{"two backups through another store", func() {
			for range 2 { // the second copy may get the blocks of the first
				h.write(0, extents.PieceBytes)
				copied := h.pull()
				if h.save(copied, nil); !h.restores(copied) {
					h.t.Fatal("the backup of a pulled copy differs from it")
				}
			}
		}},
	}
}

type event struct {
	name string
	play func()
}

// TestBackupHistory plays each kind of event so many times, in random order and between random writes. After each it
// makes a backup, which must restore to the bytes of its snapshot. In the end it checks that unchanged pieces are
// skipped, and that the comparison notices a change that the store has missed.
func TestBackupHistory(t *testing.T, e BackupEnv, seed uint64, times int) {
	h := newHistory(t, e, seed, 2*extents.WindowBytes+8*mib)
	events := slices.Repeat(h.events(), times)
	rand.New(h.random).Shuffle(len(events), func(i, j int) { events[i], events[j] = events[j], events[i] })
	for round, event := range events {
		for range 1 + h.below(3) {
			h.write(h.place())
		}
		event.play()
		copied := h.snapshot()
		h.write(h.place()) // this belongs to the next backup
		if h.save(copied, nil); !h.restores(copied) {
			t.Fatalf("in round %d, after %s, the backup differs from its snapshot", round, event.name)
		}
	}
	h.checkMissedChange()
	h.remove(h.volume)
}

// checkMissedChange changes two windows, and gives their pieces the old versions. A backup reads at most one of two
// neighbouring windows again, so it has to be wrong.
func (h *history) checkMissedChange() {
	change := func() {
		h.write(0, extents.PieceBytes)
		h.write(extents.WindowBytes, extents.PieceBytes)
	}
	backUp := func(prepare func(*watchedDisk)) (disk *watchedDisk, equal bool) {
		copied := h.snapshot()
		return h.save(copied, prepare), h.restores(copied)
	}
	change()
	before, _ := backUp(nil)
	same, equal := backUp(nil)
	if !equal || !slices.Equal(same.pieces, before.pieces) || slices.ContainsFunc(same.pieces, func(p hostops.Piece) bool { return p.Version == 0 }) {
		h.t.Fatalf("without a change, the pieces %v become %v; the backup is right: %t", before.pieces, same.pieces, equal)
	}
	change()
	if _, equal := backUp(func(d *watchedDisk) { d.pieces = before.pieces }); equal {
		h.t.Error("a planted missed change goes unnoticed, or the backup has read unchanged pieces")
	}
}

// BenchmarkChangedBackup backs up a full volume, changes a hundredth of it in three places, and backs it up again.
// Each time includes the snapshot.
func BenchmarkChangedBackup(b *testing.B, e BackupEnv, sizeBytes int64) {
	const places = 3
	for b.Loop() {
		h := newHistory(b, e, rand.Uint64(), sizeBytes)
		for at := int64(0); at < sizeBytes; at += extents.WindowBytes {
			h.write(at, extents.WindowBytes)
		}
		backUp := func() (seconds, readBytes float64) {
			began := time.Now()
			copied := h.snapshot()
			defer h.remove(copied)
			disk := h.save(copied, nil)
			return time.Since(began).Seconds(), float64(disk.readBytes.Load())
		}
		firstSeconds, firstBytes := backUp()
		blocks := sizeBytes / extents.PieceBytes
		for range places {
			h.write(h.below(blocks-blocks/100)*extents.PieceBytes, max(blocks/100/places, 1)*extents.PieceBytes)
		}
		seconds, readBytes := backUp()
		b.ReportMetric(firstSeconds, "first-s")
		b.ReportMetric(seconds, "second-s")
		b.ReportMetric(seconds/firstSeconds, "time-x-first")
		b.ReportMetric(readBytes/firstBytes, "read-x-first")
		h.remove(h.volume)
	}
}
