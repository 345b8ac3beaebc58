package rolls

import (
	"bufio"
	"bytes"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const howToChange = `A released version never changes. Restore it in rolls/released/NAME@VERSION:
  - If that directory is missing, copy rolls/builtin/NAME there as it was before your edit. Then raise the version in rolls/builtin/NAME.
  - Otherwise its unchanged.txt names a file that you edited or removed. Take out that line, and put the file there as it was.
Begin with the newest version that has changed: the older ones take files from it.`

// Clusters record the versions of the rolls that they were made with, and the
// digests of their recipes. Every version that was once released has to stay as
// it was, and what was recorded has to resolve to it, whatever is newer. When a
// version is released, its lines are added to testdata/released.txt; no line there
// ever changes.
func TestReleasedRollsStayAsTheyWere(t *testing.T) {
	c, err := Builtin()
	if err != nil {
		t.Fatal(err)
	}
	f, err := os.Open("testdata/released.txt")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	lines := bufio.NewScanner(f)
	seen := 0
	for lines.Scan() {
		if strings.HasPrefix(lines.Text(), "#") {
			continue
		}
		// DIGEST ROLL@VERSION, or DIGEST APPLIANCE[/SYSTEM] ROLL@VERSION...
		w := strings.Fields(lines.Text())
		seen++
		if len(w) == 2 {
			r, err := c.Get(w[1])
			if err != nil {
				t.Errorf("%s is gone: %v", w[1], err)
			} else if r.Digest() != w[0] {
				t.Errorf("%s has changed: digest %s, released with %s\n%s", w[1], r.Digest(), w[0], howToChange)
			}
			continue
		}
		appliance, name, _ := strings.Cut(w[1], "/")
		system, err := ParseSystem(name)
		if err != nil {
			t.Fatal(err)
		}
		r, err := c.Resolve(w[2:], appliance)
		if err != nil {
			t.Errorf("%s: %v", lines.Text(), err)
			continue
		}
		if unfit := r.Unfit(system); unfit != nil {
			t.Errorf("%s: %s no longer works on %s", lines.Text(), unfit.ID(), system)
		}
		if r = r.On(system); !slices.Equal(r.Names(), w[2:]) || r.Digest() != w[0] {
			t.Errorf("%s resolves to %v, %s", lines.Text(), r.Names(), r.Digest())
		}
	}
	if err := lines.Err(); err != nil || seen == 0 {
		t.Fatalf("%d lines read: %v", seen, err)
	}
}

func TestEarlierVersionsArePinnedAndRepeatNoFile(t *testing.T) {
	c, err := Builtin()
	if err != nil {
		t.Fatal(err)
	}
	pinned, err := os.ReadFile("testdata/released.txt")
	if err != nil {
		t.Fatal(err)
	}
	for name, versions := range c.rolls {
		for i, next := range versions[1:] {
			r := versions[i]
			dir := "released/" + r.ID()
			if _, err := fs.Stat(builtinFS, dir); err != nil {
				t.Errorf("%s belongs in rolls/%s", r.ID(), dir)
			}
			if compareVersions(r.Version, next.Version) >= 0 {
				t.Errorf("raise the version in rolls/builtin/%s above %s", name, r.Version)
			}
			if !regexp.MustCompile(`(?m)^\w+ ` + regexp.QuoteMeta(r.ID()) + `$`).Match(pinned) {
				t.Errorf("testdata/released.txt lacks the digest of %s", r.ID())
			}
			for file, later := range next.Files {
				if own, err := builtinFS.ReadFile(dir + "/" + file); err == nil && bytes.Equal(own, later) {
					t.Errorf("rolls/%s/%s is the same in %s: remove it, and list it in %s there", dir, file, next.ID(), unchangedFile)
				}
			}
		}
	}
}
