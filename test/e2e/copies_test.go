//go:build rooted

package e2e

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"vcn/api"
	"vcn/daemon/config"
)

// repository is where the hosts keep backups. It outlives an installation.
func repository() config.Backup {
	dir := filepath.Join(places.slot, "backups")
	return config.Backup{Repository: filepath.Join(dir, "repository"), PasswordFile: filepath.Join(dir, "password")}
}

func makeRepository(ctx context.Context) error {
	r := repository()
	if err := errors.Join(os.RemoveAll(r.Repository), os.MkdirAll(r.Repository, 0o700), os.WriteFile(r.PasswordFile, []byte("secret"), 0o600)); err != nil {
		return err
	}
	if out, err := exec.CommandContext(ctx, "restic", "init", "--repo", r.Repository, "--password-file", r.PasswordFile).CombinedOutput(); err != nil {
		return fmt.Errorf("make the repository of backups: %w: %s", err, out)
	}
	return nil
}

// otherStore returns the storage host that is not this one.
func otherStore(name string) string {
	if name == bed.Hosts[1].Name {
		return bed.Hosts[2].Name
	}
	return bed.Hosts[1].Name
}

// copies takes a snapshot and a backup of the data volume "results", and moves it, while the frontend writes to it.
func (l login) copies(t *testing.T, cluster string) {
	r := l.writeRecords(t, cluster, api.FrontendName, "/data/records")
	least := r.count()
	snapshot := must[api.Volume](t, "volume", "snapshot", "results")
	t.Logf("the snapshot held up writes for %v", r.goOn(t))
	if v := must[api.Volume](t, "volume", "backup", "results"); v.Saved == nil {
		t.Errorf("after a backup the volume is %+v", v)
	}
	r.goOn(t)
	to := otherStore(snapshot.Host)
	if v := must[api.Volume](t, "volume", "move", "results", "--to", to); v.Host != to {
		t.Errorf("the volume is on %s, want %s", v.Host, to)
	}
	t.Logf("the move held up writes for %v", r.goOn(t))
	r.end(t)
	l.hasHostsTime(t, cluster, api.FrontendName)
	ctl(t, "volume", "restore", "results", "restored")
	ctl(t, "change", cluster, "--add-volume", snapshot.Name+":/mnt/snapshot:ro", "--add-volume", "restored:/mnt/restored")
	r.areIn(t, "/mnt/snapshot/records", least)
	r.areIn(t, "/mnt/restored/records", least)
	ctl(t, "change", cluster, "--remove-volume", snapshot.Name, "--remove-volume", "restored")
	ctl(t, "volume", "delete", snapshot.Name, "--purge")
	ctl(t, "volume", "delete", "restored", "--purge")
}
