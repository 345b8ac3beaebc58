package treecopy

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/git-pkgs/gitignore"
	"golang.org/x/text/unicode/norm"
)

// gitView says which entries git ignores. Paths are given by their levels below the directory that it was made for.
type gitView interface {
	ignores(levels []string, isDir bool) (bool, error)
	// enter returns the view for the entries of a directory, whose path on this machine is dir.
	enter(dir string, levels []string) (gitView, error)
}

// repository is the view of git itself.
type repository struct {
	prefix string          // of the directory below the repository's top, with a slash at its end
	listed map[string]bool // the files that git has or would add, and their directories; see spelling

	// git check-ignore is asked about other directories. Git lists none that is empty, but jobs write into them.
	questions io.WriteCloser
	answers   *bufio.Reader
	checker   *exec.Cmd
}

// gitCommand prepares a git that works on the repository of a directory, also if vcnctl runs in a hook of another one.
func gitCommand(ctx context.Context, dir string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "git", append([]string{"-c", "core.fsmonitor=false"}, args...)...)
	cmd.Dir = dir
	cmd.Env = slices.DeleteFunc(append(cmd.Environ(), "GIT_FLUSH=1"), func(variable string) bool {
		name, _, _ := strings.Cut(variable, "=")
		return name == "GIT_DIR" || name == "GIT_WORK_TREE" || name == "GIT_INDEX_FILE"
	})
	return cmd
}

func askGit(ctx context.Context, dir string, args ...string) (string, error) {
	out, err := gitCommand(ctx, dir, args...).Output()
	if failed, ok := errors.AsType[*exec.ExitError](err); ok && len(failed.Stderr) > 0 {
		reason, _, _ := bytes.Cut(failed.Stderr, []byte("\n"))
		err = errors.New(string(reason))
	}
	return string(out), err
}

// findRepository returns the top of the repository that a directory is in, or "".
func findRepository(dir string) (top string) {
	for ; !isRepository(dir); dir = filepath.Dir(dir) {
		if dir == filepath.Dir(dir) {
			return ""
		}
	}
	return dir
}

func isRepository(dir string) bool {
	_, err := os.Lstat(filepath.Join(dir, ".git"))
	return err == nil
}

// openRepository asks git about a directory. The caller closes the result.
func openRepository(ctx context.Context, top, dir string) (*repository, error) {
	prefix, prefixErr := askGit(ctx, dir, "rev-parse", "--show-prefix")
	files, err := askGit(ctx, dir, "ls-files", "-z", "--cached", "--others", "--exclude-standard")
	if err := cmp.Or(prefixErr, err); err != nil {
		return nil, err
	}
	r := &repository{prefix: strings.TrimSuffix(prefix, "\n"), listed: map[string]bool{}}
	for file := range strings.SplitSeq(files, "\x00") {
		for name := path.Clean(spelling(file)); name != "." && !r.listed[name]; name = path.Dir(name) {
			r.listed[name] = true
		}
	}
	r.checker = gitCommand(ctx, top, "check-ignore", "--no-index", "--stdin", "-z", "--verbose", "--non-matching")
	questions, questionsErr := r.checker.StdinPipe()
	answers, answersErr := r.checker.StdoutPipe()
	if err := cmp.Or(questionsErr, answersErr, r.checker.Start()); err != nil {
		return nil, err
	}
	r.questions, r.answers = questions, bufio.NewReader(answers)
	return r, nil
}

// spelling returns one name for those that git and the file system may write differently.
func spelling(name string) string {
	if !namesAreFolded {
		return name
	}
	return strings.ToLower(norm.NFC.String(name))
}

func (r *repository) close() {
	r.questions.Close()
	_ = r.checker.Wait() // its status says whether anything was ignored
}

func (r *repository) ignores(levels []string, isDir bool) (bool, error) {
	name := strings.Join(levels, "/")
	switch {
	case r.listed[spelling(name)]:
		return false, nil
	case !isDir:
		return true, nil
	}
	return r.hasRuleAgainst(r.prefix + name)
}

func (r *repository) enter(string, []string) (gitView, error) { return r, nil }

// hasRuleAgainst reports whether a rule ignores a path below the top, whatever git tracks of it.
func (r *repository) hasRuleAgainst(name string) (bool, error) {
	_, err := io.WriteString(r.questions, "./"+name+"\x00")
	var answer [4]string // the file, line and text of the rule, and the path
	for i := 0; i < len(answer) && err == nil; i++ {
		answer[i], err = r.answers.ReadString(0)
	}
	if err != nil {
		return false, fmt.Errorf("ask git check-ignore about %s: %w", name, err)
	}
	return answer[2] != "\x00" && answer[2][0] != '!', nil
}

// ignoresAll reports whether git ignores the directory as a whole.
func (r *repository) ignoresAll() (bool, error) {
	if r.prefix == "" {
		return false, nil
	}
	if ignored, err := r.hasRuleAgainst(strings.TrimSuffix(r.prefix, "/")); ignored || err != nil {
		return ignored, err
	}
	// A rule such as "scratch/*" does the same, and people add an empty file to keep the directory.
	for name := range r.listed {
		if !slices.Contains([]string{".gitkeep", ".keep", ".gitignore"}, name) {
			return false, nil
		}
	}
	return r.hasRuleAgainst(r.prefix + "any name")
}

// ruleView is the view of the .gitignore files, for where git cannot be asked.
type ruleView struct {
	above   []string // the levels from the first rules' directory down to that of the view
	files   []gitignoreFile
	matcher gitignore.Matcher // has the rules of all files
	tracked map[string]bool   // as repository.listed: no rule counts for these
}

// gitignoreFile is the text of a .gitignore, with its directory below that of the first rules.
type gitignoreFile struct {
	dir  string
	text []byte
}

// withFile returns a view that also has the rules of a file, which apply below the directory dir.
func (v ruleView) withFile(file string, dir []string) (ruleView, error) {
	text, err := readIgnoreFile(file)
	if len(text) == 0 {
		return v, err
	}
	v.files = append(slices.Clip(v.files), gitignoreFile{path.Join(dir...), text})
	v.matcher = gitignore.Matcher{} // the view of the parent directory still uses the old one
	for _, f := range v.files {
		v.matcher.AddPatterns(f.text, f.dir)
	}
	return v, err
}

// viewFromTop returns the rules that a repository has for a directory.
func viewFromTop(top, dir string) (view ruleView, err error) {
	view, _ = view.withFile(filepath.Join(top, ".git", "info", "exclude"), nil) // .git may be a file
	below, err := filepath.Rel(top, dir)
	if err != nil || below == "." {
		return view, err
	}
	view.above = levelsOf(filepath.ToSlash(below))
	for depth, name := range view.above {
		if view, err = view.withFile(filepath.Join(top, ".gitignore"), view.above[:depth]); err != nil {
			return view, err
		}
		if view.matcher.MatchPath(path.Join(view.above[:depth+1]...), true) {
			return ruleView{}, nil
		}
		top = filepath.Join(top, name)
	}
	return view, nil
}

func (v ruleView) ignores(levels []string, isDir bool) (bool, error) {
	if len(v.files) == 0 || v.tracked[spelling(strings.Join(levels, "/"))] {
		return false, nil
	}
	return v.matcher.MatchPath(path.Join(slices.Concat(v.above, levels)...), isDir), nil
}

func (v ruleView) enter(dir string, levels []string) (gitView, error) {
	return v.withFile(filepath.Join(dir, ".gitignore"), slices.Concat(v.above, levels))
}
