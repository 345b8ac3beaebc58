package machine

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/config"
	"vcn/daemon/identity"
	"vcn/hostops"
	"vcn/hostops/images"
	"vcn/hostops/rbd"
	"vcn/hostops/restic"
	"vcn/hostops/volume"
)

func TestAStoreThatIsNotMountedIsMissed(t *testing.T) {
	log := slog.New(slog.DiscardHandler)
	dir := filepath.Join(t.TempDir(), "volumes")
	c := config.Config{DataDir: t.TempDir(), Storage: config.Storage{Dir: dir + "/"}}
	id := identity.Identity{ClusterID: "c-1", HostID: "h-1"}
	for range 2 {
		vols, err := openStore(t.Context(), c, id, nil, log)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := vols.Ensure(t.Context(), hostops.VolumeSpec{ID: "v", SizeBytes: 1 << 20}); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Rename(dir, dir+"-elsewhere"); err != nil {
		t.Fatal(err)
	}
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if _, err := openStore(t.Context(), c, id, nil, log); !errors.Is(err, volume.ErrGone) || !strings.Contains(err.Error(), "is its file system mounted?") {
		t.Errorf("a store that is not mounted: %v", err)
	}
	other := c
	other.Storage.Dir = filepath.Join(t.TempDir(), "new")
	if _, err := openStore(t.Context(), other, id, nil, log); !errors.Is(err, volume.ErrGone) {
		t.Errorf("another directory, while the first may have disks: %v", err)
	}
	if err := os.Remove(dir); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(dir+"-elsewhere", dir); err != nil {
		t.Fatal(err)
	}
	if _, err := openStore(t.Context(), c, id, nil, log); err != nil {
		t.Errorf("mounted again: %v", err)
	}
	moved := identity.Identity{ClusterID: "c-2", HostID: "h-1"}
	if _, err := openStore(t.Context(), c, moved, nil, log); !errors.Is(err, hostops.ErrForeign) {
		t.Errorf("a host of another cluster took the store: %v", err)
	}
}

func TestARecordThatCannotBeReadIsNoReasonToBeginAnew(t *testing.T) {
	c := config.Config{DataDir: t.TempDir(), Storage: config.Storage{Dir: filepath.Join(t.TempDir(), "volumes")}}
	if err := os.WriteFile(storePath(c.DataDir), []byte("{"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := openStore(t.Context(), c, identity.Identity{ClusterID: "c", HostID: "h"}, nil, slog.New(slog.DiscardHandler)); err == nil {
		t.Error("taken")
	}
	if _, err := os.Stat(c.Storage.Dir); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("a store was made: %v", err)
	}
}

// brokenStore has room once, and then no word of it.
type brokenStore struct {
	hostops.Volumes
	asked int
}

func (b *brokenStore) Capacity(context.Context) (total, free int64, err error) {
	if b.asked++; b.asked > 1 {
		return 0, 0, volume.ErrPool
	}
	return 2 << 30, 1 << 30, nil
}

func TestABrokenStoreIsSaidInHealth(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var room storeRoom
		store := &brokenStore{}
		for range 3 {
			if total, _ := room.look(t.Context(), store, func() {}); total != 2<<30 || store.asked != 1 || room.health() != nil {
				t.Errorf("%d bytes after %d questions, health %v", total, store.asked, room.health())
			}
		}
		time.Sleep(roomEvery)
		if total, left := room.look(t.Context(), store, func() {}); total != 0 || left.Level != "" || !errors.Is(room.health(), volume.ErrPool) {
			t.Errorf("%d bytes, health %v", total, room.health())
		}
	})
}

func TestAHostWithoutARouteToCephSaysWhyItDoesNotStart(t *testing.T) {
	err := (&Machine{Images: new(images.Store)}).noteStoreAddr(nil, syscall.ENETUNREACH)
	if !errors.Is(err, syscall.ENETUNREACH) || !strings.Contains(err.Error(), "fenced") || !strings.Contains(err.Error(), "ceph.monitors") {
		t.Errorf("the error is %v", err)
	}
}

// fillingStore has 100 GiB.
type fillingStore struct {
	hostops.Volumes
	freeBytes int64
	warning   string
}

func (s fillingStore) Capacity(context.Context) (total, free int64, err error) {
	return 100 << 30, s.freeBytes, nil
}

func (s fillingStore) Warning() string { return s.warning }

func TestAStoreThatFillsIsRegisteredAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &Machine{Images: new(images.Store), storageMax: 1 << 30} // what it offers does not change the levels
		for _, step := range []struct {
			store fillingStore
			level api.RoomLevel
			news  int
		}{
			{fillingStore{freeBytes: 50 << 30}, api.RoomEnough, 1},
			{fillingStore{freeBytes: 49 << 30}, api.RoomEnough, 0},
			{fillingStore{freeBytes: 49 << 30, warning: "metadata"}, api.RoomEnough, 1},
			{fillingStore{freeBytes: 5 << 30}, api.RoomLow, 1},
			{fillingStore{freeBytes: 20 << 20}, api.RoomFull, 1},
		} {
			m.Volumes, m.Changed = step.store, make(chan struct{}, 1)
			if room := m.Sized(t.Context()).Room; room.Level != step.level || room.Warning != step.store.warning || len(m.Changed) != step.news {
				t.Errorf("%+v: %+v, with %d news", step, room, len(m.Changed))
			}
			time.Sleep(roomEvery)
		}
	})
}

func TestAHostSaysWhichKeysItLacks(t *testing.T) {
	if h := (&Machine{Images: new(images.Store)}).Record(t.Context()); !h.NoBackups || h.NoStoreKey {
		t.Errorf("without either section: %+v", h)
	}
	m := &Machine{Images: new(images.Store), Backups: restic.Repository{}, Ceph: &rbd.Client{Keyring: filepath.Join(t.TempDir(), "absent")}}
	if h := m.Record(t.Context()); h.NoBackups || !h.NoStoreKey {
		t.Errorf("with both sections and no keyring: %+v", h)
	}
}

func TestMoreStorageThanTheStoreHasIsReported(t *testing.T) {
	for configured, want := range map[int64]string{0: "", 100 << 30: "", 200 << 30: "capacity.storage is 200GiB, but the store has only 100GiB"} {
		m := &Machine{storageMax: configured, Volumes: fillingStore{freeBytes: 50 << 30}}
		offered := m.Sized(t.Context()).StorageBytes
		if got, _, _ := strings.Cut(m.StorageWarning(), ", and"); got != want || offered != 100<<30 {
			t.Errorf("with %d bytes configured, it offers %d and warns %q; want %q", configured, offered, got, want)
		}
	}
}
