package cluster

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"
	bolterrors "go.etcd.io/bbolt/errors"

	"vcn/internal/durable"
)

// A new Raft group is founded at a host that is stopped, from whatever state the caller
// has in Config.FSM. It is made in a directory beside the old one, which is then put in
// its place:
//
//	raft.making   being written; worth nothing
//	raft.new      complete; becomes raft, also if the host died before
//	raft.old      what raft was
//
// Indexes of an era begin at era<<eraShift, above all that earlier groups ever had. So
// what hosts have seen of an earlier group is never ahead of the new one.
const eraShift = 40

// Remains is what a stopped host has of its Raft group.
type Remains struct {
	Group       string   // hex of its id
	Era         uint64   // 0: the first group of all
	Index, Term uint64   // of its last entry
	Servers     []Server // the last configuration
}

// Server is a host in a Raft configuration.
type Server struct {
	HostID string
	Addr   string // ip:port of its internal listener
	Voter  bool
}

var (
	// ErrNoRemains: the host has no Raft data.
	ErrNoRemains = errors.New("cluster: this host has no raft data")
	// ErrRuns: another process uses the host's Raft data.
	ErrRuns = errors.New("cluster: raft runs on this host")
)

// ReadRemains reads the Raft data of a stopped host into Config.FSM: all that the host
// has written, which may be a little more than what a majority had.
func ReadRemains(c Config) (r Remains, err error) {
	if err := c.check(); err != nil {
		return r, err
	}
	stores, err := c.files().openExisting()
	if err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, stores.Closer.Close()) }()
	known, err := readSuccession(c.DataDir)
	if err != nil {
		return r, err
	}
	id, err := (&group{stores: stores}).claim(nil)
	if errors.Is(err, errNoState) {
		return r, ErrNoRemains
	} else if err != nil {
		return r, err
	}
	r.Group = id.String()
	if known != nil {
		r.Era = known.Era
	}
	return r, r.replay(stores, newOnceFSM(c.FSM, nil))
}

// openExisting opens and locks the Raft data of a stopped host. Errors: ErrNoRemains, ErrRuns, ErrDamaged.
func (f files) openExisting() (RaftStores, error) {
	switch some, err := f.Exists(); {
	case err != nil:
		return RaftStores{}, err
	case !some:
		return RaftStores{}, ErrNoRemains
	}
	stores, err := f.Open()
	if errors.Is(err, bolterrors.ErrTimeout) {
		return RaftStores{}, ErrRuns
	}
	return stores, err
}

// replay gives the state machine the newest snapshot and all entries after it.
func (r *Remains) replay(s RaftStores, to *onceFSM) (err error) {
	defer func() { // the state machine stops the process at what it cannot read
		if why := recover(); why != nil {
			err = fmt.Errorf("read raft data: %v", why)
		}
	}()
	snaps, err := s.Snapshots.List()
	if err != nil {
		return fmt.Errorf("list raft snapshots: %w", err)
	}
	if len(snaps) > 0 { // the newest comes first
		snap := snaps[0]
		_, rc, err := s.Snapshots.Open(snap.ID)
		if err == nil {
			err = to.Restore(rc)
		}
		if err != nil {
			return fmt.Errorf("read raft snapshot %s: %w", snap.ID, err)
		}
		r.Index, r.Term, r.Servers = snap.Index, snap.Term, serversOf(snap.Configuration)
	}
	last, err := s.Log.LastIndex()
	if err != nil {
		return fmt.Errorf("read raft log: %w", err)
	}
	first, err := s.Log.FirstIndex()
	if err != nil {
		return fmt.Errorf("read raft log: %w", err)
	}
	if first > r.Index+1 {
		return fmt.Errorf("read raft log: entries %d to %d are missing", r.Index+1, first-1)
	}
	for i := r.Index + 1; i <= last; i++ {
		var e raft.Log
		if err := s.Log.GetLog(i, &e); err != nil {
			return fmt.Errorf("read raft log entry %d: %w", i, err)
		}
		switch e.Type {
		case raft.LogCommand:
			to.Apply(&e)
		case raft.LogConfiguration:
			r.Servers = serversOf(raft.DecodeConfiguration(e.Data))
		}
		r.Index, r.Term = e.Index, e.Term
	}
	return nil
}

func serversOf(c raft.Configuration) []Server {
	var out []Server
	for _, s := range c.Servers {
		p, err := parsePinned(s.Address)
		if err != nil {
			continue // this program has never written such an address
		}
		out = append(out, Server{HostID: string(s.ID), Addr: p.addr, Voter: s.Suffrage == raft.Voter})
	}
	return out
}

// Found makes this stopped host the only member of a new Raft group, which begins with
// the state in Config.FSM. The other hosts follow it as soon as they hear of it, and
// their leader-to-be takes them in. sign signs with the CA's key. What Raft data the
// host had is set aside.
func Found(c Config, era uint64, sign func([]byte) ([]byte, error)) (Succession, error) {
	if err := c.check(); err != nil {
		return Succession{}, err
	}
	var id groupID
	rand.Read(id[:]) // never fails
	s := Succession{Era: era, Group: id.String()}
	var err error
	if s.Proof, err = sign(s.statement(c.ClusterID)); err != nil {
		return s, err
	}
	if err := s.check(c.ClusterID, c.credentials()); err != nil {
		return s, err
	}
	old := c.files()
	dir := old.dir
	if err := errors.Join(os.RemoveAll(dir+".making"), os.RemoveAll(dir+".new")); err != nil {
		return s, fmt.Errorf("found raft group: %w", err)
	}
	damaged := old.damaged()
	if err := writeFounding(c, files{dir: dir + ".making", keyFile: old.keyFile, log: c.Log}, id, s); err != nil {
		return s, errors.Join(err, os.RemoveAll(dir+".making"))
	}
	err = os.Rename(dir+".making", dir+".new")
	if err == nil {
		err = durable.SyncDir(c.DataDir)
	}
	if err != nil {
		return s, fmt.Errorf("found raft group: %w", err)
	}
	if damaged {
		_, err = old.keepDamaged()
	} else {
		err = old.SetAside()
	}
	if err != nil {
		return s, err
	}
	return s, old.takeNew()
}

// writeFounding fills empty storage with the beginning of a group.
func writeFounding(c Config, disk files, id groupID, s Succession) (err error) {
	stores, err := disk.Open()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, stores.Closer.Close()) }()
	if err := stores.Seal(); err != nil {
		return err
	}
	b, err := json.Marshal(s)
	if err != nil {
		return fmt.Errorf("found raft group: %w", err)
	}
	const term = 1
	if err := errors.Join(stores.Stable.Set(stableGroupKey, id[:]), stores.Stable.Set(stableSuccessionKey, b),
		stores.Stable.SetUint64([]byte("CurrentTerm"), term)); err != nil {
		return fmt.Errorf("found raft group: %w", err)
	}
	addr := pinned{c.HostID, advertised(c.Advertise, net.TCPAddrFromAddrPort(c.Bind))}.server()
	servers := raft.Configuration{Servers: []raft.Server{{ID: raft.ServerID(c.HostID), Address: addr}}}
	_, trans := raft.NewInmemTransport(addr) // only writes the address into the snapshot
	state, err := c.FSM.Snapshot()
	if err != nil {
		return fmt.Errorf("found raft group: %w", err)
	}
	defer state.Release()
	first := s.Era << eraShift
	sink, err := stores.Snapshots.Create(raft.SnapshotVersionMax, first, term, servers, first, trans)
	if err != nil {
		return fmt.Errorf("found raft group: %w", err)
	}
	if err := state.Persist(sink); err != nil { // it closes the sink
		return fmt.Errorf("found raft group: %w", err)
	}
	return nil
}

// takeNew puts a completed new group in the place of the old one, if there is one and
// the place is free.
func (f files) takeNew() error {
	err := os.Rename(f.dir+".new", f.dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil {
		err = durable.SyncDir(filepath.Dir(f.dir))
	}
	if err != nil {
		return fmt.Errorf("take new raft group: %w", err)
	}
	return nil
}
