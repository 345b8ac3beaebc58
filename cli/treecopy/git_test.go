//go:build programs

package treecopy

import (
	"os"
	"os/exec"
	"path"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	_ "vcn/test/seed"
)

// isolateGit gives git a home with a global ignore file.
func isolateGit(t *testing.T) {
	home := plant(t, t.TempDir(), ".config/git/ignore=*.swp\n.idea/")
	t.Setenv("HOME", home)
	t.Setenv("XDG_CONFIG_HOME", home+"/.config")
	t.Setenv("GIT_CONFIG_NOSYSTEM", "1")
}

func git(t *testing.T, dir string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "git", append([]string{"--literal-pathspecs"}, args...)...)
	cmd.Dir = dir
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("git %q: %v", args, err)
	}
	return string(out)
}

var (
	dirNames  = []string{"a", "data", "out_1", "b c", ":d", "é"}
	fileNames = []string{"x.csv", "y.o", ".hidden", "out-2", "7", "]", "#n", "!m", "a.swp", "[x]", "build", "tail "}
	wildcards = []string{"*", "**", "*.csv", "*.[oa]", "?", "out[_-]*", "out[-_]?", "[]a]", "[[:digit:]]", "[!a-d]*", "d*a", `\#n`, `\!m`, `\[x]`, `tail\ `, ".*"}
)

func drawRules(t *rapid.T) string {
	rule := rapid.Custom(func(t *rapid.T) string {
		levels := rapid.SliceOfN(rapid.SampledFrom(slices.Concat(dirNames, fileNames, wildcards)), 1, 3).Draw(t, "levels")
		return rapid.SampledFrom([]string{"", "", "!", "/", "!/"}).Draw(t, "start") + strings.Join(levels, "/") + rapid.SampledFrom([]string{"", "", "/", " "}).Draw(t, "end")
	})
	return strings.Join(rapid.SliceOfN(rule, 0, 6).Draw(t, "rules"), "\n")
}

// drawTree returns files, and the entries for plant of them and of some .gitignore files.
func drawTree(t *rapid.T) (files []string, entries string) {
	dir := rapid.Map(rapid.SliceOfN(rapid.SampledFrom(dirNames), 0, 3), func(levels []string) string { return path.Join(levels...) })
	all := []string{"a/keep=", ".gitignore=" + drawRules(t)}
	for range rapid.IntRange(5, 30).Draw(t, "files") {
		files = append(files, path.Join(dir.Draw(t, "dir"), rapid.SampledFrom(fileNames).Draw(t, "file")))
		all = append(all, files[len(files)-1]+"=")
	}
	for range rapid.IntRange(0, 3).Draw(t, "ignore files") {
		all = append(all, path.Join(path.Dir(rapid.SampledFrom(files).Draw(t, "beside")), ".gitignore")+"="+drawRules(t))
	}
	return files, strings.Join(all, ", ")
}

// uploaded returns the files that arrive on a node.
func uploaded(t *testing.T, dir string) (names []string) {
	for _, e := range treeEntries(t, startRun(t, dir, newHome(t), "r").there) {
		if name, _, _ := strings.Cut(e, "="); name != manifestFile {
			names = append(names, name)
		}
	}
	if err := os.RemoveAll(dir + "/" + stateDir); err != nil {
		t.Fatal(err)
	}
	return slices.Sorted(slices.Values(names))
}

// added returns the files of a directory that a commit of everything would have.
func added(t *testing.T, dir string, options ...string) []string {
	git(t, dir, append(options, "add", "--all")...)
	return strings.FieldsFunc(git(t, dir, "ls-files", "-z"), func(r rune) bool { return r == 0 })
}

func TestUploadIsWhatGitWouldCommit_Slow(t *testing.T) {
	isolateGit(t)
	rapid.Check(t, func(r *rapid.T) {
		files, entries := drawTree(r)
		top := plant(t, t.TempDir(), entries)
		git(t, top, "init", "-q")
		plant(t, top, ".git/info/exclude="+drawRules(r))
		git(t, top, append([]string{"add", "-f", "--"}, rapid.SliceOfN(rapid.SampledFrom(files), 0, 2).Draw(r, "tracked")...)...)
		dir := path.Join(top, rapid.SampledFrom([]string{".", "a"}).Draw(r, "--dir"))
		isIgnored := len(scan(t, dir).GitNotes) > 0
		got, want := uploaded(t, dir), added(t, dir)
		if isIgnored { // then more is sent, but only if git would add nothing new
			git(t, top, "rm", "-rqf", "--cached", "--ignore-unmatch", ".")
			got = slices.DeleteFunc(got, func(name string) bool { return !slices.Contains(want, name) })
			if untracked := added(t, dir); slices.ContainsFunc(untracked, func(name string) bool { return name != ".gitignore" }) {
				r.Fatalf("the directory counts as ignored, but git adds %q", untracked)
			}
		}
		if !slices.Equal(got, want) {
			r.Fatalf("the node has %q, and git %q", got, want)
		}
	})
}

func TestUploadOutsideARepositoryFollowsGitsRules_Slow(t *testing.T) {
	isolateGit(t)
	rapid.Check(t, func(r *rapid.T) {
		_, entries := drawTree(r)
		// Git's ? stands for a byte, and ours for a character.
		dir := plant(t, t.TempDir(), strings.ReplaceAll(entries, "é", "e"))
		got := uploaded(t, dir)
		git(t, dir, "init", "-q")
		if want := added(t, dir, "-c", "core.excludesFile=/dev/null"); !slices.Equal(got, want) {
			r.Fatalf("the node has %q, and git %q", got, want)
		}
	})
}

func TestRepositoryIsSentWithSubmodulesAndEmptyDirectories(t *testing.T) {
	isolateGit(t)
	top := plant(t, t.TempDir(), ".gitignore=*.log\nbuild/, logs/old.log=, out/, build/, .idea/x=, lib/.gitignore=*.o, lib/a.o=, lib/a.log=")
	git(t, top, "init", "-q")
	git(t, top+"/lib", "init", "-q")
	t.Setenv("GIT_DIR", "/of/a/hook")
	p := scan(t, top)
	wantNames(t, "files", p.Names(), ".gitignore, lib/.gitignore, lib/a.log")
	wantNames(t, "ignored", p.Ignored, ".idea, build, lib/a.o, logs/old.log")
	if !p.Has("logs") || !p.Has("out") {
		t.Error("directories without a file to send are missing")
	}
}

func TestSecretStaysAlsoIfNothingElseIsThere(t *testing.T) {
	isolateGit(t)
	top := plant(t, t.TempDir(), "study/.env=, study/a.csv=, .gitignore=.env\n*.csv")
	git(t, top, "init", "-q")
	wantNames(t, "files", scan(t, top+"/study").Names(), "")
}

func TestDirectoryThatGitIgnoresAsAWholeIsSent(t *testing.T) {
	isolateGit(t)
	for _, rules := range []string{"scratch/", "*", "scratch/*", "scratch/*\n!.gitignore\n!.gitkeep"} {
		top := plant(t, t.TempDir(), "scratch/.gitignore=, scratch/try/job=, scratch/try/a.o=, scratch/try/.gitignore=*.o, .gitignore="+rules)
		git(t, top, "init", "-q")
		wantNames(t, rules, visibleNames(scan(t, top+"/scratch")), "try/job")
	}
}

func TestOtherRulesCountInsideAnIgnoredDirectory(t *testing.T) {
	isolateGit(t)
	const files = "scratch/try/.env=, scratch/try/key.pem=, scratch/try/local.yaml=, scratch/try/private/x=, scratch/try/a.swp=, scratch/try/mine=, " +
		"scratch/try/public.pem=, scratch/try/job=, scratch/.gitignore=local.yaml"
	for _, rule := range []string{"scratch/", "/scratch/try", "*", "scratch/*", "scratch/**"} {
		top := plant(t, t.TempDir(), files+", .gitignore=.env\n*.pem\n!public.pem\n**/private/*\n"+rule)
		git(t, top, "init", "-q")
		plant(t, top, ".git/info/exclude=mine")
		wantNames(t, rule, scan(t, top+"/scratch/try").Names(), "job, public.pem")
	}
}

func TestGlobalIgnoreFileCountsInsideAnIgnoredDirectory(t *testing.T) {
	isolateGit(t)
	plant(t, os.Getenv("HOME"), ".gitconfig=[core]\nexcludesFile = ~/ignored, ignored=*.pem")
	top := plant(t, t.TempDir(), ".gitignore=scratch, scratch/key.pem=, scratch/job=")
	git(t, top, "init", "-q")
	wantNames(t, "files", scan(t, top+"/scratch").Names(), "job")
}

func TestDirectoryThatVcnignoreAddsComesWithoutIgnoredSecrets(t *testing.T) {
	isolateGit(t)
	const files = "data/a.csv=, data/deck.key=, data/deep/key.pem=, data/named.pem=, data/tracked.pem=, data/credentials.json=, " +
		".gitignore=data/\n*.csv\n*.pem\n*.json, .vcnignore=!data/\n!data/named.pem"
	top := plant(t, t.TempDir(), files)
	wantNames(t, "without git", visibleNames(scan(t, top)), "data/a.csv, data/deck.key, data/named.pem")
	git(t, top, "init", "-q")
	git(t, top, "add", "-f", "data/tracked.pem")
	p := scan(t, top)
	wantNames(t, "with git", visibleNames(p), "data/a.csv, data/deck.key, data/named.pem, data/tracked.pem")
	wantNames(t, "ignored", p.Ignored, "data/credentials.json, data/deep/key.pem")
}

func TestEnvFileThatGitTracksIsNotSent(t *testing.T) {
	isolateGit(t)
	top := plant(t, t.TempDir(), ".env=KEY=1, .env.example=KEY=, job=")
	git(t, top, "init", "-q")
	git(t, top, "add", "--all")
	wantNames(t, "files", scan(t, top).Names(), ".env.example, job")
}
