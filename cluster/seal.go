package cluster

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"vcn/internal/durable"
)

// copyBytesMax bounds the entries that one transaction copies into a sealed log.
const copyBytesMax = 4 << 20

// stableKeys are all keys of the stable store: Raft's three, and ours.
var stableKeys = [][]byte{[]byte("CurrentTerm"), []byte("LastVoteTerm"), []byte("LastVoteCand"), stableGroupKey, stableSuccessionKey}

// Seal encrypts this host's Raft data with the key in Config.KeyFile, also the data that was set aside
// and all that the host gets later. Raft runs on meanwhile. Programs that know no seals cannot open the
// data afterwards. After an error the data is whole, and Seal can be called again.
func (n *Node) Seal() error {
	n.sealing.Store(true)
	n.groupMu.Lock()
	defer n.groupMu.Unlock()
	if g := n.group.Load(); g != nil && g.stores.Seal != nil {
		if err := g.stores.Seal(); err != nil {
			return err
		}
	}
	if disk, ok := n.storage.(files); ok {
		return disk.sealAside()
	}
	return nil
}

// sealAside seals the data that was set aside. That may have been done because it is damaged, and boltdb
// panics at some damage.
func (f files) sealAside() (err error) {
	old := files{dir: f.dir + ".old", keyFile: f.keyFile, log: f.log}
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if why := recover(); why != nil {
			err = fmt.Errorf("%v", why)
		}
		if err != nil {
			err = fmt.Errorf("%w; vcnd does not need %s, and you may remove it", err, old.dir)
		}
	}()
	if there, err := old.Exists(); err != nil || !there {
		return err
	}
	stores, err := old.Open()
	if errors.Is(err, ErrSealed) { // with a key that was lost
		return nil
	} else if err != nil {
		return err
	}
	return errors.Join(stores.Seal(), stores.Closer.Close())
}

// Seal replaces the files that hold plain text by sealed ones.
func (s *sealStore) Seal() (err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.key == nil {
		err = s.sealLog()
	}
	if err == nil {
		err = s.sealSnapshots()
	}
	if err != nil {
		return fmt.Errorf("seal %s: %w", s.disk.dir, err)
	}
	return nil
}

// sealLog copies the log into a new file, because boltdb keeps what it has overwritten in free pages.
func (s *sealStore) sealLog() error {
	key, err := readOrMakeSealKey(s.disk.keyFile)
	if err != nil {
		return err
	}
	path := filepath.Join(s.disk.dir, "raft.db")
	making := path + ".making"
	if err := os.RemoveAll(making); err != nil {
		return err
	}
	db, err := openBolt(making)
	if err != nil {
		return err
	}
	err = errors.Join(copyStable(s.db, db), db.Set(stableSealKey, key.seal(nil, 0, 0)), copyLog(s.db, &sealStore{db: db, key: key}))
	if err == nil {
		err = os.Rename(making, path)
	}
	if err != nil {
		return errors.Join(err, db.Close(), os.Remove(making))
	}
	plain := s.db
	s.db, s.key = db, key
	return errors.Join(durable.SyncDir(s.disk.dir), plain.Close())
}

func copyStable(from, to raft.StableStore) error {
	for _, key := range stableKeys {
		value, err := from.Get(key)
		if err == nil {
			err = to.Set(key, value)
		}
		if err != nil && !errors.Is(err, raftboltdb.ErrKeyNotFound) {
			return err
		}
	}
	return nil
}

func copyLog(from, to raft.LogStore) error {
	first, err1 := from.FirstIndex()
	last, err2 := from.LastIndex()
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	var batch []*raft.Log
	size := 0
	for i := first; i <= last; i++ {
		e := new(raft.Log)
		if err := from.GetLog(i, e); errors.Is(err, raft.ErrLogNotFound) {
			continue // a snapshot from the leader leaves a gap
		} else if err != nil {
			return err
		}
		batch, size = append(batch, e), size+len(e.Data)
		if size >= copyBytesMax || i == last {
			if err := to.StoreLogs(batch); err != nil {
				return err
			}
			batch, size = nil, 0
		}
	}
	return nil
}

// sealSnapshots writes the newest snapshot anew if it is plain, and removes all plain ones, also those
// that were never finished.
func (s *sealStore) sealSnapshots() error {
	dir := filepath.Join(s.disk.dir, "snapshots")
	plain, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	plain = slices.DeleteFunc(plain, func(e os.DirEntry) bool { return beginsSealed(filepath.Join(dir, e.Name(), "state.bin")) })
	list, err := s.snaps.List()
	if err != nil || len(plain) == 0 {
		return err
	}
	if len(list) > 0 && slices.ContainsFunc(plain, func(e os.DirEntry) bool { return e.Name() == list[0].ID }) {
		meta, state, err := s.readSnapshot(list[0].ID)
		if err != nil {
			return err
		}
		if _, err := s.writeSnapshot(meta, state); err != nil {
			return err
		}
	}
	for _, e := range plain {
		err = errors.Join(err, os.RemoveAll(filepath.Join(dir, e.Name())))
	}
	return errors.Join(err, durable.SyncDir(dir))
}

func beginsSealed(path string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	first := make([]byte, 1)
	_, err = io.ReadFull(f, first)
	return err == nil && isSealed(first)
}
