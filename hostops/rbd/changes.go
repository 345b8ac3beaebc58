package rbd

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"sync"

	"vcn/hostops"
	"vcn/hostops/extents"
)

// Open is hostops.Volumes. The pieces have versions if the volume is the clone of a baseline.
func (s *Store) Open(ctx context.Context, id string) (hostops.DiskReader, error) {
	name := volumePrefix + id
	im, there, err := s.look(ctx, name)
	if err == nil && !there {
		err = hostops.ErrNotFound
	}
	if err != nil {
		return nil, fmt.Errorf("open volume %s: %w", id, err)
	}
	var versions []uint64
	var comparing sync.WaitGroup
	comparing.Go(func() { versions = s.windowVersions(ctx, im) })
	layout := new(extents.Layout)
	err = s.diff(ctx, []string{name}, func(at, end int64) error { return layout.Add(at, end, 0) })
	comparing.Wait()
	if err != nil {
		return nil, fmt.Errorf("open volume %s: %w", id, err)
	}
	pieces := layout.Pieces()
	for i, p := range pieces {
		if versions != nil {
			pieces[i].Version = versions[p.At/extents.WindowBytes]
		}
	}
	reader, err := s.client.openImage(ctx, name)
	if err != nil {
		return nil, err
	}
	return openVolume{reader, pieces}, nil
}

type openVolume struct {
	*imageReader
	pieces []hostops.Piece
}

func (v openVolume) Pieces() []hostops.Piece { return v.pieces }

// windowVersions returns a version for each window of a baseline's clone, or nil for any other image.
// A window keeps the version of the previous baseline only if Ceph says that it has not changed since. All others get a
// random one. So each failure here only makes the backup read more.
func (s *Store) windowVersions(ctx context.Context, clone image) []uint64 {
	if clone.Parent == nil {
		return nil
	}
	current := baseline{image: clone.Parent.Image, name: clone.Parent.Snapshot}
	all := s.baselinesOf(current.image)
	if !slices.Contains(all, current) {
		return nil
	}
	fresh := rand.Uint64()
	versions := slices.Repeat([]uint64{fresh}, int((clone.Size+extents.WindowBytes-1)/extents.WindowBytes))
	if known, err := s.versionsSince(ctx, all[0], current, fresh); err == nil {
		copy(versions, known)
	}
	if note, err := json.Marshal(versions); err == nil && s.WriteNote(ctx, current.name, note) == nil {
		_ = s.dropBaselines(ctx, func(b baseline) bool { return b.image == current.image && b != current }) // else the next backup does it
	}
	return versions
}

// versionsSince returns the versions that were noted for the previous baseline. The windows that differ in the current
// baseline get the version fresh.
func (s *Store) versionsSince(ctx context.Context, previous, current baseline, fresh uint64) (versions []uint64, err error) {
	var note bytes.Buffer
	if err := s.client.run(ctx, nil, &note, "rados", "get", previous.name, "-", "--namespace", hostops.Mark); err != nil {
		return nil, err
	}
	if err := json.Unmarshal(note.Bytes(), &versions); err != nil || previous == current {
		return versions, err
	}
	err = s.diff(ctx, []string{current.String(), "--from-snap", previous.name}, func(at, end int64) error {
		for window := at / extents.WindowBytes; window*extents.WindowBytes < end && window < int64(len(versions)); window++ {
			versions[window] = fresh
		}
		return nil
	})
	return versions, err
}

// diff calls each with the ranges that "rbd diff" lists. There may be millions, so they are decoded as they come.
// It does not pass --whole-object, with which rbd would trust the object map. A wrong hole is lost data.
func (s *Store) diff(ctx context.Context, args []string, each func(at, end int64) error) error {
	ctx, cancel := context.WithCancel(ctx)
	r, w := io.Pipe()
	var wg sync.WaitGroup
	wg.Go(func() {
		w.CloseWithError(s.client.run(ctx, nil, w, "rbd", slices.Concat([]string{"diff"}, args, []string{"--format", "json", "--rbd-concurrent-management-ops", "64"})...))
	})
	defer wg.Wait()
	defer cancel()
	defer r.Close()
	in := json.NewDecoder(r)
	if _, err := in.Token(); err != nil { // the opening bracket
		return err
	}
	for in.More() {
		var extent struct{ Offset, Length int64 }
		if err := in.Decode(&extent); err != nil {
			return err
		}
		if err := each(extent.Offset, extent.Offset+extent.Length); err != nil {
			return err
		}
	}
	_, unclosed := in.Token()
	_, failed := io.Copy(io.Discard, r) // rbd closes the list also after an error
	return errors.Join(unclosed, failed)
}
