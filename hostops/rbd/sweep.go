package rbd

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"vcn/hostops"
)

// readImages lists the pool. It leaves out an image that is half removed: Ceph names it, but cannot open it.
func (s *Store) readImages(ctx context.Context) error {
	var names []string
	if err := s.client.read(ctx, &names, "rbd", "ls"); err != nil {
		return err
	}
	// The long list saves a call for each image. It fails if one of them does, but still has the others.
	var long bytes.Buffer
	var images []struct {
		ID, Image, Snapshot string
		Size                int64
	}
	_ = s.client.run(ctx, nil, &long, "rbd", "ls", "--long", "--format", "json")
	_ = json.Unmarshal(long.Bytes(), &images)
	for _, im := range images {
		if im.Snapshot == "" && im.ID != "" && ours(im.Image) {
			s.images[im.Image] = image{ID: im.ID, Size: im.Size}
		} else if strings.HasPrefix(im.Snapshot, baselinePrefix) && ours(im.Image) {
			s.baselines[baseline{image: im.Image, name: im.Snapshot}] = true
		}
	}
	for _, name := range names {
		if strings.HasPrefix(name, partPrefix) {
			s.parts = append(s.parts, name)
		} else if _, listed := s.images[name]; !listed && ours(name) {
			if _, _, err := s.look(ctx, name); err != nil {
				return err
			}
		}
	}
	return s.readHidden(ctx)
}

func ours(name string) bool { return strings.HasPrefix(name, hostops.Mark+".") }

// readHidden notes the size of each image in Ceph's trash, where the hidden parents are.
func (s *Store) readHidden(ctx context.Context) error {
	var trash []struct{ ID string }
	if err := s.client.read(ctx, &trash, "rbd", "trash", "ls", "--all"); err != nil {
		return err
	}
	hidden := map[string]int64{}
	for _, t := range trash {
		s.mu.Lock()
		im := image{Size: s.hidden[t.ID]}
		s.mu.Unlock()
		if im.Size == 0 {
			if err := s.client.read(ctx, &im, "rbd", "info", "--image-id", t.ID); err != nil && !errors.Is(err, hostops.ErrNotFound) {
				return err
			}
		}
		hidden[t.ID] = im.Size
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.hidden = hidden
	return nil
}

// halfRemoved returns the IDs of images whose removal was given up. They are the entries of the trash that rbd does not list.
func (s *Store) halfRemoved(ctx context.Context) (ids []string, err error) {
	var keys bytes.Buffer
	_ = s.client.run(ctx, nil, &keys, "rados", "listomapkeys", "rbd_trash") // a new pool has no trash
	if err := s.readHidden(ctx); err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	known := maps.Clone(s.hidden)
	for _, im := range s.images { // Remove is at work, or is called again
		known[im.ID] = im.Size
	}
	for key := range strings.FieldsSeq(keys.String()) {
		id := strings.TrimPrefix(key, "id_")
		if _, is := known[id]; !is {
			ids = append(ids, id)
		}
	}
	return ids, nil
}

// Sweep removes images that are half made or half removed, and counts the hidden parents anew. That may take
// hours, so Open does not do it. An image whose program was killed is busy for half a minute.
func (s *Store) Sweep(ctx context.Context) error {
	s.mu.Lock()
	parts := slices.Clone(s.parts)
	s.mu.Unlock()
	var failed error
	for _, part := range parts {
		failed = errors.Join(failed, s.remove(ctx, part))
	}
	halfRemoved, err := s.halfRemoved(ctx)
	for _, id := range halfRemoved { // by ID, because a new image may have the name
		if err := s.rbd(ctx, "trash", "rm", "--no-progress", "--force", id); err != nil && !errors.Is(err, hostops.ErrNotFound) {
			failed = errors.Join(failed, fmt.Errorf("image %s: %w", id, err))
		}
	}
	return errors.Join(failed, err)
}
