//go:build rooted

package upgrade

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// firstRelease is the commit that hosts are upgraded from.
const firstRelease = "d7e2db09c666dd44d4c59ebf0310cf41549a3d1c"

// firstRelease installs the programs of the first release, and returns what they are. They are built
// once and kept in the cache.
func (w *walk) firstRelease(ctx context.Context) string {
	w.t.Helper()
	w.install("vcn-init")
	kept := filepath.Join(w.cache, "upgrade", firstRelease[:7])
	what := "the first release, " + firstRelease[:7]
	if _, err := os.Stat(filepath.Join(kept, "vcnctl")); err != nil {
		if err := exec.CommandContext(ctx, "git", "cat-file", "-e", firstRelease+"^{commit}").Run(); err != nil {
			what = "this program, made to read the first release's log only, because the repository has no history"
			kept = w.t.TempDir()
			w.compile(ctx, filepath.Join("..", ".."), kept, "-X vcn/fsm.formatLimit=3")
		} else {
			w.compile(ctx, w.checkout(ctx), kept, "")
		}
	}
	for _, name := range []string{"vcnd", "vcnctl"} {
		b, err := os.ReadFile(filepath.Join(kept, name))
		if err == nil {
			err = w.put(name, b)
		}
		if err != nil {
			w.t.Fatal(err)
		}
	}
	return what
}

// checkout returns a directory with the files of the first release.
func (w *walk) checkout(ctx context.Context) string {
	w.t.Helper()
	dir := w.t.TempDir()
	pack := filepath.Join(dir, "release.tar")
	for _, args := range [][]string{{"git", "-C", filepath.Join("..", ".."), "archive", "-o", pack, firstRelease}, {"tar", "-xf", pack, "-C", dir}} {
		if out, err := exec.CommandContext(ctx, args[0], args[1:]...).CombinedOutput(); err != nil {
			w.t.Fatalf("%s: %v: %s", strings.Join(args, " "), err, out)
		}
	}
	return dir
}

func (w *walk) compile(ctx context.Context, source, to, flags string) {
	w.t.Helper()
	if err := os.MkdirAll(to, 0o755); err != nil {
		w.t.Fatal(err)
	}
	cmd := exec.CommandContext(ctx, "go", "build", "-buildvcs=false", "-trimpath", "-tags=hashicorpmetrics",
		"-ldflags", fmt.Sprintf("-s -w -X vcn/daemon.Version=first -X vcn/cli.Version=first %s", flags), "-o", to+"/", "./daemon/vcnd", "./cli/vcnctl")
	cmd.Dir = source
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := cmd.CombinedOutput(); err != nil {
		w.t.Fatalf("build vcnd: %v: %s", err, out)
	}
}
