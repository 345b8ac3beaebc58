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
	"sync"

	"github.com/git-pkgs/gitignore"
	"golang.org/x/text/unicode/norm"
)

// gitView says which entries git ignores. Paths are given by their levels below the directory that it was made for.
type gitView interface {
	ignores(levels []string, isDir bool) (bool, error)
	// enter returns the view for the entries of a directory, whose path on this machine is dir.
	enter(dir string, levels []string) (gitView, error)
	// unignore returns the view for a directory that is sent whatever git says. It lacks the rules that ignore all of
	// that directory, and has all others.
	unignore(levels []string) (gitView, error)
}

// anyName stands for an entry that no rule names.
const anyName = "any name"

// repository is the view of git itself.
type repository struct {
	top, dir string
	// excludeFiles has the user's global ignore file and the repository's info/exclude, which need not exist.
	excludeFiles func() ([]string, error)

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
	r := &repository{top: top, dir: dir, prefix: strings.TrimSuffix(prefix, "\n"), listed: map[string]bool{}}
	r.excludeFiles = sync.OnceValues(func() ([]string, error) { return askExcludeFiles(ctx, top) })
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

// askExcludeFiles returns the paths of the ignore files that count for a whole repository, the weaker one first.
func askExcludeFiles(ctx context.Context, top string) (files []string, err error) {
	home, _ := os.UserHomeDir() // without a home, the default file does not exist
	byDefault := filepath.Join(cmp.Or(os.Getenv("XDG_CONFIG_HOME"), filepath.Join(home, ".config")), "git", "ignore")
	for _, question := range [][]string{
		{"config", "--path", "--default", byDefault, "core.excludesFile"},
		{"rev-parse", "--git-path", "info/exclude"},
	} {
		answer, err := askGit(ctx, top, question...)
		if err != nil {
			return nil, fmt.Errorf("ask git for the ignore files of %s: %w", top, err)
		}
		file := strings.TrimSuffix(answer, "\n")
		if !filepath.IsAbs(file) {
			file = filepath.Join(top, file)
		}
		files = append(files, file)
	}
	return files, nil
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

// unignore reads the ignore files itself, because git looks at no rule inside a directory that it ignores.
func (r *repository) unignore(levels []string) (gitView, error) {
	excludeFiles, err := r.excludeFiles()
	if err != nil {
		return nil, err
	}
	view, err := readRulesAbove(r.top, r.dir, levels, excludeFiles)
	if err != nil {
		return nil, err
	}
	view.tracked = r.listed
	return view.unignore(levels)
}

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
	return r.hasRuleAgainst(r.prefix + anyName)
}

// ruleView is the view of the .gitignore files, for where git cannot be asked or gives no answer.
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
	return v.withFiles(append(slices.Clip(v.files), gitignoreFile{path.Join(dir...), text})), err
}

// withFiles returns a view that has only the rules of these files.
func (v ruleView) withFiles(files []gitignoreFile) ruleView {
	v.files, v.matcher = files, gitignore.Matcher{} // the view of the parent directory still uses the old matcher
	for _, f := range files {
		v.matcher.AddPatterns(f.text, f.dir)
	}
	return v
}

// readRulesAbove returns a view for dir, in the repository at top. It has the rules of excludeFiles, and those of the
// .gitignore files above the directory at levels below dir.
func readRulesAbove(top, dir string, levels, excludeFiles []string) (view ruleView, err error) {
	for _, file := range excludeFiles {
		view, _ = view.withFile(file, nil) // git too goes on without a file that it cannot read
	}
	below, err := filepath.Rel(top, dir)
	if err != nil {
		return view, err
	}
	if below != "." {
		view.above = levelsOf(filepath.ToSlash(below))
	}
	fromTop := slices.Concat(view.above, levels)
	for depth := range fromTop {
		file := filepath.Join(top, filepath.Join(fromTop[:depth]...), ".gitignore")
		if view, err = view.withFile(file, fromTop[:depth]); err != nil {
			return view, err
		}
	}
	return view, nil
}

// viewWithoutGit returns the view for a directory of a repository that git cannot list.
func viewWithoutGit(top, dir string) (gitView, error) {
	view, err := readRulesAbove(top, dir, nil, []string{filepath.Join(top, ".git", "info", "exclude")})
	if err != nil {
		return nil, err
	}
	if len(view.above) > 0 && view.matcher.MatchPath(path.Join(view.above...), true) {
		return view.unignore(nil)
	}
	return view, nil
}

func (v ruleView) unignore(levels []string) (gitView, error) {
	anyEntry := path.Join(path.Join(v.above...), path.Join(levels...), anyName)
	files := slices.Clone(v.files)
	for i, f := range files {
		files[i].text = nil
		for line := range bytes.Lines(f.text) {
			var rule gitignore.Matcher
			rule.AddPatterns(line, f.dir)
			if !rule.MatchPath(anyEntry, true) {
				files[i].text = append(files[i].text, line...)
			}
		}
	}
	return v.withFiles(files), nil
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
