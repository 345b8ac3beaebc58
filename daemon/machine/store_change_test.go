package machine

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"vcn/daemon/config"
	"vcn/daemon/identity"
	"vcn/hostops"
	"vcn/hostops/volume"
)

// storageHost is a host that begins with one disk in the directory "old".
type storageHost struct {
	*testing.T
	dataDir string
	id      identity.Identity
}

func newStorageHost(t *testing.T) storageHost {
	h := storageHost{t, t.TempDir(), identity.Identity{ClusterID: "c", HostID: "h", Name: "h1"}}
	h.must(identity.Save(h.dataDir, h.id))
	_, err := h.starts("old", 0).Ensure(t.Context(), hostops.VolumeSpec{ID: "v", SizeBytes: 1 << 20})
	h.must(err)
	return h
}

func (h storageHost) must(err error) {
	h.Helper()
	if err != nil {
		h.Fatal(err)
	}
}

func (h storageHost) path(dir string) string { return filepath.Join(h.dataDir, dir) }

func (h storageHost) config(dir string) config.Config {
	return config.Config{DataDir: h.dataDir, Storage: config.Storage{Dir: h.path(dir)}}
}

// starts checks that the host opens a directory, and finds so many disks.
func (h storageHost) starts(dir string, disks int) hostops.Volumes {
	h.Helper()
	store, err := openStore(h.Context(), h.config(dir), h.id, nil, slog.New(slog.DiscardHandler))
	h.must(err)
	if have, err := store.List(h.Context()); err != nil || len(have) != disks {
		h.Fatalf("%s has %v, want %d disks; error: %v", dir, have, disks, err)
	}
	return store
}

// refuses checks that the host does not open a directory, and names the next step.
func (h storageHost) refuses(dir string, want error) {
	h.Helper()
	_, err := openStore(h.Context(), h.config(dir), h.id, nil, slog.New(slog.DiscardHandler))
	if !errors.Is(err, want) || !strings.Contains(err.Error(), "vcnd replace-store") {
		h.Fatalf("open %s: %v, want %v", dir, err, want)
	}
}

func (h storageHost) replaceStore(dir string) error {
	r, err := PlanStoreReplacement(h.Context(), h.config(dir))
	if err != nil {
		return err
	}
	return r.Do()
}

func TestAnotherStoreIsRefusedUntilTheOldOneIsEmpty(t *testing.T) {
	h := newStorageHost(t)
	h.refuses("new", errDisksLeft)
	if err := h.replaceStore("new"); !errors.Is(err, errDisksLeft) {
		t.Errorf("intact disks are given up: %v", err)
	}
	if _, err := os.Stat(h.path("new")); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the refused store was made: %v", err)
	}
	h.must(h.starts("old", 1).Remove(t.Context(), "v"))
	h.starts("new", 0)
}

func TestADeadDiskIsReplacedByOneCommand(t *testing.T) {
	for _, dir := range []string{"old", "new"} {
		h := newStorageHost(t)
		if h.replaceStore("old") == nil {
			t.Error("a store that works is replaced")
		}
		h.must(os.RemoveAll(h.path("old")))
		h.refuses(dir, volume.ErrGone)
		h.must(h.replaceStore(dir))
		h.starts(dir, 0)
	}
}

func TestAStoreMayBeMountedElsewhere(t *testing.T) {
	h := newStorageHost(t)
	h.must(os.Rename(h.path("old"), h.path("new")))
	h.starts("new", 1)
}

func TestTheOriginalOfACopiedStoreCountsAsOutdated(t *testing.T) {
	h := newStorageHost(t)
	h.must(os.CopyFS(h.path("new"), os.DirFS(h.path("old"))))
	h.starts("new", 1)
	h.refuses("old", errDisksLeft)
	h.must(h.replaceStore("old"))
	h.starts("old", 1)
}

func TestAnUpgradedHostKeepsWhicheverStoreItUsed(t *testing.T) {
	h := newStorageHost(t)
	record := fmt.Appendf(nil, `{"owner": %q, "dirs": [%q, %q]}`, storeOwner(h.id), h.path("old"), h.path("tried"))
	h.must(os.WriteFile(storePath(h.dataDir), record, 0o600))
	h.refuses("new", errDisksLeft)
	h.starts("old", 1)
	h.refuses("tried", errDisksLeft)
}
