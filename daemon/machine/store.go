package machine

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"vcn/daemon/config"
	"vcn/daemon/identity"
	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/hostops/iscsi/targetd"
	"vcn/hostops/rbd"
	"vcn/hostops/restic"
	"vcn/hostops/volume"
	"vcn/internal/durable"
)

// storeRecord is DataDir/store.json: what this host remembers of its volume
// stores outside of them, so that one that is not mounted is missed.
type storeRecord struct {
	Owner string   `json:"owner"`
	Dirs  []string `json:"dirs"` // every place that was its store: a directory, or lvm:GROUP/POOL
	// Current is the place that was opened last. Releases up to 0.4 did not note it.
	Current string `json:"current,omitempty"`
}

func storePath(dataDir string) string { return filepath.Join(dataDir, "store.json") }

// storeOwner names this host for its store, as no other host of any cluster is.
func storeOwner(id identity.Identity) string {
	return "cluster " + id.ClusterID + " host " + id.HostID
}

// openStore opens the volume store and remembers that there is one. A place
// that has been this host's store is never begun anew, and no disks are left behind in another place.
// target is nil on a host that serves no disks.
func openStore(ctx context.Context, c config.Config, id identity.Identity, target *targetd.Client, log *slog.Logger) (hostops.Volumes, error) {
	rec, err := loadStore(c.DataDir, storeOwner(id))
	if err != nil {
		return nil, err
	}
	place := storePlace(c)
	if err := rec.checkChange(ctx, place); err != nil {
		return nil, err
	}
	known := slices.Contains(rec.Dirs, place)
	vols, err := openVolumes(ctx, c, rec.Owner, known, target, log)
	if errors.Is(err, volume.ErrGone) {
		return nil, fmt.Errorf("%w If its disk is dead and you have put an empty one in its place, run \"vcnd replace-store\"", err)
	}
	if err != nil || rec.Current == place {
		return vols, err
	}
	// Should we die before this is written, the mark in the store still is ours.
	err = rec.savePlace(c.DataDir, place)
	if err != nil && len(rec.placesLeft(place)) == 0 && known { // a full disk must not stop an upgraded host
		log.Warn("the place of the store is not remembered", "err", err)
		return vols, nil
	}
	return vols, err
}

// savePlace writes the record, with place as the current store.
func (rec storeRecord) savePlace(dataDir, place string) error {
	rec.Current = place
	if !slices.Contains(rec.Dirs, place) {
		rec.Dirs = append(rec.Dirs, place)
	}
	b, err := json.MarshalIndent(rec, "", " ")
	if err != nil {
		return fmt.Errorf("encode %s: %w", storePath(dataDir), err)
	}
	if err := durable.WriteFile(storePath(dataDir), append(b, '\n'), 0o600); err != nil {
		return fmt.Errorf("remember volume store: %w", err)
	}
	return nil
}

// openServices makes the clients of Ceph and of the repository of backups. It contacts neither.
func (m *Machine) openServices(c config.Config) error {
	needs := func(program, pack, section string) error {
		if _, err := exec.LookPath(program); err != nil {
			return fmt.Errorf("the section %s needs the program %s: apt install %s", section, program, pack)
		}
		return nil
	}
	if b := c.Backup; b.Repository != "" {
		if err := needs("restic", "restic", "backup"); err != nil {
			return err
		}
		m.Backups = restic.Repository{Location: b.Repository, PasswordFile: b.PasswordFile, EnvironmentFile: b.EnvironmentFile,
			CacheDir: filepath.Join(c.DataDir, "restic"), NoPrune: b.NoPrune}
	}
	if len(c.Ceph.Monitors) == 0 {
		return nil
	}
	m.Ceph = &rbd.Client{Monitors: c.Ceph.Addresses(), Pool: c.Ceph.Pool, User: c.Ceph.User, Keyring: c.Ceph.Keyring, KeyType: rbd.KeyType(c.Ceph.KeyType)}
	return errors.Join(m.noteStoreAddr(rbd.NewAccess(*m.Ceph)), needs("rbd", "ceph-common", "ceph"))
}

// noteStoreAddr puts the address from which this host reaches Ceph into its record. vcnd must not start without it:
// once a route appeared, nodes would write from an address that no fence bars.
func (m *Machine) noteStoreAddr(access *rbd.Access, err error) error {
	if err != nil {
		return fmt.Errorf("%w; vcnd does not start without it, because a lost host is fenced by its address on that route: "+
			"add a route to the first of ceph.monitors, or put one first that has a route", err)
	}
	m.CephAccess, m.record.StoreAddr = access, access.Addr().String()
	return nil
}

// CephDaemons returns the monitors and OSDs that run on this host. It is empty without the section ceph.
func (m *Machine) CephDaemons() []string {
	if m.Ceph == nil {
		return nil
	}
	return rbd.Daemons(os.DirFS("/proc"))
}

// roomEvery is how often the store is asked for its room: with LVM that takes
// two commands.
const roomEvery = 15 * time.Second

// storeRoom remembers what the store last said of its room.
type storeRoom struct {
	mu         sync.Mutex
	asked      time.Time
	totalBytes int64
	left       model.StoreRoom
	err        error
}

// look returns the size of the store and what it has left, and calls changed if the latter is news. Both are zero if
// the store cannot say. Then it gets nothing new, and what it holds goes on.
func (r *storeRoom) look(ctx context.Context, v hostops.Volumes, changed func()) (totalBytes int64, left model.StoreRoom) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.asked.IsZero() && time.Since(r.asked) < roomEvery {
		return r.totalBytes, r.left
	}
	var freeBytes int64
	if r.totalBytes, freeBytes, r.err = v.Capacity(ctx); r.err == nil {
		left = r.left.Measured(r.totalBytes, freeBytes)
	}
	if pool, ok := v.(interface{ Warning() string }); ok {
		left.Warning = pool.Warning()
	}
	if left != r.left {
		changed()
	}
	r.asked, r.left = time.Now(), left
	return r.totalBytes, left
}

// size returns the size of the store at the last look, or 0 if it is unknown.
func (r *storeRoom) size() int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.totalBytes
}

// health says what is wrong with the store, nil for nothing.
func (r *storeRoom) health() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.err
}

// lvmPrefix begins the place of a thin pool.
const lvmPrefix = "lvm:"

// storePlace names where the volumes are.
func storePlace(c config.Config) string {
	if c.VolumeDriver() == "lvm" {
		return lvmPrefix + c.Storage.VolumeGroup + "/" + c.Storage.ThinPool
	}
	return filepath.Clean(c.Storage.Dir)
}

func openVolumes(ctx context.Context, c config.Config, owner string, known bool, target *targetd.Client, log *slog.Logger) (hostops.Volumes, error) {
	reserve := int64(c.Storage.Reserve)
	if c.VolumeDriver() == "lvm" {
		return volume.NewLVM(ctx, volume.LVMConfig{
			VolumeGroup: c.Storage.VolumeGroup, Pool: c.Storage.ThinPool, Owner: owner, Known: known, ReserveBytes: reserve, Log: log,
		})
	}
	files := volume.FileConfig{Dir: filepath.Clean(c.Storage.Dir), Owner: owner, Known: known, Log: log}
	files.ReserveBytes = max(reserve, reserveForMonitor(files.Dir, "/var/lib/ceph"))
	if target != nil {
		files.ServesOverlays = target.ServesOverlays
	}
	return volume.NewFile(files)
}

// loadStore reads what is remembered for this owner. What another identity of
// this data directory remembered does not count.
func loadStore(dataDir, owner string) (storeRecord, error) {
	var rec storeRecord
	if err := durable.ReadJSON(storePath(dataDir), &rec); err != nil {
		return rec, fmt.Errorf("read %s: %w", storePath(dataDir), err)
	}
	if rec.Owner != owner {
		rec = storeRecord{Owner: owner}
	}
	return rec, nil
}
