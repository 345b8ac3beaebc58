package treecopy

import (
	"bytes"
	"os"
	"slices"
	"strings"
	"testing"
	"time"
)

// sendProject sends a directory to the directory "my run" of a new home.
func sendProject(t *testing.T, dir string) (home string) {
	t.Helper()
	home = t.TempDir()
	p, err := ScanProject(t.Context(), dir)
	if err == nil {
		err = p.RecordUpload("u")
	}
	if err != nil {
		t.Fatal(err)
	}
	if complete, said := run(t, home, Send{p, "my run"}); !complete {
		t.Fatal(said)
	}
	return home
}

// fetchResults returns the files of the directory afterwards.
func fetchResults(t *testing.T, home string, f *Fetch) string {
	t.Helper()
	f.Source, f.Upload, f.Suffix = "my run", "u", ".from-r"
	if complete, said := run(t, home, f); !complete {
		t.Fatal(said)
	}
	return visible(t, f.Dir)
}

func visible(t *testing.T, dir string) string {
	hidden := func(entry string) bool { return strings.Contains("/"+entry, "/.") }
	return strings.Join(slices.DeleteFunc(strings.Split(tree(t, dir), ", "), hidden), ", ")
}

func TestSendLeavesOutWhatIsIgnored(t *testing.T) {
	const files = "a.o=, build/x=, keep.o=, src/b.o=, src/build=, src/deep/c="
	for rules, want := range map[string]string{
		".gitignore=*.o\n!keep.o":                "build/x=, keep.o=, src/build=, src/deep/c=",
		".gitignore=build/\n/*.o":                "src/b.o=, src/build=, src/deep/c=",
		".gitignore=\ufeffsrc/**  \r\n#a.o\r\n":  "a.o=, build/x=, keep.o=",
		".gitignore=src\n!src/b.o\n[!a]*.o":      "a.o=, build/x=",
		".gitignore=**/deep/c\nbuild":            "a.o=, keep.o=, src/b.o=",
		"src/.gitignore=/b*, .vcnignore=!b.o\nx": "a.o=, keep.o=, src/b.o=, src/deep/c=",
	} {
		home := sendProject(t, plant(t, t.TempDir(), files+", .git/config=, "+rules))
		if got := visible(t, home+"/my run"); got != want || strings.Contains(tree(t, home), ".git/") {
			t.Errorf("with %q the node has %s, want %s", rules, tree(t, home), want)
		}
	}
}

func TestFetchKeepsLocalEdits(t *testing.T) {
	dir := plant(t, t.TempDir(), "out/edited=1, out/sent=1, out/unsent=1, .gitignore=unsent")
	home := sendProject(t, dir)
	plant(t, dir, "out/edited=mine, out/same=2")
	plant(t, home+"/my run", "out/edited=2, out/sent=2, out/unsent=2, out/same=2, out/new=2, other=2")
	f := &Fetch{Dir: dir, Paths: []string{"out"}}
	want := "out/edited=mine, out/edited.from-r=2, out/new=2, out/same=2, out/sent=2, out/unsent=1, out/unsent.from-r=2"
	if got := fetchResults(t, home, f); got != want || len(f.Renamed) != 2 {
		t.Errorf("there are %s, of which %v are named; want %s", got, f.Renamed, want)
	}
	plant(t, dir, "out/edited.from-r=mine too")
	plant(t, home+"/my run", "out/new=3")
	want = strings.Replace(want, "from-r=2, out/new=2", "from-r=mine too, out/edited.from-r.2=2, out/new=3", 1)
	if got := fetchResults(t, home, f); got != want {
		t.Errorf("after a second fetch there are %s, want %s", got, want)
	}
}

func TestFetchKeepsPathsAndNamesThoseThatAreMissing(t *testing.T) {
	home := plant(t, t.TempDir(), "my run/a b/c/1.png=1, my run/a b/c/1.txt=, my run/-x=2, my run/[x]=3")
	f := &Fetch{Dir: t.TempDir(), Paths: []string{"a b/c/*.png", "-x", "[x]", "none", "*.none"}}
	if got := fetchResults(t, home, f); got != "-x=2, [x]=3, a b/c/1.png=1" || !slices.Equal(f.Missing, []string{"none", "*.none"}) {
		t.Errorf("there are %s, and %q are missing", got, f.Missing)
	}
}

func TestFetchWithoutPathsTakesWhatHasChanged(t *testing.T) {
	dir := plant(t, t.TempDir(), "input=1, changed=1")
	home := plant(t, sendProject(t, dir), "mark=, my run/changed=2, my run/d/new=2")
	for name, hours := range map[string]time.Duration{"mark": 1, "my run/changed": 2, "my run/d/new": 2} {
		if err := os.Chtimes(home+"/"+name, time.Time{}, time.Now().Add(hours*time.Hour)); err != nil {
			t.Fatal(err)
		}
	}
	plant(t, dir, "input=mine")
	if got := fetchResults(t, home, &Fetch{Dir: dir, Since: "mark"}); got != "changed=2, d/new=2, input=mine" {
		t.Errorf("there are %s", got)
	}
}

func TestNodeCannotWriteOutsideTheResults(t *testing.T) {
	for _, entries := range []string{"../x=bad", "/x=bad", "out/../x=bad", "x=bad", "out/.Git/config=bad", "out/l->../.., out/l/x=bad", "out/l->.., out/l/x=bad"} {
		top := plant(t, t.TempDir(), "project/")
		stream := bytes.Replace(sends(t, "", entries), []byte("1\x00\x00"), nil, 1)
		report, err := (&Fetch{Dir: top + "/project", Paths: []string{"out"}}).Run(bytes.NewReader(stream), nil)
		if got := tree(t, top); strings.Contains(got, "bad") || err == nil && report.Skipped == 0 {
			t.Errorf("%s: %v, and there are %s", entries, err, got)
		}
	}
}
