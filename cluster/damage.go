package cluster

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"vcn/internal/boltguard"
	"vcn/internal/durable"
)

// ErrDamaged says that this host's Raft data cannot be read. The error names the file.
var ErrDamaged = boltguard.ErrDamaged

// verify returns ErrDamaged unless Raft can start with the data. Raft itself panics at an entry that it cannot read.
// Entries that the snapshot covers are not needed.
func (s *sealStore) verify() error {
	snaps, err := s.List()
	if err != nil {
		return fmt.Errorf("list raft snapshots: %w", err)
	}
	var covered uint64
	var unreadable error
	for _, snap := range snaps { // Raft takes the newest that opens
		if _, _, err := s.Open(snap.ID); err != nil {
			unreadable = boltguard.Damaged(filepath.Join(s.disk.dir, "snapshots", snap.ID), err)
			continue
		}
		covered = snap.Index
		break
	}
	first, err1 := s.FirstIndex()
	last, err2 := s.LastIndex()
	if err := errors.Join(err1, err2); err != nil {
		return fmt.Errorf("read raft log: %w", err)
	}
	if unreadable != nil && (covered == 0 || first == 0 || first > covered+1) {
		return unreadable
	}
	for i := covered + 1; i <= last; i++ {
		if err := s.verifyEntry(i); err != nil {
			return boltguard.Damaged(s.disk.dbPath(), fmt.Errorf("entry %d: %w", i, err))
		}
	}
	return nil
}

func (s *sealStore) verifyEntry(index uint64) error {
	var e raft.Log
	switch err := s.GetLog(index, &e); {
	case err != nil:
		return err
	case e.Index != index || e.Type > raft.LogConfiguration:
		return fmt.Errorf("it has index %d and type %d", e.Index, e.Type)
	case e.Type == raft.LogConfiguration:
		raft.DecodeConfiguration(e.Data) // it panics at damage
	}
	return nil
}

// traceOfUse returns the path of a file that shows that Raft has run with this directory, or "". Without the directory
// there is no such file: the host has left the Raft group, or an operator has moved the data away.
func (f files) traceOfUse() string {
	if _, err := os.Stat(f.dir); err != nil || f.servers == "" {
		return ""
	}
	snapshots := filepath.Join(f.dir, "snapshots")
	entries, _ := os.ReadDir(snapshots) // Open reports a directory that cannot be read
	for _, e := range entries {
		if e.IsDir() {
			return filepath.Join(snapshots, e.Name())
		}
	}
	if _, err := os.Stat(f.servers); err == nil {
		return f.servers
	}
	return ""
}

// verifyGroup returns ErrDamaged if a log that was in use names no Raft group. trace is the result of traceOfUse.
func (s *sealStore) verifyGroup(trace string) error {
	if trace == "" {
		return nil
	}
	_, err := s.db.Get(stableGroupKey)
	if errors.Is(err, raftboltdb.ErrKeyNotFound) {
		return boltguard.Damaged(s.disk.dbPath(), fmt.Errorf("it names no Raft group, although %s exists", trace))
	}
	return err
}

// damaged reports whether the data of a stopped host cannot be read.
func (f files) damaged() bool {
	stores, err := f.openExisting()
	if err == nil {
		_ = stores.Closer.Close() // nothing was written
	}
	return errors.Is(err, ErrDamaged)
}

// keepDamaged moves the data to a place that nothing replaces or removes, and returns that.
func (f files) keepDamaged() (string, error) {
	kept := boltguard.AsideName(f.dir)
	err := os.Rename(f.dir, kept)
	if err == nil {
		err = durable.SyncDir(filepath.Dir(f.dir))
	}
	if err != nil {
		return "", fmt.Errorf("set damaged raft data aside: %w", err)
	}
	return kept, nil
}

// serversFile repeats the Raft configuration outside the Raft data, so that a host finds the leader when that is damaged.
const serversFile = "raft-servers.json"

// rememberServers writes serversFile if the configuration differs from written, and returns what the file has.
func (n *Node) rememberServers(written []Server) []Server {
	g := n.group.Load()
	if g == nil || n.cfg.DataDir == "" {
		return nil // new Raft data begins without the file
	}
	now := serversOf(raft.Configuration{Servers: g.servers()})
	if len(now) == 0 || slices.Equal(now, written) {
		return written
	}
	if err := durable.WriteJSON(filepath.Join(n.cfg.DataDir, serversFile), now); err != nil {
		n.log.Warn("raft servers not remembered", "err", err)
		return written
	}
	return now
}

// RememberedServers returns the last Raft configuration that a host has run with; nil if it is not known.
func RememberedServers(dataDir string) (servers []Server) {
	_ = durable.ReadJSON(filepath.Join(dataDir, serversFile), &servers) // the caller goes on without
	return servers
}
