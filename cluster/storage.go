package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"
	"golang.org/x/sys/unix"

	"vcn/internal/boltguard"
	"vcn/internal/durable"
)

// files keeps Raft's log in boltdb and its snapshots in files under one directory.
//
//	raft/raft.db           log, term and vote, group id
//	raft/snapshots/…       the last two
//	raft.old               the data set aside last, for a post-mortem
//	raft.damaged-TIME      data that could not be read; only an operator removes it
type files struct {
	dir     string
	keyFile string // of the seal
	servers string // path of serversFile; empty unless this is the data that the host runs with
	log     *slog.Logger
}

func (c *Config) files() files {
	return files{
		dir: filepath.Join(c.DataDir, "raft"), keyFile: cmp.Or(c.KeyFile, filepath.Join(c.DataDir, "seal.key")),
		servers: filepath.Join(c.DataDir, serversFile), log: c.Log,
	}
}

// lockWait is how long a host waits for the lock of its log.
const lockWait = 5 * time.Second

func (f files) dbPath() string { return filepath.Join(f.dir, "raft.db") }

func openBolt(path string) (*raftboltdb.BoltStore, error) {
	return raftboltdb.New(raftboltdb.Options{
		Path: path, MsgpackUseNewTimeFormat: true,
		BoltOptions: &bbolt.Options{Timeout: lockWait},
	})
}

// Exists also reports true if the log is missing from data that was in use. Open then names the damage.
func (f files) Exists() (bool, error) {
	if f.traceOfUse() != "" {
		return true, nil
	}
	db := f.dbPath()
	_, err := os.Stat(db)
	if errors.Is(err, fs.ErrNotExist) {
		if err := f.takeNew(); err != nil { // the host died while it founded a group
			return false, err
		}
		_, err = os.Stat(db)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("look for raft data: %w", err)
	}
	return true, nil
}

func (f files) Open() (RaftStores, error) {
	trace := f.traceOfUse()
	if _, err := os.Stat(f.dbPath()); errors.Is(err, fs.ErrNotExist) {
		if trace != "" {
			return RaftStores{}, boltguard.Damaged(f.dbPath(), fmt.Errorf("it is missing, although %s exists", trace))
		}
		if err := f.create(); err != nil {
			return RaftStores{}, fmt.Errorf("create raft data in %s: %w", f.dir, err)
		}
	}
	var db *raftboltdb.BoltStore
	err := boltguard.Verify(f.dbPath(), lockWait)
	if err == nil {
		db, err = openBolt(f.dbPath())
	}
	if errors.Is(err, ErrDamaged) {
		return RaftStores{}, err
	} else if err != nil {
		return RaftStores{}, fmt.Errorf("open raft data in %s (is another process using it?): %w", f.dir, err)
	}
	snaps, err := raft.NewFileSnapshotStoreWithLogger(f.dir, snapshotsRetained, raftLogger(f.log, "snapshot"))
	if err != nil {
		db.Close()
		return RaftStores{}, fmt.Errorf("open raft snapshots: %w", err)
	}
	s := &sealStore{disk: f, db: db, snaps: snaps}
	if err = s.verifyGroup(trace); err == nil {
		err = s.loadKey()
	}
	if err == nil {
		err = boltguard.Use(f.dbPath(), s.verify)
	}
	if err != nil {
		db.Close()
		return RaftStores{}, err
	}
	return RaftStores{Log: s, Stable: s, Snapshots: s, Closer: s, Seal: s.Seal}, nil
}

// create makes the directory with an empty log. It first removes the serversFile of an earlier membership, which
// would make the new log look damaged after a crash.
func (f files) create() error {
	parent := filepath.Dir(f.dir)
	if err := os.MkdirAll(parent, 0o700); err != nil {
		return err
	}
	if f.servers != "" {
		if err := errors.Join(os.RemoveAll(f.servers), durable.SyncDir(parent)); err != nil {
			return err
		}
	}
	if err := os.MkdirAll(f.dir, 0o700); err != nil {
		return err
	}
	db, err := boltguard.Open(f.dbPath(), lockWait)
	if err != nil {
		return err
	}
	return errors.Join(db.Close(), durable.SyncDir(f.dir), durable.SyncDir(parent))
}

// logRoomMax is the room that the log keeps ahead of its end; a small file system gives a sixteenth of its size.
const logRoomMax = 32 << 20

// reserveRoom lets the log grow after volumes have filled the file system, because room is made only by commands that
// pass through the log. The blocks belong to the log's own file: those of a ballast would go to the guests that write.
// File systems that copy on write cannot keep this promise.
func (f files) reserveRoom() {
	path := f.dbPath()
	var file unix.Stat_t
	var disk unix.Statfs_t
	if unix.Stat(path, &file) != nil || unix.Statfs(path, &disk) != nil {
		return // the write that follows tells
	}
	room := min(logRoomMax, int64(disk.Blocks)*disk.Bsize/16)
	lacks := file.Size + room - file.Blocks*512
	if lacks <= 0 || int64(disk.Bavail)*disk.Bsize < lacks+room { // other files need the last blocks
		return
	}
	db, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err == nil {
		err = errors.Join(unix.Fallocate(int(db.Fd()), unix.FALLOC_FL_KEEP_SIZE, 0, file.Size+room), db.Close())
	}
	if err != nil && !errors.Is(err, errors.ErrUnsupported) {
		f.log.Debug("cannot reserve room for the log", "err", err)
	}
}

// SetAside moves the data to raft.old, in place of what was there, and logs that.
func (f files) SetAside() error {
	if _, err := os.Stat(f.dir); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	old := f.dir + ".old"
	_, err := os.Stat(old)
	f.log.Warn("moving raft data aside", "from", f.dir, "to", old, "deletesEarlierCopy", err == nil)
	if err := os.RemoveAll(old); err != nil {
		return fmt.Errorf("set raft data aside: %w", err)
	}
	if err := os.Rename(f.dir, old); err != nil {
		return fmt.Errorf("set raft data aside: %w", err)
	}
	if err := durable.SyncDir(filepath.Dir(f.dir)); err != nil {
		return fmt.Errorf("set raft data aside: %w", err)
	}
	return nil
}

// marker is written at the one host that bootstraps. It outlives the Raft
// data, so that losing the data does not lead to a second group.
type marker struct {
	Group string `json:"group"` // hex
	Done  bool   `json:"done"`
}

func (n *Node) markerPath() string { return filepath.Join(n.cfg.DataDir, "bootstrap.json") }

func (n *Node) readMarker() (marker, error) {
	var m marker
	if err := durable.ReadJSON(n.markerPath(), &m); err != nil {
		return m, fmt.Errorf("read bootstrap marker: %w", err)
	}
	return m, nil
}

func (n *Node) writeMarker(m marker) error {
	if err := durable.WriteJSON(n.markerPath(), m); err != nil {
		return fmt.Errorf("write bootstrap marker: %w", err)
	}
	return nil
}
