package treecopy

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"vcn/rolls/guestapi"
)

// writes plants what the run's command does.
func (r *testRun) writes(entries string) *testRun {
	r.t.Helper()
	plant(r.t, r.there, strings.ReplaceAll(entries, "HOME", r.home))
	return r
}

func (r *testRun) fetch(paths ...string) Results {
	r.t.Helper()
	f := &Fetch{Source: "my run", Dir: r.dir, Paths: paths, Of: r.RunInfo, Survey: true}
	if complete, said := run(r.t, r.home, f); !complete {
		r.t.Error(said)
	}
	return f.Results
}

func TestFetchKeepsLocalEdits(t *testing.T) {
	dir := plant(t, t.TempDir(), "out/edited=1, out/sent=1, out/unsent=1, .gitignore=unsent")
	r := startRun(t, dir, newHome(t), "r").writes("out/edited=2, out/sent=2, out/unsent=2, out/same=2, out/new=2, other=2")
	plant(t, dir, "out/edited=mine, out/same=2")
	want := "out/edited=mine, out/edited.from-r=2, out/new=2, out/same=2, out/sent=2, out/unsent=1, out/unsent.from-r=2"
	wantNames(t, "renamed", r.fetch("out").Renamed, "out/edited.from-r, out/unsent.from-r")
	wantTree(t, dir, want)
	plant(t, dir, "out/edited.from-r=mine too")
	r.writes("out/new=3").fetch("out")
	wantTree(t, dir, strings.Replace(want, "from-r=2, out/new=2", "from-r=mine too, out/edited.from-r.2=2, out/new=3", 1))
}

func TestLaterRunKeepsTheResultsThatItReplaces(t *testing.T) {
	for _, rules := range []string{"", "out\nwork"} {
		dir := plant(t, t.TempDir(), ".gitignore="+rules)
		low := startRun(t, dir, newHome(t), "low").writes("out/caf\xe9=low, out/same=1, work/a=low, out/total->../work/a")
		low.fetch()
		high := startRun(t, dir, newHome(t), "high")
		_ = os.Remove(high.there + "/out/total") // it is there if it was sent
		got := high.writes("out/caf\xe9=high, out/same=1, work/b=high, out/total->../work/b").fetch()
		wantTree(t, dir, "out/caf\xe9=high, out/same=1, out/total->../work/b, work/a=low, work/b=high")
		wantNames(t, "replaced", got.Replaced, ".vcn/results/low-low1/out/caf\xe9, .vcn/results/low-low1/out/total")
		for _, name := range got.Replaced {
			if text, err := os.ReadFile(dir + "/" + name); string(text) != "low" {
				t.Errorf("%s has %q: %v", name, text, err)
			}
		}
		wantNames(t, "renamed by the earlier run", low.fetch("out/caf\xe9").Renamed, "out/caf\xe9.from-low")
	}
}

func TestResultsOfEarlierRunsAreNamedBeforeTheyAreSent(t *testing.T) {
	dir := plant(t, t.TempDir(), "job=")
	startRun(t, dir, newHome(t), "a").writes("kept=1, edited=1").fetch()
	wantNames(t, "earlier results", scan(t, plant(t, dir, "edited=mine")).EarlierResults(), "kept")
}

func TestRunsAtTheSameTimeBothKeepTheirResults(t *testing.T) {
	dir := plant(t, t.TempDir(), "sent=0")
	var fetches sync.WaitGroup
	runs := []*testRun{startRun(t, dir, newHome(t), "a"), startRun(t, dir, newHome(t), "b"), startRun(t, dir, newHome(t), "c")}
	for _, r := range runs {
		r.writes(fmt.Sprintf("sent=of-%[1]s, out/x=of-%[1]s, out/deep/y=of-%[1]s", r.Name))
	}
	for _, r := range runs {
		fetches.Go(func() { r.fetch() })
	}
	fetches.Wait()
	for _, r := range runs {
		if all := visible(t, dir); strings.Count(all, "=of-"+r.Name) != 3 {
			t.Errorf("results of %s are lost: %s", r.Name, all)
		}
	}
}

func TestSecondFetchDestroysNothingOfTheFirst(t *testing.T) {
	dir, home, tmp := t.TempDir(), newHome(t), plant(t, t.TempDir(), "t=only copy")
	first := startRun(t, dir, home, "a").writes("out/tmp->" + tmp + "/t, out/model=one, out/log=1")
	plant(t, dir, "out/model=mine")
	first.fetch("out")
	if err := os.Remove(tmp + "/t"); err != nil {
		t.Fatal(err)
	}
	first.writes("out/log=12")
	later := *first
	later.ID = "a2"
	later.start().writes("out/model=two")
	wantNames(t, "replaced", first.fetch("out").Replaced, ".vcn/results/a-a1/out/log")
	wantTree(t, dir, "out/log=12, out/model=mine, out/model.from-a=one, out/tmp=only copy")
}

func TestFilesOfARenamedDirectoryAreNew(t *testing.T) {
	for _, isSameDir := range []bool{true, false} {
		home := newHome(t)
		if isSameDir {
			plant(t, home, "my run/data/old=theirs")
		}
		r := startRun(t, plant(t, t.TempDir(), "in/deep/reads=1, away/x=2"), home, "r")
		if err := errors.Join(os.Rename(r.there+"/in", r.there+"/done"), os.Rename(r.there+"/away", home+"/away")); err != nil {
			t.Fatal(err)
		}
		want := "away/x=2, done/deep/reads=1, in/deep/reads=1"
		if !isSameDir {
			r.dir, r.OwnHomes, want = t.TempDir(), true, "done/deep/reads=1"
		}
		wantNames(t, "left", r.writes(".vcn/x=").fetch("none").Left, "away/x, my run/.vcn/x, my run/done/deep/reads")
		r.fetch()
		wantTree(t, r.dir, want)
	}
}

func TestResultsOfRelease05AreKept(t *testing.T) {
	dir := plant(t, t.TempDir(), "out=old, .gitignore=out")
	info, _ := os.Stat(dir + "/out")
	plant(t, dir, fmt.Sprintf(`.vcn/_fetched.json={"out":{"Size":3,"Modified":%d}}`, info.ModTime().UnixNano()))
	startRun(t, dir, newHome(t), "a").writes("out=new").fetch()
	wantTree(t, dir, "out=new")
	wantTree(t, dir+"/.vcn/results", "earlier/out=old")
}

func TestPathsToFetchAreMatchedAsIgnoreFilesAre(t *testing.T) {
	for paths, want := range map[string]string{
		"**/*.csv":                "a b/c/two.csv=, a b/one.csv=, top.csv=",
		"out[_-]*":                "out-2=, out_1=",
		"out_[[:digit:]]|-x|[x]":  "-x=, [x]=, out_1=",
		"./a b/c/|a b/c/two.csv":  "a b/c/two.csv=",
		"linked/c/*.csv|linked/x": "linked/c/two.csv=",
	} {
		r := startRun(t, t.TempDir(), newHome(t), "r").writes("top.csv=, a b/one.csv=, a b/c/two.csv=, out_1=, out-2=, -x=, [x]=, x=, linked->a b")
		missing := r.fetch(append(strings.Split(paths, "|"), "none", "*.none")...).Missing
		wantTree(t, r.dir, want)
		wantNames(t, "missing", missing[max(len(missing)-2, 0):], "none, *.none")
	}
}

func TestFetchWithoutPathsTakesWhatHasChanged(t *testing.T) {
	dir := plant(t, t.TempDir(), "input=1, changed=1, d/removed=1")
	r := startRun(t, dir, newHome(t), "r").writes("changed=2, e/new=2, empty/")
	plant(t, dir, "input=mine")
	if err := os.RemoveAll(dir + "/d"); err != nil {
		t.Fatal(err)
	}
	if got := r.fetch(); got.Files != 2 || len(got.Left) > 0 || !got.Surveyed {
		t.Errorf("the results are %+v", got)
	}
	wantTree(t, dir, "changed=2, e/new=2, input=mine")
}

func TestLinksArriveAsSomethingThatCanBeRead(t *testing.T) {
	outside := plant(t, t.TempDir(), "file=far, old/huge=")
	for entries, want := range map[string]string{
		"work/ab/r=data, out/r->../work/ab/r":          "out/r=data",
		"work/r=data, out/r->HOME/my run/work/r":       "out/r=data",
		"runs/7/r=data, runs/7/l->r, out->runs/7":      "out/l->r, out/r=data",
		"out/r=data, out/l->HOME/my run/out/r":         "out/l->r, out/r=data",
		"work/r=data, out/a->../work/r, out/b->a":      "out/a=data, out/b->a",
		"out/in->HOME/my run/input":                    "out/in->../input",
		"../elsewhere/r=data, out/d->HOME/elsewhere":   "out/d/r=data",
		"w/r=data, w/up->.., w/self->., out/w->../w":   "out/w/r=data, out/w/self->., out/w/up->../..",
		"out/f->" + outside + "/file":                  "out/f=far",
		"out/gone->none, out/old->" + outside + "/old": "out/gone->none, out/old->" + outside + "/old",
	} {
		r := startRun(t, plant(t, t.TempDir(), "input=1"), newHome(t), "r").writes(entries)
		got := r.fetch("out")
		wantTree(t, r.dir, "input=1, "+want)
		if isDead := strings.Contains(want, "none"); isDead != (len(got.DeadLinks) == 2) || len(got.Missing) > 0 {
			t.Errorf("%s: %+v", entries, got)
		}
	}
}

func TestLinkThatIsNamedIsFollowedOrMissing(t *testing.T) {
	volume := plant(t, t.TempDir(), "deep/old=1")
	r := startRun(t, t.TempDir(), newHome(t), "r").writes("out->" + volume + ", out/deep/new=2, dead->none")
	wantNames(t, "missing", r.fetch("out/deep/new", "dead").Missing, "dead")
	wantTree(t, r.dir, "dead->none, out/deep/new=2")
}

func TestLinkFollowsAResultThatGetsAnotherName(t *testing.T) {
	dir := t.TempDir()
	r := startRun(t, dir, newHome(t), "r").writes("data=theirs, latest->data")
	plant(t, dir, "data=mine")
	r.fetch()
	wantTree(t, dir, "data=mine, data.from-r=theirs, latest->data.from-r")
}

func TestResultsBehindALinkThatWasSentArrive(t *testing.T) {
	r := startRun(t, plant(t, t.TempDir(), "runs/7/, out->runs/7"), newHome(t), "r").writes("out/r=data")
	r.fetch("out")
	wantTree(t, r.dir, "out->runs/7, runs/7/r=data")
}

func TestNothingIsWrittenThroughALocalLink(t *testing.T) {
	top := plant(t, t.TempDir(), "scratch/, p/out->../scratch, p/.gitignore=out")
	startRun(t, top+"/p", newHome(t), "r").writes("out/x=1").fetch("out")
	wantTree(t, top, "p/out->../scratch, p/out.from-r/x=1")
}

func TestPathThatTheRunHasNotTouchedIsNamed(t *testing.T) {
	r := startRun(t, plant(t, t.TempDir(), "figures/plot=yesterday, out/old=1"), newHome(t), "r").writes("out/new=2")
	got := r.fetch("figures", "out")
	wantNames(t, "untouched", got.Untouched, "figures")
	if got.Files != 1 || len(got.Missing) > 0 {
		t.Errorf("the results are %+v", got)
	}
}

func TestFilesOfOtherDatesAreNamed(t *testing.T) {
	date := startRun(t, t.TempDir(), newHome(t), "r").writes("monday=")
	date.Repeats, date.Start, date.ID = true, time.Now(), "r2"
	date.start().writes("tuesday=")
	next := *date
	next.ID = "r3"
	next.start().writes("wednesday=")
	got := date.fetch()
	wantNames(t, "earlier", got.Earlier, "monday")
	wantNames(t, "later", got.Later, "wednesday")
}

func TestSurveyNamesAllThatHasNotArrived(t *testing.T) {
	r := startRun(t, plant(t, t.TempDir(), "input=1, changed=1"), newHome(t), "r")
	r.writes("out/r=1, changed=2, work/w=1, .git/HEAD=, lib/__pycache__/m.pyc=, ../answer=42, ../.cache/pip=, ../../bob/theirs=")
	got := r.fetch("out")
	wantNames(t, "left", got.Left, filepath.Dir(r.home)+"/bob/theirs, answer, my run/.git/HEAD, my run/changed, my run/work/w")
}

func TestOutputOfJobsComesAlong(t *testing.T) {
	for failed, want := range map[bool]string{true: "logs/align_7.log=no index", false: ".vcn/results/r-r1/logs/align_7.log=no index"} {
		r := startRun(t, t.TempDir(), newHome(t), "r").writes("out/r=1, logs/align_7.log=no index, slurm-8.out=old roll, ../far.err=")
		plant(t, filepath.Dir(r.home)+"/"+guestapi.RunsDir+"r1"+guestapi.RunJobsSuffix,
			"7.out->"+r.there+"/logs/align_7.log, 7.err->"+r.home+"/far.err, 9.out->/tmp/on a worker")
		r.Failed = failed
		got := r.fetch("out")
		if all := tree(t, r.dir); !strings.Contains(", "+all, ", "+want) || len(got.JobLogs["7"]) != 2 || len(got.JobLogs["8"]) != 1 || len(got.Left) > 0 {
			t.Errorf("the results are %+v, and there are %s", got, all)
		}
	}
}

// tapReader calls a function once a text has passed.
type tapReader struct {
	io.Reader
	text string
	seen bytes.Buffer
	then func()
}

func (r *tapReader) Read(b []byte) (int, error) {
	n, err := r.Reader.Read(b)
	if r.seen.Write(b[:n]); r.then != nil && strings.Contains(r.seen.String(), r.text) {
		r.then()
		r.then = nil
	}
	return n, err
}

// tapped is a Copy whose input goes through a tapReader.
type tapped struct {
	*Fetch
	tap tapReader
}

func (c *tapped) Run(from io.Reader, to io.Writer) (Report, error) {
	c.tap.Reader = from
	return c.Fetch.Run(&c.tap, to)
}

func TestFileThatChangesDuringTheFetchKeepsTheHomes(t *testing.T) {
	r := startRun(t, t.TempDir(), newHome(t), "r").writes("monitor=1, temporary=1")
	c := &tapped{Fetch: &Fetch{Source: "my run", Dir: r.dir, Of: r.RunInfo, Survey: true}}
	c.tap.text, c.tap.then = "my run/temporary\x00", func() {
		r.mark(t.TempDir() + "/tick")
		if err := errors.Join(os.Remove(r.there+"/temporary"), os.WriteFile(r.there+"/monitor", []byte("12"), 0o644)); err != nil {
			t.Error(err)
		}
	}
	if complete, said := run(t, r.home, c); !complete {
		t.Error(said)
	}
	wantNames(t, "changing", c.Changing, "monitor, temporary")
	wantNames(t, "left", c.Left, "my run/monitor")
}

func TestNodeCannotWriteOutsideTheResults(t *testing.T) {
	const done = doneWord + "0\x00"
	for _, name := range []string{"../x", "out/../x", "out/../../x", "x", "out/.Git/config", ".vcn/ledger", "out/l/x"} {
		top := plant(t, t.TempDir(), "project/")
		var stream bytes.Buffer
		stream.WriteString(greeting + "/home/a\x00/r\x00" + done + done + "f 3 1 1 644\x00/r/out/good\x00\x00f 3 1 1 644\x00/r/" + name + "\x00\x00")
		stream.WriteString("l 3 1 1 777\x00/r/out/l\x00../..\x00" + done + "/none\x00" + done + done)
		archive := sends(t, "", "/r/"+name+"=bad")
		stream.Write(archive[len(greeting)+len("1\x00\x00"):])
		stream.WriteString(done + done)
		_, _ = (&Fetch{Dir: top + "/project", Paths: []string{"out"}}).Run(&stream, io.Discard)
		for _, e := range treeEntries(t, top) {
			if strings.HasSuffix(e, "=bad") && e != "project/out/l/x=bad" {
				t.Errorf("%s has arrived as %s", name, e)
			}
		}
	}
}
