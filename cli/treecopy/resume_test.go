package treecopy

import (
	"bytes"
	"errors"
	"io"
	"math"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// line carries a copy's bytes in both directions, and breaks after some.
type line struct {
	from    io.Reader
	to      io.Writer
	limit   int64
	carried atomic.Int64
	hangUp  func()
}

func (l *line) pass(b []byte, do func([]byte) (int, error)) (int, error) {
	left := l.limit - l.carried.Load()
	if left <= 0 {
		l.hangUp()
		return 0, io.ErrClosedPipe
	}
	n, err := do(b[:min(int64(len(b)), left)])
	l.carried.Add(int64(n))
	return n, err
}

func (l *line) Read(b []byte) (int, error) { return l.pass(b, l.from.Read) }

func (l *line) Write(b []byte) (int, error) {
	n, err := l.pass(b, l.to.Write)
	if err == nil && n < len(b) {
		l.hangUp()
		err = io.ErrClosedPipe
	}
	return n, err
}

// trip is a copy of the directory "data" to the new name "copy", in one direction. Each run is as if by a new process.
type trip struct {
	t                 *testing.T
	up                bool
	from, to, journal string
	setup             string // for the node's shell
	atBreak           func() // runs before a line that has reached its limit is hung up; may be nil
}

func inBothDirections(t *testing.T, test func(*testing.T, *trip)) {
	for name, up := range map[string]bool{"up": true, "down": false} {
		t.Run(name, func(t *testing.T) {
			test(t, &trip{t: t, up: up, from: plant(t, t.TempDir(), "data/deep/"), to: t.TempDir(), journal: t.TempDir()})
		})
	}
}

func (r *trip) write(name string, size int, seed byte) {
	content := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{seed}).Read(content) // it never fails
	if err := os.WriteFile(filepath.Join(r.from, "data", name), content, 0o644); err != nil {
		r.t.Fatal(err)
	}
}

// run copies until limit bytes have passed, and returns how many did.
func (r *trip) run(limit int64) (carried int64, report Report, err error) {
	progress := OpenProgress(r.journal, "the same command")
	job, home := Copy(Download{Sources: []string{"data"}, Destination: r.to + "/copy", Progress: progress}), r.from
	if r.up {
		job, home = Upload{Sources: []string{r.from + "/data"}, Destination: "copy", Progress: progress}, r.to
	}
	cmd := exec.CommandContext(r.t.Context(), "sh", "-c", r.setup+job.Command())
	cmd.Env, cmd.Stderr = append(os.Environ(), "HOME="+home), io.Discard
	to, err1 := cmd.StdinPipe()
	from, err2 := cmd.StdoutPipe()
	if err := errors.Join(err1, err2, cmd.Start()); err != nil {
		r.t.Fatal(err)
	}
	l := &line{from: from, to: to, limit: limit, hangUp: sync.OnceFunc(func() {
		if r.atBreak != nil {
			r.atBreak()
		}
		to.Close()
		from.Close()
	})}
	report, err = job.Run(l, l)
	l.hangUp()
	_ = cmd.Wait() // a broken line ends it in some way
	progress.Close(err == nil && report.Skipped == 0)
	return l.carried.Load(), report, err
}

func (r *trip) breakAfter(limit int64) {
	r.t.Helper()
	if _, _, err := r.run(limit); !errors.Is(err, ErrCutOff) {
		r.t.Fatalf("a copy that breaks after %d bytes ends with %v", limit, err)
	}
	r.wantOnlyWholeFiles()
}

func (r *trip) wantOnlyWholeFiles() {
	r.t.Helper()
	for _, entry := range treeEntries(r.t, r.to+"/copy") {
		name, content, _ := strings.Cut(entry, "=")
		if original, err := os.ReadFile(r.from + "/data/" + name); err == nil && !bytes.Equal(original, []byte(content)) {
			r.t.Errorf("%s has its name with %d of %d bytes", name, len(content), len(original))
		}
	}
}

// finish copies the rest, and wants the same tree with nothing beside it.
func (r *trip) finish() (carried int64) {
	r.t.Helper()
	carried, report, err := r.run(math.MaxInt64)
	if err != nil || report.Skipped > 0 {
		r.t.Fatal(err, report)
	}
	if tree(r.t, r.to+"/copy") != tree(r.t, r.from+"/data") {
		r.t.Error("the copy differs from its source")
	}
	if left := len(treeEntries(r.t, r.to)) - len(treeEntries(r.t, r.to+"/copy")) + len(treeEntries(r.t, r.journal)); left > 0 {
		r.t.Errorf("%d records or journals are left", left)
	}
	return carried
}

const mib = 1 << 20

func TestACopyGoesOnAfterEachBreak(t *testing.T) {
	inBothDirections(t, func(t *testing.T, r *trip) {
		r.write("a", mib, 1)
		r.write("deep/b", mib, 2)
		r.write("deep/large", 6*mib, 3)
		r.breakAfter(mib / 2)
		r.breakAfter(4 * mib)
		r.breakAfter(3 * mib)
		if carried := r.finish(); carried > 2*mib {
			t.Errorf("the last run carries %d bytes, and about 1 MiB was missing", carried)
		}
	})
}

func TestWhatHasChangedSinceABreakIsCopiedAgain(t *testing.T) {
	inBothDirections(t, func(t *testing.T, r *trip) {
		r.write("edited there", 100, 1)
		r.write("edited here", 100, 2)
		r.write("large", 5*mib, 3)
		r.breakAfter(3 * mib)
		r.write("large", 5*mib, 4)
		r.write("edited there", 100, 5)
		later := time.Now().Add(time.Minute)
		if err := errors.Join(os.WriteFile(r.to+"/copy/edited here", make([]byte, 100), 0o644), os.Chtimes(r.to+"/copy/edited here", later, later)); err != nil {
			t.Fatal(err)
		}
		r.finish()
	})
}

func TestAFullDiskLeavesNoPartUnderItsName(t *testing.T) {
	noPerl := t.TempDir()
	for _, program := range strings.Fields("sh head cat tar base64 xargs stat mv rm dd mkdir dirname sync chmod id find ls grep truncate sha256sum") {
		path, err := exec.LookPath(program)
		if err = errors.Join(err, os.Symlink(path, filepath.Join(noPerl, program))); err != nil {
			t.Fatal(err)
		}
	}
	for _, node := range []string{"", "PATH=" + noPerl + "; "} {
		r := &trip{t: t, up: true, from: plant(t, t.TempDir(), "data/fits=1"), to: t.TempDir(), journal: t.TempDir()}
		r.write("small", 2*mib, 1)
		r.write("large", 5*mib, 2)
		r.setup = node + `trap "" XFSZ; ulimit -f 2048; `
		if _, report, _ := r.run(math.MaxInt64); report.Skipped != 2 {
			t.Errorf("the report is %+v, want two files that are left out", report)
		}
		r.wantOnlyWholeFiles()
		r.setup = node
		if carried := r.finish(); carried > 6*mib+mib/2 {
			t.Errorf("the second run carries %d bytes, although 1 MiB had arrived", carried)
		}
	}
}

func TestLargeFilesAndClosedDirectoriesKeepModesAndTimes(t *testing.T) {
	from, then := plant(t, t.TempDir(), "d/closed/large="+strings.Repeat("x", resumableBytesMin)), time.Date(2020, 1, 2, 3, 4, 5, 0, time.UTC)
	for _, name := range []string{"/d/closed/large", "/d/closed"} {
		if err := errors.Join(os.Chmod(from+name, 0o500), os.Chtimes(from+name, then, then)); err != nil {
			t.Fatal(err)
		}
	}
	up, down := t.TempDir(), t.TempDir()
	run(t, up, Upload{Sources: []string{from + "/d"}, Preserve: true})
	run(t, from, Download{Sources: []string{"d"}, Destination: down, Preserve: true})
	for _, dir := range []string{up, down, from} {
		for _, name := range []string{"/d/closed/large", "/d/closed"} {
			if info, err := os.Stat(dir + name); err != nil || info.Mode().Perm() != 0o500 || !info.ModTime().Equal(then) {
				t.Errorf("%s: %v, %v", dir+name, info, err)
			}
		}
		_ = os.Chmod(dir+"/d/closed", 0o700) // so that it can be removed
	}
}
