package rbd

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"vcn/hostops"
)

const (
	baselinePrefix = hostops.Mark + ".b."
	// BaselineAgeMax is how long a baseline stays without a further backup. It allows for a weekly schedule.
	BaselineAgeMax = 8 * 24 * time.Hour
	baselineTime   = "20060102T150405.000"
)

// baseline is the snapshot from which the copy for a backup was cloned. It stays until the volume's next backup, so that
// Ceph can list the changes. A note of the same name has the versions of its windows. A baseline holds overwritten data,
// so it is removed with its volume, when it is old, and when the pool's space is low.
type baseline struct{ image, name string }

func (b baseline) String() string { return b.image + "@" + b.name }

// baselineName returns a name that sorts by time.
func baselineName(t time.Time) string { return baselinePrefix + t.UTC().Format(baselineTime) }

// baselinesOf returns the baselines of an image, the oldest first.
func (s *Store) baselinesOf(image string) (out []baseline) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for b := range s.baselines {
		if b.image == image {
			out = append(out, b)
		}
	}
	slices.SortFunc(out, func(a, b baseline) int { return strings.Compare(a.name, b.name) })
	return out
}

// cloneForBackup clones a new baseline of a volume.
func (s *Store) cloneForBackup(ctx context.Context, part, original string) error {
	if all := s.baselinesOf(original); len(all) > 1 { // the later ones are left from cancelled backups
		if err := s.dropBaselines(ctx, func(b baseline) bool { return slices.Contains(all[1:], b) }); err != nil {
			return err
		}
	}
	b := baseline{image: original, name: baselineName(time.Now()) + "." + strings.ToLower(rand.Text())}
	defer func() { // not earlier, because DropBaselines could remove it before it is cloned
		s.mu.Lock()
		defer s.mu.Unlock()
		s.baselines[b] = true
	}()
	if err := s.rbd(ctx, "snap", "create", "--no-progress", b.String()); err != nil {
		return err
	}
	return s.rbd(ctx, "clone", b.String(), s.client.Pool+"/"+part)
}

// DropBaselines removes the baselines that were made before a time. The next backups of their volumes read all data.
func (s *Store) DropBaselines(ctx context.Context, before time.Time) error {
	return s.dropBaselines(ctx, func(b baseline) bool { return b.name < baselineName(before) })
}

func (s *Store) dropBaselines(ctx context.Context, match func(baseline) bool) error {
	var matching []baseline
	s.mu.Lock()
	for b := range s.baselines {
		if match(b) {
			matching = append(matching, b)
		}
	}
	s.mu.Unlock()
	for _, b := range matching {
		// There may be no note, and rados has one status for all errors. A note that stays has none of the disk's data.
		_ = s.change(ctx, nil, "rados", "rm", b.name, "--force-full", "--namespace", hostops.Mark)
		if err := s.rbd(ctx, "snap", "rm", "--no-progress", b.String()); err != nil && !errors.Is(err, hostops.ErrNotFound) {
			return fmt.Errorf("remove %s: %w", b, err)
		}
		s.mu.Lock()
		delete(s.baselines, b)
		s.mu.Unlock()
	}
	return nil
}
