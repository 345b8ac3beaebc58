package treecopy

import (
	"context"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
)

// ext4 gives out blocks of blockBytes, and has one inode for each inodeBytes of its size.
const blockBytes, inodeBytes = 4 << 10, 16 << 10

// namesAreFolded says that the usual file systems of this machine do not tell upper from lower case.
const namesAreFolded = runtime.GOOS == "darwin" || runtime.GOOS == "windows"

// Project is the directory of a run: what git has or would add, as .vcnignore changes it, without env files.
type Project struct {
	Dir   string
	Files int
	Bytes int64

	Ignored   []string // of a directory only its own name
	EnvFiles  []string // are left out, whatever the rules say
	IdleRules []string // lines of .vcnignore that match nothing
	DeadLinks []string // links that work here, and whose targets are not sent, as "NAME -> TARGET"
	// GitNotes say where git's own answer was not used.
	GitNotes []string

	entries stamps
}

// ScanProject lists a directory. envFiles are the paths of --env-file, which are left out like all other env files.
func ScanProject(ctx context.Context, dir string, envFiles []string) (*Project, error) {
	p := &Project{Dir: dir, entries: stamps{}}
	real, err := realPath(dir)
	if err != nil {
		return p, err
	}
	s := &scanner{Project: p, ctx: ctx, real: real}
	defer s.close()
	top := scope{git: ruleView{}}
	if repository := findRepository(real); repository != "" {
		if top.git, err = s.viewOfGit(repository, real); err != nil {
			return p, err
		}
	}
	if err := s.scan(nil, top); err != nil {
		return p, err
	}
	for _, rule := range s.ownRules {
		if !rule.matched {
			p.IdleRules = append(p.IdleRules, rule.place)
		}
	}
	p.EnvFiles = p.entries.removeEnvFiles(real, envFiles, p.Ignored)
	p.Ignored = slices.DeleteFunc(p.Ignored, func(name string) bool { return slices.Contains(p.EnvFiles, name) })
	p.Files, p.Bytes = p.entries.countFiles()
	p.adjustLinks(real)
	return p, nil
}

func realPath(name string) (string, error) {
	name, err := filepath.Abs(name)
	if err != nil {
		return "", err
	}
	return filepath.EvalSymlinks(name)
}

// DiskBytes returns the size of the smallest disk that holds it. A file system takes up to a fifth for itself.
func (p *Project) DiskBytes() int64 {
	var blocks int64
	for _, e := range p.entries {
		blocks += (e.Size + blockBytes - 1) / blockBytes
	}
	return max(blocks*blockBytes, int64(len(p.entries))*inodeBytes) * 5 / 4
}

// Has reports whether an entry is sent.
func (p *Project) Has(name string) bool {
	_, found := p.entries[name]
	return found || name == "."
}

// Names returns the files and links that are sent, in order.
func (p *Project) Names() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(p.entries)), func(name string) bool { return p.entries[name].Mode.IsDir() })
}

// EarlierResults returns the files that are sent, and that an earlier run has brought.
func (p *Project) EarlierResults() (names []string) {
	for name, result := range readLedger(p.Dir) {
		if sent, ok := p.entries[name]; ok && sent.sameVersion(result.Stamp) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// isPrivate reports whether entries of this name stay on their side. What is in .git can run programs.
func isPrivate(name string) bool {
	name, _, _ = strings.Cut(strings.ToLower(name), ":") // the other spellings are those of Windows and macOS
	name = strings.TrimRight(name, ". ")
	return name == ".git" || name == "git~1" || name == stateDir
}

type scanner struct {
	*Project
	ctx          context.Context
	real         string // Dir without links
	repositories []*repository
	ownRules     ignoreRules
}

// scope is what decides about the entries of one directory.
type scope struct {
	git      gitView
	gitDepth int // of the directory that the view was made for
	own      ignoreRules
	// These two say what holds for entries that no rule of .vcnignore matches. If both are false, git decides.
	// With takesAll, git still decides about entries with the name of a secret.
	takesAll, takesNone bool
}

func (s *scanner) close() {
	for _, r := range s.repositories {
		r.close()
	}
}

// viewOfGit returns the view for a directory of a repository.
func (s *scanner) viewOfGit(top, dir string) (gitView, error) {
	r, err := openRepository(s.ctx, top, dir)
	if err != nil {
		s.GitNotes = append(s.GitNotes, fmt.Sprintf("git cannot list %s, so its .gitignore files alone decide: %v", top, err))
		return viewWithoutGit(top, dir)
	}
	s.repositories = append(s.repositories, r)
	if ignored, err := r.ignoresAll(); !ignored {
		return r, err
	}
	s.GitNotes = append(s.GitNotes, fmt.Sprintf("git ignores all of %s; it is sent, except for what other ignore rules name", dir))
	return r.unignore(nil)
}

// scan adds the entries below a directory.
func (s *scanner) scan(levels []string, in scope) error {
	dir := filepath.Join(s.real, filepath.Join(levels...))
	entries, err := os.ReadDir(dir)
	if err == nil {
		in, err = s.enter(dir, levels, in)
	}
	for i := 0; i < len(entries) && err == nil; i++ {
		if !isPrivate(entries[i].Name()) {
			err = s.scanEntry(append(slices.Clip(levels), entries[i].Name()), entries[i], in)
		}
	}
	return err
}

// enter adds the rules of a directory to a scope.
func (s *scanner) enter(dir string, levels []string, in scope) (_ scope, err error) {
	if len(levels) > 0 && isRepository(dir) { // such as a submodule
		in.gitDepth = len(levels)
		if in.git, err = s.viewOfGit(dir, dir); err != nil {
			return in, err
		}
	}
	if in.git, err = in.git.enter(dir, levels[in.gitDepth:]); err != nil {
		return in, err
	}
	own, err := readIgnoreRules(filepath.Join(dir, ".vcnignore"), path.Join(path.Join(levels...), ".vcnignore"), len(levels))
	in.own, s.ownRules = slices.Concat(in.own, own), append(s.ownRules, own...)
	if err != nil {
		return in, err
	}
	return in, s.ctx.Err()
}

func (s *scanner) scanEntry(levels []string, e fs.DirEntry, in scope) error {
	name := strings.Join(levels, "/")
	isSent, below, err := in.decide(levels, e.IsDir())
	isSpecial := e.Type()&^(fs.ModeDir|fs.ModeSymlink) != 0
	if err != nil {
		return err
	}
	if !isSent || isSpecial {
		s.Ignored = append(s.Ignored, name)
		return nil
	}
	info, err := e.Info()
	if err != nil {
		return err
	}
	s.entries[name] = stampOf(info)
	if !e.IsDir() {
		return nil
	}
	if below.takesAll && !in.takesAll {
		if below.git, err = in.git.unignore(levels[in.gitDepth:]); err != nil {
			return err
		}
	}
	return s.scan(levels, below)
}

// decide reports whether an entry is sent, and returns the scope below it.
func (in scope) decide(levels []string, isDir bool) (isSent bool, below scope, err error) {
	gitIgnores := in.takesNone
	if in.asksGit(levels[len(levels)-1]) {
		if gitIgnores, err = in.git.ignores(levels[in.gitDepth:], isDir); err != nil {
			return false, in, err
		}
	}
	own := in.own.matching(levels, isDir)
	switch {
	case len(own) > 0 && own[len(own)-1].keeps:
		// A rule that only takes back another one of .vcnignore, as "!/src/" after "/*", leaves the rest to git.
		undoesOwnRule := slices.ContainsFunc(own, func(r *ignoreRule) bool { return !r.keeps })
		in.takesAll, in.takesNone = in.takesAll || gitIgnores || !undoesOwnRule, false
		return true, in, nil
	case len(own) == 0 && !gitIgnores:
		return true, in, nil
	}
	in.takesAll, in.takesNone = false, true
	return isDir && in.own.keepsBelow(levels), in, nil
}

// asksGit reports whether git's rules count for an entry of this name.
func (in scope) asksGit(name string) bool {
	if in.takesAll {
		return hasSecretName(name)
	}
	return !in.takesNone
}

// adjustLinks gives each link a target that means the same on a node, or else names it. real is Dir without links.
func (p *Project) adjustLinks(real string) {
	for name, link := range p.entries {
		if link.Mode.Type() != fs.ModeSymlink {
			continue
		}
		here := filepath.Join(real, name)
		written, _ := os.Readlink(here)
		link.Link = filepath.ToSlash(written)
		target, err := filepath.EvalSymlinks(here)
		inside, _ := filepath.Rel(real, target)
		switch {
		case err != nil: // it may be meant for the cluster
		case !p.Has(filepath.ToSlash(inside)):
			p.DeadLinks = append(p.DeadLinks, name+" -> "+written)
		case path.IsAbs(link.Link) || !p.Has(path.Join(path.Dir(name), link.Link)):
			link.Link = relativeLink(name, filepath.ToSlash(inside))
		}
		p.entries[name] = link
	}
	slices.Sort(p.DeadLinks)
}

// relativeLink returns the text of a link from one entry of a directory to another.
func relativeLink(name, target string) string {
	text, _ := filepath.Rel(path.Dir(name), target) // both are local
	return filepath.ToSlash(text)
}
