//go:build programs

package treecopy

import (
	"strings"
	"testing"
)

func TestIgnoreFilesAgreeWithGit(t *testing.T) {
	isolateGit(t)
	const files = "a.o=, keep.o=, 1.log=, {a}=, #x=, a b=, build/x=, src/b.o=, src/build=, src/a/x/a/b="
	for _, rules := range []string{
		"[!a]*.o", "**/a/b", "src/**\n!src/b.o", "src/**/", "src/**.o", "[[:digit:]].log", "{a}", `\#x`, `a\ b`, "[a", "build/", "*\n!*/\n!*.o",
	} {
		repository := plant(t, t.TempDir(), files+", .gitignore="+rules)
		git(t, repository, "init", "-q")
		want := strings.Join(visibleNames(scan(t, repository)), ", ")
		wantNames(t, ".gitignore with "+rules, visibleNames(scan(t, plant(t, t.TempDir(), files+", .gitignore="+rules))), want)
		wantNames(t, ".vcnignore with "+rules, visibleNames(scan(t, plant(t, t.TempDir(), files+", .vcnignore="+rules))), want)
	}
}
