//go:build programs

package daemon

import (
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"vcn/daemon/control/controltest"
	"vcn/daemon/machine"
	"vcn/hostops"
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
	disk := make([]byte, 64<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(disk) // it never fails
	save := func(id, beginning string, meanwhile func()) {
		copy(disk, beginning)
		b := hostops.Backup{Site: "here", Project: "studio", Volume: "study", VolumeID: id, SizeBytes: int64(len(disk)), Time: time.Now()}
		_, _, err := repository.Save(ctx, b, func(_ context.Context, w io.WriterAt) error {
			_, err := w.WriteAt(disk, 0) // restic has its lock before it reads
			meanwhile()
			return err
		})
		must(err)
	}
	const secret = "the patient's name"
	save("dv-old", secret, func() {})
	var piece string
	for line := range strings.Lines(run("cat", "blob", treeOfLatest(t, run))) {
		_, content, _ := strings.Cut(line, `"content":["`)
		piece += content[:min(len(content), 64)]
	}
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

// treeOfLatest returns the id of the directory in a repository's only backup.
func treeOfLatest(t *testing.T, run func(...string) string) string {
	_, rest, found := strings.Cut(run("snapshots", "--json"), `"tree":"`)
	if !found {
		t.Fatal("restic names no tree")
	}
	return rest[:64]
}
