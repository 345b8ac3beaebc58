//go:build rooted && scenarios

package e2e

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"vcn/api"
)

// TestDamagedFilesAreNamedAndCured flips bits under real hosts, and follows docs/howto/recover.md and
// docs/howto/backups.md. It boots no guest.
func TestDamagedFilesAreNamedAndCured(t *testing.T) {
	startHosts(t, threeSmallHosts)
	step(t, "the Raft log and the audit trail of the first host", damagedDatabases)
	step(t, "a pack of the repository", damagedPack)
	step(t, "the kernel of an image", damagedKernel)
}

// rewrite replaces a file by a changed one. It never writes into the file, which may be a link to a golden image.
func rewrite(t *testing.T, path string, change func([]byte)) {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	change(content)
	if err := errors.Join(os.Remove(path), os.WriteFile(path, content, 0o644)); err != nil {
		t.Fatal(err)
	}
}

// awaitFailure repeats a command until it fails with a text.
func awaitFailure(t *testing.T, text string, args ...string) {
	t.Helper()
	until(t, convergeMax, fmt.Sprintf("%v to say %q", args, text), func(ctx context.Context) (bool, string) {
		out, err := bed.Vcnctl(ctx, args...)
		said := fmt.Sprint(out, err)
		t.Log(said)
		return err != nil && strings.Contains(said, text), said
	})
}

func damagedDatabases(t *testing.T) {
	h := bed.Hosts[0]
	awaitThreeVoters := func() {
		until(t, convergeMax, "three voters", func(ctx context.Context) (bool, string) {
			st, err := query[api.Status](ctx, "status")
			return err == nil && st.Voters == 3, fmt.Sprint(st.Voters, err)
		})
	}
	awaitThreeVoters()
	until(t, convergeMax, "the host to know the others", func(context.Context) (bool, string) {
		servers, err := os.ReadFile(filepath.Join(h.Dir, "data", "raft-servers.json"))
		return strings.Count(string(servers), "HostID") == 3, fmt.Sprint(string(servers), err)
	})
	if err := h.Stop(); err != nil {
		t.Fatal(err)
	}
	log := filepath.Join(h.Dir, "data", "raft", "raft.db")
	for _, path := range []string{log, filepath.Join(h.Dir, "data", "audit.db")} {
		rewrite(t, path, func(db []byte) {
			for at := 2 * os.Getpagesize(); at < len(db); at += os.Getpagesize() {
				db[at] ^= 0x40
			}
		})
	}
	out, err := h.Vcnd(bounded(t, convergeMax), "run")
	if said := fmt.Sprint(out, err); !strings.Contains(said, log+" is damaged") || strings.Contains(said, "goroutine") {
		t.Fatalf("vcnd run says %s", said)
	}
	out, err = h.Vcnd(bounded(t, convergeMax), "resync")
	if t.Log(out); err != nil {
		t.Fatal(err)
	}
	if err := h.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	awaitHosts(t)
	awaitThreeVoters()
	awaitFailure(t, "audit.db.damaged-", "doctor")
}

func damagedPack(t *testing.T) {
	ctl(t, "volume", "create", "results", "--project", "e2e", "--size", "256MiB")
	until(t, convergeMax, "a backup", func(ctx context.Context) (bool, string) {
		out, err := bed.Vcnctl(ctx, "volume", "backup", "results")
		return err == nil, fmt.Sprint(out, err)
	})
	packs, _ := filepath.Glob(filepath.Join(repository().Repository, "data", "*", "*")) // the pattern is well formed
	pack, least := "", int64(0)
	for _, path := range packs { // zeros take less room than their tree
		if info, err := os.Stat(path); err == nil && (pack == "" || info.Size() < least) {
			pack, least = path, info.Size()
		}
	}
	rewrite(t, pack, func(b []byte) { b[20] ^= 1 })

	awaitFailure(t, "backups of these need the damaged data: e2e/results", "storage", "check")
	awaitFailure(t, "the repository of backups is damaged", "doctor")
	awaitFailure(t, "the new backup needs damaged data", "volume", "backup", "results")
	awaitFailure(t, "needs damaged data of the repository; restore another one", "volume", "restore", "results", "first")

	rebuild := exec.CommandContext(t.Context(), "restic", "rebuild-index", "--repo", repository().Repository, "--password-file", repository().PasswordFile)
	if err := errors.Join(os.Remove(pack), rebuild.Run()); err != nil {
		t.Fatal(err)
	}
	t.Log(ctl(t, "volume", "backup", "results"), ctl(t, "storage", "check"), ctl(t, "volume", "restore", "results", "second"))
}

func damagedKernel(t *testing.T) {
	kernels, _ := filepath.Glob(filepath.Join(bed.ImagesOf(1), "[0-9a-f]*", "kernel")) // the pattern is well formed
	if len(kernels) == 0 {
		t.Fatal("the host has no image")
	}
	rewrite(t, kernels[0], func(b []byte) { b[len(b)/2] ^= 1 })
	t.Cleanup(func() {
		os.RemoveAll(filepath.Join(bed.ImagesOf(1), ".damaged-"+filepath.Base(filepath.Dir(kernels[0]))))
	})
	out, err := bed.Vcnctl(bounded(t, provisionMax), "host", "check", bed.Hosts[1].Name, "--quick")
	if said := fmt.Sprint(out, err); !strings.Contains(said, "was damaged, and the image is set aside") {
		t.Errorf("the check says %s", said)
	}
	until(t, convergeMax, "an event", func(ctx context.Context) (bool, string) {
		out, err := bed.Vcnctl(ctx, "events")
		return strings.Contains(out, "aside, because kernel is damaged"), fmt.Sprint(err)
	})
}
