//go:build programs

package daemon

import (
	"errors"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"vcn/daemon/control/controltest"
	"vcn/daemon/machine"
	"vcn/hostops"
	"vcn/hostops/hosttest"
	"vcn/hostops/restic"
	"vcn/internal/caller"
)

// The erased backup shares most of its pack with another. A prune with restic's defaults would leave that pack as it is.
func TestAnErasureLeavesNoPieceInARealRepository_Slow(t *testing.T) {
	t.Parallel()
	dir, ctx := t.TempDir(), t.Context()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	repository := restic.Repository{Location: filepath.Join(dir, "repository"), PasswordFile: filepath.Join(dir, "password"), CacheDir: filepath.Join(dir, "cache")}
	run := func(args ...string) string {
		t.Helper()
		out, err := exec.CommandContext(ctx, "restic", append([]string{"-q", "--no-cache", "-r", repository.Location, "-p", repository.PasswordFile}, args...)...).Output()
		must(err)
		return string(out)
	}
	must(os.WriteFile(repository.PasswordFile, []byte("secret"), 0o600))
	must(os.CopyFS(repository.Location, os.DirFS("../hostops/restic/testdata/empty"))) // its key is quick to open
	disk := make([]byte, 32<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(disk) // it never fails
	save := func(id, beginning string, meanwhile func()) {
		copy(disk, beginning)
		b := hostops.Backup{Site: "here", Project: "studio", Volume: "study", VolumeID: id, SizeBytes: int64(len(disk)), Time: time.Now()}
		var once sync.Once // restic has its lock before it reads
		_, _, err := repository.Save(ctx, b, hosttest.Disk{Data: disk, Offsets: []int64{0}, OnRead: func() error { once.Do(meanwhile); return nil }})
		must(err)
	}
	const secret = "the patient's name"
	save("dv-old", secret, func() {})
	piece := firstBlob(t, run)
	if !strings.Contains(run("cat", "blob", piece), secret) {
		t.Fatalf("piece %s does not have the secret", piece)
	}

	d := &Daemon{machine: &machine.Machine{Backups: repository}}
	rig := controltest.New(t, controltest.Options{ClusterID: "here", Backups: d.backupLister(), ForgetBackups: repository.Forget, PruneBackupsFully: d.pruneFully})
	operator := caller.Caller{Action: caller.EraseVolume, Grants: []caller.Grant{{Role: caller.Operator}}}
	save("dv-young", "nothing of anybody", func() {
		e, err := rig.Control.EraseVolume(ctx, operator, "dv-old", "studio")
		if err != nil || e.Complete || len(e.Gone()) > 0 {
			t.Errorf("beside a backup, the erasure says %+v, %v", e, err)
		}
	})
	e, err := rig.Control.EraseVolume(ctx, operator, "dv-old", "studio")
	for tries := 0; err == nil && !e.Complete && tries < 3; tries++ { // a busy machine needs longer than one request
		e, err = rig.Control.EraseVolume(ctx, operator, "dv-old", "studio")
	}
	left, unlisted := repository.List(ctx, "")
	if must(errors.Join(err, unlisted)); !e.Complete || len(left) != 1 || left[0].VolumeID != "dv-young" {
		t.Fatalf("the erasure says %+v, and has left %+v", e, left)
	}
	if strings.Contains(run("list", "blobs"), piece) {
		t.Error("the repository still has the piece with the secret")
	}
	run("check", "--read-data")
}

// firstBlob returns the id of the first blob of the disk in a repository's only backup.
func firstBlob(t *testing.T, run func(...string) string) string {
	idAfter := func(key, text string) string {
		_, rest, found := strings.Cut(text, key)
		if !found {
			t.Fatalf("restic's answer has no %s: %s", key, text)
		}
		return rest[:64]
	}
	tree := idAfter(`"tree":"`, run("snapshots", "--json"))
	for range 2 { // the directory of the disk, and its first group
		tree = idAfter(`"subtree":"`, run("cat", "blob", tree))
	}
	return idAfter(`"content":["`, run("cat", "blob", tree))
}
