package treecopy

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"vcn/rolls/guestapi"
)

// testRun is a run from a directory here, in the directory "my run" of a home.
type testRun struct {
	RunInfo
	t                *testing.T
	dir, home, there string
	envFiles         []string // that the upload is given
	sent             *Send
}

func newHome(t *testing.T) string { return plant(t, t.TempDir(), "alice/") + "/alice" }

// bookRun does what precedes the booking.
func bookRun(t *testing.T, dir, home, name string) *testRun {
	t.Helper()
	r := &testRun{RunInfo: RunInfo{ID: name + "1", Name: name, Upload: name + "-run"}, t: t, dir: dir, home: home, there: home + "/my run"}
	if err := scan(t, dir).RecordUpload(t.Context(), r.Upload); err != nil {
		t.Fatal(err)
	}
	return r
}

// startRun books a run, and takes it to the start of its command.
func startRun(t *testing.T, dir, home, name string) *testRun {
	t.Helper()
	return bookRun(t, dir, home, name).send()
}

func (r *testRun) send(variables ...string) *testRun {
	r.t.Helper()
	var err error
	if r.sent, err = NewSend(r.t.Context(), r.dir, r.Upload, r.envFiles); err != nil {
		r.t.Fatal(err)
	}
	r.sent.Destination, r.sent.RunID, r.sent.Variables = "my run", r.ID, variables
	if complete, said := run(r.t, r.home, r.sent); !complete {
		r.t.Fatal(said)
	}
	r.mark(r.home + "/" + guestapi.UploadsDir + r.Upload)
	return r.start()
}

func (r *testRun) start() *testRun {
	r.mark(filepath.Dir(r.home) + "/" + guestapi.RunsDir + r.ID + guestapi.RunStartSuffix)
	return r
}

// mark makes a file, and waits until the file system's clock has passed its time.
func (r *testRun) mark(file string) {
	r.t.Helper()
	touch := func(file string) time.Time {
		err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, nil, 0o644))
		info, statErr := os.Stat(file)
		if err := errors.Join(err, statErr); err != nil {
			r.t.Fatal(err)
		}
		return info.ModTime()
	}
	for at, probe := touch(file), r.t.TempDir()+"/probe"; !touch(probe).After(at); {
		time.Sleep(time.Millisecond)
	}
}

// visible lists the files and links below dir, without those whose names begin with a dot.
func visible(t *testing.T, dir string) string {
	t.Helper()
	hidden := func(entry string) bool {
		name, _, _ := strings.Cut(entry, "->")
		name, _, _ = strings.Cut(name, "=")
		return strings.Contains("/"+name, "/.")
	}
	var entries []string
	for _, e := range treeEntries(t, dir) {
		if !hidden(e) {
			entries = append(entries, e)
		}
	}
	return strings.Join(entries, ", ")
}

func wantTree(t *testing.T, dir, want string) {
	t.Helper()
	if got := visible(t, dir); got != want {
		t.Errorf("there are %s\n     want %s", got, want)
	}
}

func TestRunHasTheFilesAsTheyWereAtItsBooking(t *testing.T) {
	dir := plant(t, t.TempDir(), "rate=0.1, gone=here, empty/, .git/config=")
	r := bookRun(t, dir, newHome(t), "a")
	plant(t, dir, "rate=0.25, later=")
	if err := os.Remove(dir + "/gone"); err != nil {
		t.Fatal(err)
	}
	r.send()
	wantTree(t, r.there, "gone=here, rate=0.1")
	_, emptyErr := os.Stat(r.there + "/empty")
	if _, gitErr := os.Stat(r.there + "/.git"); emptyErr != nil || gitErr == nil {
		t.Errorf("the empty directory: %v; .git: %v", emptyErr, gitErr)
	}
}

func TestEditBetweenTheScanAndTheCopyIsSentWhole(t *testing.T) {
	dir := plant(t, t.TempDir(), "grows=1, shrinks=123, empty=, z=last")
	p := scan(t, dir)
	plant(t, dir, "grows=2345, shrinks=4, empty=5")
	if err := p.RecordUpload(t.Context(), "a-run"); err != nil {
		t.Fatal(err)
	}
	r := &testRun{RunInfo: RunInfo{ID: "a1", Upload: "a-run"}, t: t, dir: dir, home: newHome(t)}
	wantTree(t, r.send().home+"/my run", "empty=5, grows=2345, shrinks=4, z=last")
}

// bookWithoutCopies returns the Send of a run whose files are read from the directory itself, as large files are.
func bookWithoutCopies(t *testing.T, dir string) (*testRun, *Send) {
	t.Helper()
	r := bookRun(t, dir, newHome(t), "a")
	if err := os.Remove(statePath(dir, r.Upload+copiesSuffix)); err != nil {
		t.Fatal(err)
	}
	s, err := NewSend(t.Context(), dir, r.Upload, nil)
	if err != nil {
		t.Fatal(err)
	}
	s.Destination = "my run"
	return r, s
}

func TestEditOfALargeFileStopsTheUploadBeforeItBegins(t *testing.T) {
	dir := plant(t, t.TempDir(), "large=, removed=, small=1")
	if err := errors.Join(os.Truncate(dir+"/large", copiesBytesMax+1), os.Truncate(dir+"/removed", copiesBytesMax+1)); err != nil {
		t.Fatal(err)
	}
	r := bookRun(t, dir, newHome(t), "a")
	plant(t, dir, "large=new, small=22")
	if err := os.Remove(dir + "/removed"); err != nil {
		t.Fatal(err)
	}
	for range 2 { // --attach must not send them either
		s, err := NewSend(t.Context(), dir, r.Upload, nil)
		if err != nil {
			t.Fatal(err)
		}
		if complete, said := run(t, r.home, s); complete || !strings.Contains(said, ErrInputChanged.Error()) {
			t.Errorf("the upload is complete: %t; it says %q", complete, said)
		}
		wantNames(t, "changed", s.Changed, "large, removed")
		wantTree(t, r.home, "")
	}
}

// editingSend calls edit once, when the first MiB has gone to the node.
type editingSend struct {
	*Send
	edit    func()
	to      io.Writer
	written atomic.Int64
	once    sync.Once
}

func (s *editingSend) Run(from io.Reader, to io.Writer) (Report, error) {
	s.to = to
	return s.Send.Run(from, s)
}

func (s *editingSend) Write(b []byte) (int, error) {
	if s.written.Add(int64(len(b))) > 1<<20 {
		s.once.Do(s.edit)
	}
	return s.to.Write(b)
}

func TestEditWhileAFileIsSentStopsTheUpload(t *testing.T) {
	const size = 2 << 20
	for _, newSize := range []int{size, size + 1, 1} {
		original := strings.Repeat("a", size)
		dir, then := plant(t, t.TempDir(), "data="+original), time.Now().Add(-time.Hour)
		if err := os.Chtimes(dir+"/data", then, then); err != nil {
			t.Fatal(err)
		}
		r, s := bookWithoutCopies(t, dir)
		edit := func() { plant(t, dir, "data="+strings.Repeat("b", newSize)) }
		if complete, said := run(t, r.home, &editingSend{Send: s, edit: edit}); complete || !strings.Contains(said, ErrInputChanged.Error()) {
			t.Errorf("with %d bytes the upload is complete: %t; it says %q", newSize, complete, said)
		}
		wantNames(t, "changed", s.Changed, "data")

		// The user puts the original back, and attaches. The mixture on the node must not pass for it.
		if err := os.Chtimes(plant(t, dir, "data="+original)+"/data", then, then); err != nil {
			t.Fatal(err)
		}
		if got, _ := os.ReadFile(r.send().there + "/data"); string(got) != original {
			t.Errorf("with %d bytes the node has other content than was recorded", newSize)
		}
	}
}

func TestUploadDestroysNothingThatOnlyTheClusterHas(t *testing.T) {
	dir, home := plant(t, t.TempDir(), "paper=old, same=1, mine=1, renamed=1, old/a=1, used/b=1, data=1, kind=1"), newHome(t)
	first := startRun(t, dir, home, "a")
	plant(t, first.there, "paper=a week of edits, used/result=2, new=theirs")
	if err := errors.Join(os.Rename(dir+"/renamed", dir+"/moved"), os.RemoveAll(dir+"/old"), os.RemoveAll(dir+"/used"), os.Remove(dir+"/kind")); err != nil {
		t.Fatal(err)
	}
	plant(t, dir, "mine=22, new=ours, kind/c=3, .vcnignore=data")
	second := startRun(t, dir, home, "b")
	wantTree(t, second.there, "data=1, kind/c=3, mine=22, moved=1, new=ours, paper=old, same=1, used/result=2")
	wantTree(t, home+"/"+second.sent.KeptIn, "new=theirs, old/a=1, paper=a week of edits, renamed=1, used/b=1")
	wantNames(t, "edited", second.sent.Edited, "new, paper")
	wantNames(t, "stale", second.sent.Stale, "old, renamed, used/b")
	wantNames(t, "foreign", second.sent.Foreign, "data, used/result")
}

func TestUploadOverFilesOfUnknownOriginKeepsThem(t *testing.T) {
	for _, manifest := range []string{"", ", my run/.vcn/sent=f 0 0.0 0 0\x00u\x00\x00f 3 1"} {
		home := plant(t, newHome(t), "my run/paper=theirs"+manifest)
		r := startRun(t, plant(t, t.TempDir(), "paper=ours"), home, "a")
		wantTree(t, home, "my run/paper=ours, vcn-kept/a1/paper=theirs")
		wantNames(t, "edited", r.sent.Edited, "paper")
	}
}

func TestUploadThatBrokeOffGoesOn(t *testing.T) {
	r := startRun(t, plant(t, t.TempDir(), "a=whole, b=whole"), newHome(t), "a")
	before, _ := os.Stat(r.there + "/a")
	plant(t, r.there, "b=wh")
	r.send()
	wantTree(t, r.home, "my run/a=whole, my run/b=whole")
	if after, _ := os.Stat(r.there + "/a"); !os.SameFile(before, after) {
		t.Error("a file that had arrived was sent again")
	}
}

func TestVariablesReachOnlyAPrivateFileOfTheHome(t *testing.T) {
	r := bookRun(t, plant(t, t.TempDir(), "job="), newHome(t), "a").send("KEY=se'cr\net", "B=")
	file := r.home + "/" + guestapi.RunVariablesFile(r.Upload)
	text, _ := os.ReadFile(file)
	if info, err := os.Stat(file); err != nil || string(text) != "KEY=se'cr\net\x00B=\x00" || info.Mode().Perm() != 0o600 {
		t.Errorf("the file has %q: %v, %v", text, info, err)
	}
	if slices.ContainsFunc(treeEntries(t, r.dir), func(e string) bool { return strings.Contains(e, "KEY=") }) {
		t.Error("this machine keeps the value")
	}
}

func TestUploadOfRelease05IsSent(t *testing.T) {
	dir := plant(t, t.TempDir(), `job=1, .vcn/a-run.json={"job":{"Size":1}}, .vcn/a-run.json.pending=`)
	if !IsPending(dir, "a-run") {
		t.Fatal("it is not pending")
	}
	r := &testRun{RunInfo: RunInfo{ID: "a1", Upload: "a-run"}, t: t, dir: dir, home: newHome(t)}
	wantTree(t, r.send().home, "my run/job=1")
}
