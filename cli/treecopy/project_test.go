package treecopy

import (
	"os"
	"slices"
	"strings"
	"testing"
)

func scan(t *testing.T, dir string, envFiles ...string) *Project {
	t.Helper()
	p, err := ScanProject(t.Context(), dir, envFiles)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func wantNames(t *testing.T, what string, got []string, want string) {
	t.Helper()
	if text := strings.Join(got, ", "); text != want {
		t.Errorf("%s: %q, want %q", what, text, want)
	}
}

func visibleNames(p *Project) []string {
	return slices.DeleteFunc(p.Names(), func(name string) bool { return strings.HasSuffix(name, "ignore") })
}

func TestIgnoreFilesDecideWhatIsSent(t *testing.T) {
	const files = "a.o=, build/x=, keep.o=, src/b.o=, src/build=, src/deep/c="
	for rules, want := range map[string]string{
		".gitignore=*.o\n!keep.o":                "build/x, keep.o, src/build, src/deep/c",
		".gitignore=build/\n/*.o":                "src/b.o, src/build, src/deep/c",
		".gitignore=\ufeffsrc/**  \r\n#a.o\r\n":  "a.o, build/x, keep.o",
		".gitignore=src\n!src/b.o\n[!a]*.o":      "a.o, build/x",
		".gitignore=**/deep/c\nbuild":            "a.o, keep.o, src/b.o",
		"src/.gitignore=/b*, .vcnignore=!b.o\nx": "a.o, keep.o, src/b.o, src/deep/c",

		".gitignore=src\n*.o, .vcnignore=!src/":         "build/x, src/b.o, src/build, src/deep/c",
		".gitignore=*.o, .vcnignore=!src/\nc":           "build/x, src/b.o, src/build",
		".gitignore=src, .vcnignore=!src/deep/c":        "a.o, build/x, keep.o, src/deep/c",
		".gitignore=*.o, .vcnignore=/*\n!/src/":         "src/build, src/deep/c",
		".gitignore=src\n*.o, .vcnignore=/*\n!/src/":    "src/b.o, src/build, src/deep/c",
		".gitignore=src\n*.o, .vcnignore=!*.o\n/keep.o": "a.o, build/x",
	} {
		wantNames(t, rules, visibleNames(scan(t, plant(t, t.TempDir(), files+", "+rules))), want)
	}
}

func TestLinesThatMatchNothingAreNamed(t *testing.T) {
	p := scan(t, plant(t, t.TempDir(), ".venv/a.csv=, a.log=, .gitignore=.venv, .vcnignore=*.log\n!dat/\n\n!*.csv"))
	wantNames(t, "lines", p.IdleRules, ".vcnignore:2 (!dat/), .vcnignore:4 (!*.csv)")
}

func TestRulesAboveCountWhenGitFails(t *testing.T) {
	t.Setenv("PATH", "")
	top := plant(t, t.TempDir(), ".git/info/exclude=*.key, .gitignore=.env\n/a/b/big\nscratch/, a/b/.env=, a/b/big=, a/b/my.key=, a/b/job=, scratch/my.key=, scratch/job=")
	p := scan(t, top+"/a/b")
	wantNames(t, "files", p.Names(), "job")
	if len(p.GitNotes) != 1 {
		t.Errorf("the notes are %q", p.GitNotes)
	}
	wantNames(t, "files of an ignored directory", scan(t, top+"/scratch").Names(), "job")
}

func TestLinksWorkOnTheNodeOrAreNamed(t *testing.T) {
	top := t.TempDir()
	dir := plant(t, top, "data/x=, p/in=, p/skipped=, p/.vcnignore=skipped, p/beside->../data, p/ignored->skipped, p/near->in, p/shared->/shares/none, p/d/far->"+top+"/p/in") + "/p"
	wantNames(t, "dead links", scan(t, dir).DeadLinks, "beside -> ../data, ignored -> skipped")
	r := startRun(t, dir, newHome(t), "a")
	if target, err := os.Readlink(r.there + "/d/far"); target != "../in" {
		t.Errorf("the absolute link leads to %q: %v", target, err)
	}
}
