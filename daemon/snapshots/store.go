package snapshots

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"vcn/api"
	"vcn/api/snapshot"
	"vcn/internal/durable"
)

// Suffix ends the name of a snapshot's file.
const Suffix = ".vcnsnapshot"

// Store is a host's directory of snapshots.
type Store struct {
	dir     string
	cluster string     // id
	writing sync.Mutex // else Seal could bring back a file that Save has removed
}

// NewStore keeps snapshots of one cluster of hosts in a directory, which it makes when
// there is something to keep.
func NewStore(dir, clusterID string) *Store { return &Store{dir: dir, cluster: clusterID} }

// Save keeps a snapshot, whole or not at all, and removes those that are too old. It
// refuses what is damaged or of another cluster of hosts.
func (s *Store) Save(file []byte) error {
	about, state, err := snapshot.Open(file)
	if err != nil {
		return fmt.Errorf("keep snapshot: %w", err)
	}
	if err := state.Close(); err != nil {
		return fmt.Errorf("keep snapshot: %w", err)
	}
	if about.ClusterID != s.cluster {
		return fmt.Errorf("keep snapshot: it is of cluster %s, and this host belongs to %s", about.ClusterID, s.cluster)
	}
	s.writing.Lock()
	defer s.writing.Unlock()
	if err := os.MkdirAll(s.dir, 0o700); err != nil {
		return fmt.Errorf("keep snapshot: %w", err)
	}
	name := fmt.Sprintf("%s-%d%s", about.Time.UTC().Format("20060102T150405Z"), about.Index, Suffix)
	if err := durable.WriteFile(filepath.Join(s.dir, name), file, 0o600); err != nil {
		return fmt.Errorf("keep snapshot: %w", err)
	}
	return s.prune()
}

// Seal replaces each plain snapshot by one that is sealed to a public key.
func (s *Store) Seal(publicKey string) error {
	s.writing.Lock()
	defer s.writing.Unlock()
	all, failed := s.List()
	for _, c := range all {
		if c.SealedTo != "" || c.ClusterID != s.cluster {
			continue
		}
		file, err := os.ReadFile(c.File)
		if err == nil {
			file, err = snapshot.Seal(file, publicKey)
		}
		if err == nil {
			err = durable.WriteFile(c.File, file, 0o600)
		}
		if err != nil {
			failed = errors.Join(failed, fmt.Errorf("%s: %w", c.File, err))
		}
	}
	return failed
}

// RemovePlain removes the plain snapshots of this cluster of hosts that have one of these indexes.
func (s *Store) RemovePlain(indexes []uint64) error {
	s.writing.Lock()
	defer s.writing.Unlock()
	all, failed := s.List()
	for _, c := range all {
		if c.SealedTo == "" && c.ClusterID == s.cluster && slices.Contains(indexes, c.Index) {
			failed = errors.Join(failed, os.Remove(c.File))
		}
	}
	return failed
}

// List describes the snapshots that are kept here, newest first.
func (s *Store) List() ([]api.SnapshotCopy, error) {
	names, err := os.ReadDir(s.dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("list snapshots: %w", err)
	}
	var out []api.SnapshotCopy
	for _, n := range names {
		path := filepath.Join(s.dir, n.Name())
		if !strings.HasSuffix(path, Suffix) {
			continue
		}
		f, err := os.Open(path)
		if err != nil {
			return nil, fmt.Errorf("list snapshots: %w", err)
		}
		about, err := snapshot.About(f)
		f.Close()
		if err != nil {
			continue // somebody else's, or of a newer vcnd
		}
		out = append(out, api.SnapshotCopy{Snapshot: about, File: path})
	}
	slices.SortFunc(out, func(a, b api.SnapshotCopy) int { return b.Time.Compare(a.Time) })
	return out, nil
}

func (s *Store) prune() error {
	all, err := s.List()
	if err != nil {
		return err
	}
	for _, c := range surplus(all, timeOfCopy) {
		err = errors.Join(err, os.Remove(c.File))
	}
	return err
}

func timeOfCopy(c api.SnapshotCopy) time.Time { return c.Time }
