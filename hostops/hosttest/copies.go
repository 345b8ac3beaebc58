package hosttest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"vcn/hostops"
	"vcn/hostops/extents"
	"vcn/internal/pause"
)

// sample is a content. A fake keeps its first eight bytes.
func sample(_ context.Context, w io.WriterAt) error {
	b := extents.Buffer(extents.Align)
	copy(b, "a record")
	_, err := w.WriteAt(b, 0)
	return err
}

// RawImage returns all bytes of a disk. It fails unless the content is written in order, and within the size.
func RawImage(ctx context.Context, content hostops.Content, sizeBytes int64) ([]byte, error) {
	image, written := make([]byte, sizeBytes), int64(0)
	err := content(ctx, extents.WriterAt(func(b []byte, at int64) (int, error) {
		if at < written || at+int64(len(b)) > sizeBytes {
			return 0, fmt.Errorf("%d bytes at %d come after %d, of %d in all", len(b), at, written, sizeBytes)
		}
		written = at + int64(len(b))
		return copy(image[at:], b), nil
	}))
	return image, err
}

// checkSample checks that a content is the sample, and nothing else.
func checkSample(t *testing.T, ctx context.Context, content hostops.Content, sizeBytes int64) {
	t.Helper()
	if image, err := RawImage(ctx, content, sizeBytes); err != nil || string(bytes.TrimRight(image, "\x00")) != "a record" {
		t.Errorf("it has %.40q: %v", image, err)
	}
}

// Disk is a hostops.DiskReader that has the same data in each of its pieces.
type Disk struct {
	Data    []byte
	Offsets []int64      // of the pieces
	OnRead  func() error // is called before each read, if it is set
}

// ReadAt reads from one piece.
func (d Disk) ReadAt(b []byte, at int64) (int, error) {
	if d.OnRead != nil {
		if err := d.OnRead(); err != nil {
			return 0, err
		}
	}
	for _, p := range d.Pieces() {
		if at >= p.At && at < p.End() {
			return bytes.NewReader(d.Data).ReadAt(b, at-p.At)
		}
	}
	return 0, fmt.Errorf("a read at %d is in no piece", at)
}

// Pieces returns pieces without versions.
func (d Disk) Pieces() (pieces []hostops.Piece) {
	for _, at := range d.Offsets {
		pieces = append(pieces, hostops.Piece{At: at, Bytes: int64(len(d.Data))})
	}
	return pieces
}

// Close does nothing.
func (Disk) Close() error { return nil }

// SampleDisk returns a disk with a few bytes at its beginning. onRead may be nil.
func SampleDisk(onRead func() error) Disk {
	return Disk{Data: []byte("a record"), Offsets: []int64{0}, OnRead: onRead}
}

var errBroken = errors.New("the source breaks off")

func brokenSample(ctx context.Context, w io.WriterAt) error {
	return errors.Join(sample(ctx, w), errBroken)
}

func volumeFill(t *testing.T, ctx context.Context, e VolumesEnv) {
	s := hostops.VolumeSpec{ID: "moved", SizeBytes: 16 * mib, Fill: brokenSample}
	if _, err := e.Volumes.Ensure(ctx, s); !errors.Is(err, errBroken) || volume(t, ctx, e, s.ID) != nil {
		t.Fatalf("a content that breaks off: %v, and the volume is %+v", err, volume(t, ctx, e, s.ID))
	}
	if err := e.Volumes.Flush(ctx, s.ID); !errors.Is(err, hostops.ErrNotFound) {
		t.Errorf("Flush of nothing: %v", err)
	}
	s.Fill = sample
	v := ensureVolume(t, ctx, e, s)
	if err := e.Volumes.Flush(ctx, s.ID); err != nil {
		t.Errorf("Flush: %v", err)
	}
	checkSample(t, ctx, func(ctx context.Context, w io.WriterAt) error { return e.Volumes.Read(ctx, s.ID, w) }, v.SizeBytes)
	disk, err := e.Volumes.Open(ctx, s.ID)
	if err != nil {
		t.Fatal(err)
	}
	defer disk.Close()
	checkSample(t, ctx, func(_ context.Context, w io.WriterAt) error {
		for _, p := range disk.Pieces() {
			b := extents.Buffer(int(p.Bytes))
			_, unread := disk.ReadAt(b, p.At)
			if _, err := w.WriteAt(b, p.At); unread != nil || err != nil {
				return errors.Join(unread, err)
			}
		}
		return nil
	}, v.SizeBytes)
}

func domainMirror(t *testing.T, ctx context.Context, e DomainsEnv) {
	s := e.Spec("frontend", 2)
	s.Disk, s.Data = e.Disk(t), []hostops.DataDisk{{Serial: "homes", Disk: e.Disk(t)}}
	to := []hostops.DataDisk{{Disk: e.Disk(t)}, {Serial: "homes", Disk: e.Disk(t)}}
	ends := func(what string, err, want error, mirrors int) {
		t.Helper()
		state, failed := e.Mirrors.Mirrored(ctx, s.Reservation, s.Node)
		for failed == nil && state.Disks > 0 && !state.Ready && pause.For(ctx, 10*time.Millisecond) {
			state, failed = e.Mirrors.Mirrored(ctx, s.Reservation, s.Node)
		}
		if !errors.Is(err, want) || failed != nil || state.Disks != mirrors {
			t.Fatalf("%s: %v, want %v. Then it has %+v (%v), want %d mirrors", what, err, want, state, failed, mirrors)
		}
	}
	ends("Pivot of a machine that is absent", e.Mirrors.Pivot(ctx, s.Reservation, s.Node, to), nil, 0)
	ensureDomain(t, ctx, e, s)
	ends("Mirror of another generation", e.Mirrors.Mirror(ctx, s.Reservation, s.Node, 1, to, 0), hostops.ErrNotFound, 0)
	ends("Mirror", e.Mirrors.Mirror(ctx, s.Reservation, s.Node, 2, to, 100*mib), nil, 2)
	ends("Unmirror", e.Mirrors.Unmirror(ctx, s.Reservation, s.Node), nil, 0)
	ends("Pivot without a mirror", e.Mirrors.Pivot(ctx, s.Reservation, s.Node, to), hostops.ErrStale, 0)
	ends("Mirror, again", e.Mirrors.Mirror(ctx, s.Reservation, s.Node, 2, to, 0), nil, 2)
	ends("Hold", e.Mirrors.Hold(ctx, s.Reservation, s.Node, 2), nil, 2)
	ends("Ensure", e.Domains.Ensure(ctx, s), nil, 2)
	if d := domain(t, ctx, e, s); d.State != hostops.DomainPaused || !d.Held {
		t.Errorf("a machine that is held is %+v", d)
	}
	for range 2 {
		ends("Pivot", e.Mirrors.Pivot(ctx, s.Reservation, s.Node, to), nil, 0)
	}
	ends("Resume", e.Domains.Resume(ctx, s.Reservation, s.Node), nil, 0)
	if d := domain(t, ctx, e, s); d.State != hostops.DomainRunning || d.Held || len(d.Data) != 1 {
		t.Errorf("after the switch it is %+v", d)
	}
}

// TestBackups checks the contract of hostops.Backups, with an empty repository.
func TestBackups(t *testing.T, r hostops.Backups) {
	ctx, began := t.Context(), time.Date(2030, 10, 8, 9, 0, 0, 0, time.UTC)
	b := hostops.Backup{Site: "here", Project: "studio", Volume: "mine.homes", SizeBytes: 4 * mib, Time: began}
	if _, _, err := r.Save(ctx, b, SampleDisk(func() error { return errBroken })); !errors.Is(err, errBroken) {
		t.Errorf("a content that breaks off: %v", err)
	}
	var ids []string
	for i, scheduled := range []bool{false, true, true} {
		b.Time, b.Scheduled = began.Add(time.Duration(i)*time.Hour), scheduled
		if scheduled {
			b.KeptUntil = b.Time.AddDate(0, 0, 7)
		}
		id, _, err := r.Save(ctx, b, SampleDisk(nil))
		if err != nil {
			t.Fatal(err)
		}
		ids, b.VolumeID = append(ids, id), "h-1" // the first has none, like those of release 0.3
	}
	for _, forget := range [][]string{nil, {strings.Repeat("f", 64), ids[1]}, {ids[1]}} {
		if err := r.Forget(ctx, forget); err != nil {
			t.Errorf("Forget %v: %v", forget, err)
		}
	}
	all, err := r.List(ctx, "studio")
	if err != nil || len(all) != 2 || all[0].ID[:8] != ids[0][:8] || all[0].Scheduled || all[0].VolumeID != "" {
		t.Fatalf("of %v, the first and the last stay: %+v, %v", ids, all, err)
	}
	if b.ID = all[1].ID; all[1] != b || b.ID[:8] != ids[2][:8] {
		t.Errorf("the last is %+v, want %+v", all[1], b)
	}
	if others, err := r.List(ctx, "forge"); err != nil || len(others) != 0 {
		t.Errorf("another project has %+v: %v", others, err)
	}
	for _, b := range all {
		checkSample(t, ctx, func(ctx context.Context, w io.WriterAt) error { return r.Load(ctx, b.ID, w) }, b.SizeBytes)
	}
	if err := r.Load(ctx, ids[1], nil); !errors.Is(err, hostops.ErrNotFound) {
		t.Errorf("Load of what is forgotten: %v", err)
	}
	checkStateBackups(t, r, all)
}

// checkStateBackups checks that snapshots of the control state stay apart from the backups of volumes.
func checkStateBackups(t *testing.T, r hostops.Backups, volumes []hostops.Backup) {
	ctx := t.Context()
	want := hostops.StateBackup{Site: volumes[0].Site, Time: volumes[0].Time, Index: 1<<40 + 7, Content: "c0ffee"}
	id, err := r.SaveState(ctx, want, []byte("sealed"))
	if err != nil {
		t.Fatal(err)
	}
	states, err := r.ListStates(ctx, want.Site)
	if err != nil || len(states) != 1 {
		t.Fatalf("the site has the states %+v: %v", states, err)
	}
	want.ID = states[0].ID
	if states[0] != want || !strings.HasPrefix(want.ID, id) {
		t.Errorf("state %s is %+v, want %+v", id, states[0], want)
	}
	if others, err := r.ListStates(ctx, "elsewhere"); err != nil || len(others) != 0 {
		t.Errorf("another site has the states %+v: %v", others, err)
	}
	if all, err := r.List(ctx, ""); err != nil || len(all) != len(volumes) {
		t.Errorf("beside a state, the backups of volumes are %+v: %v", all, err)
	}
	if err := r.Load(ctx, id, nil); !errors.Is(err, hostops.ErrNotFound) {
		t.Errorf("Load of a state: %v", err)
	}
	if err := r.Forget(ctx, []string{id}); err != nil {
		t.Fatal(err)
	}
	if states, err := r.ListStates(ctx, want.Site); err != nil || len(states) != 0 {
		t.Errorf("after Forget, the site has the states %+v: %v", states, err)
	}
}
