package treecopy

import (
	"errors"
	"os"
	"strings"
	"testing"
)

// A job that runs "sort data.csv >data.csv" empties its input.
func TestFetchKeepsTheInputThatItReplaces(t *testing.T) {
	dir := plant(t, t.TempDir(), "in/data.csv=the only copy, touched=same, other=1")
	r := startRun(t, dir, newHome(t), "r").writes("in/data.csv=, touched=same")
	CompleteUpload(dir, r.Upload)
	r.Failed = true
	got := r.fetch()
	wantTree(t, dir, "in/data.csv=, other=1, touched=same")
	wantTree(t, dir+"/.vcn/results", "r-r1.inputs/in/data.csv=the only copy")
	wantNames(t, "inputs", got.ReplacedInputs, ".vcn/results/r-r1.inputs/in/data.csv")
	wantNames(t, "earlier results", got.Replaced, "")
}

func TestKeptInputOutlastsLaterFetchesAndRuns(t *testing.T) {
	dir := plant(t, t.TempDir(), "data=mine")
	first := startRun(t, dir, newHome(t), "a").writes("data=a")
	first.fetch()
	first.writes("data=a again").fetch()
	ForgetUpload(dir, first.Upload)
	startRun(t, dir, newHome(t), "b").writes("data=b").fetch()
	plant(t, dir, "data=my second")
	startRun(t, dir, newHome(t), "c").writes("data=c").fetch()
	wantTree(t, dir, "data=c")
	wantTree(t, dir+"/.vcn/results", "a-a1/data=a, a-a1/data.2=a again, a-a1.inputs/data=mine, c-c1.inputs/data=my second")
}

func TestInputsOfEachKindAreKept(t *testing.T) {
	dir := plant(t, t.TempDir(), "file=1, target=2, link->target, x=edited, x.from-r=3")
	r := startRun(t, dir, newHome(t), "r")
	if err := errors.Join(os.Remove(r.there+"/file"), os.Remove(r.there+"/link")); err != nil {
		t.Fatal(err)
	}
	plant(t, dir, "x=edited again")
	r.writes("file/part=new, link=new, x=new").fetch()
	wantTree(t, dir, "file/part=new, link=new, target=2, x=edited again, x.from-r=3, x.from-r.2=new")
	wantTree(t, dir+"/.vcn/results", "r-r1.inputs/file=1, r-r1.inputs/link->../../../target")
}

// The fetch has crashed after it had replaced a, and had moved b away. It has written no ledger.
func TestFetchAfterACrashKeepsAndNamesTheInputs(t *testing.T) {
	dir := plant(t, t.TempDir(), "a=input a, b=input b, c=input c")
	r := startRun(t, dir, newHome(t), "r").writes("a=new, b=new, c=new")
	r.fetch("a", "b")
	if err := errors.Join(os.Remove(dir+"/b"), os.Remove(statePath(dir, ledgerFile))); err != nil {
		t.Fatal(err)
	}
	const kept = ".vcn/results/r-r1.inputs"
	wantNames(t, "inputs", r.fetch().ReplacedInputs, kept+"/a, "+kept+"/b, "+kept+"/c")
	wantTree(t, dir, "a=new, b=new, c=new")
	wantTree(t, dir+"/"+kept, "a=input a, b=input b, c=input c")
}

func TestInputThatCannotBeKeptIsNotReplaced(t *testing.T) {
	dir := plant(t, t.TempDir(), "data=mine, .vcn/results=a file in the way")
	r := startRun(t, dir, newHome(t), "r").writes("data=new")
	complete, said := run(t, r.home, &Fetch{Source: "my run", Dir: dir, Of: r.RunInfo})
	if complete || !strings.Contains(said, "data: ") {
		t.Errorf("the fetch is complete: %t; it says %q", complete, said)
	}
	wantTree(t, dir, "data=mine")
}

func TestInputThatDiffersOnlyAtItsEndIsKept(t *testing.T) {
	start := strings.Repeat("x", 300<<10)
	dir := plant(t, t.TempDir(), "changed="+start+"1, touched="+start)
	got := startRun(t, dir, newHome(t), "r").writes("changed=" + start + "2, touched=" + start).fetch()
	wantNames(t, "inputs", got.ReplacedInputs, ".vcn/results/r-r1.inputs/changed")
}
