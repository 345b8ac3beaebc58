//go:build rooted

package upgrade

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"vcn/internal/version"
	"vcn/rolls"
)

// release describes a release that hosts are upgraded from.
type release struct {
	format int          // of its log
	system rolls.System // of clusters that name none
	// rolls are those of the cluster that runs. With today's, upgraded hosts would build images that nobody uses.
	rolls    string
	restarts bool // its target process restarts itself when it is asked to
}

var releases = map[string]release{
	"0.1": {3, rolls.Debian12, "base@1.1,users@1.0,home@1.0", false},
	"0.2": {5, rolls.Debian12, "base@1.2,users@1.1,home@1.1", true},
	"0.3": {6, rolls.Debian13, "base@1.3,users@1.2,home@1.2", true},
	"0.4": {7, rolls.Debian13, "base@1.4,users@1.3,home@1.3", true},
	"0.5": {8, rolls.Debian13, "base@1.5,users@1.4,home@1.3", true},
	"0.6": {9, rolls.Debian13, "base@1.6,users@1.5,home@1.4", true},
}

var from = flag.String("from", version.Previous, "the release that hosts are upgraded from")

// installRelease installs the programs of the release, and returns what they are. They are built
// once and kept in the cache.
func (w *walk) installRelease(ctx context.Context) string {
	w.t.Helper()
	w.install("vcn-init")
	w.install("vcn-guest")
	kept := filepath.Join(w.cache, "upgrade", *from)
	what := "release " + *from
	if _, err := os.Stat(filepath.Join(kept, "vcnctl")); err != nil {
		if err := exec.CommandContext(ctx, "git", "cat-file", "-e", version.Commits[*from]+"^{commit}").Run(); err != nil {
			if *from != version.Previous {
				w.t.Fatalf("release %s is not in the repository's history: %v", *from, err)
			}
			what = "this program, made to read that release's log only, because the repository has no history"
			kept = w.t.TempDir()
			w.compile(ctx, filepath.Join("..", ".."), kept, fmt.Sprint("-X vcn/fsm.formatLimit=", w.from.format))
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

// checkout returns a directory with the files of the release.
func (w *walk) checkout(ctx context.Context) string {
	w.t.Helper()
	dir := w.t.TempDir()
	pack := filepath.Join(dir, "release.tar")
	for _, args := range [][]string{{"git", "-C", filepath.Join("..", ".."), "archive", "-o", pack, version.Commits[*from]}, {"tar", "-xf", pack, "-C", dir}} {
		if out, err := exec.CommandContext(ctx, args[0], args[1:]...).CombinedOutput(); err != nil {
			w.t.Fatalf("%s: %v: %s", strings.Join(args, " "), err, out)
		}
	}
	w.withoutFSRM(dir)
	return dir
}

// compile builds vcnd and vcnctl with the flags of "make build", so that Go's cache has all unchanged packages.
func (w *walk) compile(ctx context.Context, source, to, flags string) {
	w.t.Helper()
	if err := os.MkdirAll(to, 0o755); err != nil {
		w.t.Fatal(err)
	}
	cmd := exec.CommandContext(ctx, "go", "build", "-buildvcs=false", "-trimpath", "-tags=hashicorpmetrics", "-gcflags=all=-dwarf=false",
		"-ldflags", fmt.Sprintf("-s -w -X vcn/daemon.Version=%.8[1]s -X vcn/cli.Version=%.8[1]s %[2]s", version.Commits[*from], flags), "-o", to+"/", "./daemon/vcnd", "./cli/vcnctl")
	cmd.Dir = source
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := cmd.CombinedOutput(); err != nil {
		w.t.Fatalf("build vcnd: %v: %s", err, out)
	}
}
