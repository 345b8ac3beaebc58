package rbd

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"vcn/hostops"
)

// The monitors keep the labels, each under Ceph's ID of its image. So one call reads them all, a full pool takes
// them, and neither a clone nor a later image of the same name has one.

func (c Client) labelPrefix() string { return hostops.Mark + "/" + c.Pool + "/label/" }

// readLabels leaves the label of an image that is gone. It takes a few bytes, and its ID does not come back.
func (s *Store) readLabels(ctx context.Context) error {
	var all map[string]string
	err := s.client.read(ctx, &all, "ceph", "config-key", "dump", s.client.labelPrefix())
	for key, label := range all {
		s.labels[strings.TrimPrefix(key, s.client.labelPrefix())] = label
	}
	return err
}

// SetLabel is hostops.Volumes.
func (s *Store) SetLabel(ctx context.Context, id, label string) error {
	if err := errors.Join(hostops.CheckVolumeID(id), hostops.CheckLabel(label)); err != nil {
		return fmt.Errorf("label volume: %w", err)
	}
	release, err := s.claims.Claim(ctx, id)
	if err != nil {
		return err
	}
	defer release()
	s.mu.Lock()
	im, there := s.images[volumePrefix+id]
	s.mu.Unlock()
	if !there {
		return fmt.Errorf("label volume %s: %w", id, hostops.ErrNotFound)
	}
	return s.setLabel(ctx, im, label)
}

func (s *Store) setLabel(ctx context.Context, im image, label string) error {
	key := s.client.labelPrefix() + im.ID
	args := []string{"config-key", "set", key, "-i", "-"}
	if label == "" {
		args = []string{"config-key", "rm", key}
	}
	if err := s.change(ctx, strings.NewReader(label), "ceph", args...); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.labels[im.ID] = label; label == "" {
		delete(s.labels, im.ID)
	}
	return nil
}
