package cluster

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"sync"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
)

// stableSealKey names an empty message in the stable store, sealed with the host's key. It says that
// the log is sealed, and tells the right key from a wrong one.
var stableSealKey = []byte("vcn-seal")

// sealStore is Raft's log, stable store and snapshots in files. It seals what it writes and opens what
// it reads, so Raft, the network and the state machine see plain text only.
type sealStore struct {
	disk  files
	snaps *raft.FileSnapshotStore

	mu  sync.RWMutex // Seal writes; it replaces the files
	db  *raftboltdb.BoltStore
	key *sealKey // nil until the data is sealed
}

// loadKey reads the key if the data is sealed.
func (s *sealStore) loadKey() error {
	proof, err := s.db.Get(stableSealKey)
	if errors.Is(err, raftboltdb.ErrKeyNotFound) {
		return nil
	} else if err != nil {
		return fmt.Errorf("open raft data: %w", err)
	}
	if s.key, err = readSealKey(s.disk.keyFile); err == nil {
		if _, err = s.key.open(proof, 0, 0); err == nil {
			return nil
		}
		err = fmt.Errorf("%s holds another key", s.disk.keyFile)
	}
	return fmt.Errorf("%w, and its key is not there: %w. Put this host's key into that file. If the key is lost, move %s away: "+
		"the host then gets the state from the other voters, or from a snapshot by vcnd restore", ErrSealed, err, s.disk.dir)
}

// FirstIndex implements raft.LogStore.
func (s *sealStore) FirstIndex() (uint64, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.db.FirstIndex()
}

// LastIndex implements raft.LogStore.
func (s *sealStore) LastIndex() (uint64, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.db.LastIndex()
}

// GetLog implements raft.LogStore.
func (s *sealStore) GetLog(index uint64, e *raft.Log) error {
	s.mu.RLock()
	defer s.mu.RUnlock()
	err := s.db.GetLog(index, e)
	if err != nil || s.key == nil {
		return err
	}
	if e.Data, err = s.key.open(e.Data, index, e.Term); err != nil {
		return fmt.Errorf("raft log entry %d is damaged: %w", index, err)
	}
	return nil
}

// StoreLog implements raft.LogStore.
func (s *sealStore) StoreLog(e *raft.Log) error { return s.StoreLogs([]*raft.Log{e}) }

// StoreLogs implements raft.LogStore.
func (s *sealStore) StoreLogs(logs []*raft.Log) error {
	s.mu.RLock()
	defer s.mu.RUnlock()
	s.disk.reserveRoom()
	if s.key == nil {
		return s.db.StoreLogs(logs)
	}
	sealed := make([]*raft.Log, len(logs))
	for i, e := range logs {
		c := *e // Raft goes on using e
		c.Data = s.key.seal(e.Data, e.Index, e.Term)
		sealed[i] = &c
	}
	return s.db.StoreLogs(sealed)
}

// DeleteRange implements raft.LogStore.
func (s *sealStore) DeleteRange(first, last uint64) error {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.db.DeleteRange(first, last)
}

// Set implements raft.StableStore. Terms, votes and ids are no secrets.
func (s *sealStore) Set(key, value []byte) error {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.db.Set(key, value)
}

// Get implements raft.StableStore.
func (s *sealStore) Get(key []byte) ([]byte, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.db.Get(key)
}

// SetUint64 implements raft.StableStore.
func (s *sealStore) SetUint64(key []byte, value uint64) error {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.db.SetUint64(key, value)
}

// GetUint64 implements raft.StableStore.
func (s *sealStore) GetUint64(key []byte) (uint64, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.db.GetUint64(key)
}

// Close releases the log's file.
func (s *sealStore) Close() error {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.db.Close()
}

// List implements raft.SnapshotStore. The sizes are those on disk; Raft sends the size that Open returns.
func (s *sealStore) List() ([]*raft.SnapshotMeta, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.snaps.List()
}

// Open implements raft.SnapshotStore.
func (s *sealStore) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	meta, state, err := s.readSnapshot(id)
	if err != nil {
		return nil, nil, fmt.Errorf("open raft snapshot %s: %w", id, err)
	}
	meta.Size = int64(len(state))
	return meta, io.NopCloser(bytes.NewReader(state)), nil
}

func (s *sealStore) readSnapshot(id string) (*raft.SnapshotMeta, []byte, error) {
	meta, r, err := s.snaps.Open(id)
	if err != nil {
		return nil, nil, err
	}
	defer r.Close()
	state := make([]byte, meta.Size)
	if _, err = io.ReadFull(r, state); err == nil && s.key != nil && isSealed(state) { // Seal may have been cut short
		state, err = s.key.open(state, meta.Index, meta.Term)
	}
	return meta, state, err
}

// Create implements raft.SnapshotStore.
func (s *sealStore) Create(version raft.SnapshotVersion, index, term uint64, servers raft.Configuration, serversIndex uint64, _ raft.Transport) (raft.SnapshotSink, error) {
	return &sealSink{store: s, meta: raft.SnapshotMeta{Version: version, Index: index, Term: term, Configuration: servers, ConfigurationIndex: serversIndex}}, nil
}

// writeSnapshot returns the id of the new snapshot.
func (s *sealStore) writeSnapshot(m *raft.SnapshotMeta, state []byte) (string, error) {
	if s.key != nil {
		state = s.key.seal(state, m.Index, m.Term)
	}
	_, addresses := raft.NewInmemTransport("") // encodes addresses as the network's transport does
	sink, err := s.snaps.Create(m.Version, m.Index, m.Term, m.Configuration, m.ConfigurationIndex, addresses)
	if err != nil {
		return "", err
	}
	if _, err := sink.Write(state); err != nil {
		_ = sink.Close() // it fails for the same reason, and then removes the files; Cancel would leave them
		return "", err
	}
	return sink.ID(), sink.Close()
}

// sealSink collects a snapshot in memory, and writes it when it is closed. So a snapshot that was
// begun before Seal is sealed, too.
type sealSink struct {
	bytes.Buffer
	store *sealStore
	meta  raft.SnapshotMeta
	ended bool
}

// ID implements raft.SnapshotSink. Raft asks for it after Close.
func (k *sealSink) ID() string { return k.meta.ID }

// Cancel implements raft.SnapshotSink.
func (k *sealSink) Cancel() error {
	k.ended = true
	return nil
}

// Close implements raft.SnapshotSink. The state machine calls it, and Raft does again.
func (k *sealSink) Close() (err error) {
	if k.ended {
		return nil
	}
	k.ended = true
	k.store.mu.RLock()
	defer k.store.mu.RUnlock()
	k.meta.ID, err = k.store.writeSnapshot(&k.meta, k.Bytes())
	return err
}
