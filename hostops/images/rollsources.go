package images

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"vcn/rolls"
)

const (
	hostSourceParts = "/etc/apt/sources.list.d"
	// Where a node has the sources of its rolls.
	nodeKeys    = "/etc/apt/keyrings"
	nodeSources = "/etc/apt/sources.list.d/vcn-rolls.list"
)

// fromSources is fromPool for a recipe whose rolls name sources. These are read into a pool that ends
// with the build. The base tree, which other recipes share, gets a repository of the shared pool alone.
func (b *builder) fromSources(ctx context.Context, names []string) ([]Package, error) {
	own, err := b.ownPool(ctx)
	if err != nil {
		return nil, err
	}
	full, err := b.resolveAll(ctx, own, names)
	if err != nil {
		return nil, err
	}
	b.baseRepo = filepath.Join(b.work, "base-repo")
	if err := b.gather(ctx, b.pool, b.baseNames, b.basePackages, b.baseRepo); err != nil {
		return nil, err
	}
	if err := b.gather(ctx, own, names, full, b.repo()); err != nil {
		return nil, err
	}
	return union(full, b.basePackages), nil
}

// gather describes and fetches the packages that a pool has resolved for names, and makes a repository of them.
func (b *builder) gather(ctx context.Context, p *pool, names []string, ps []Package, repo string) error {
	index, err := p.describe(ctx, ps)
	if err != nil {
		return err
	}
	if p != b.pool {
		p.borrow(b.pool, ps)
	}
	if err := p.fetch(ctx, names, ps, func(l string) { b.say("%s", l) }); err != nil {
		return err
	}
	return b.repository(repo, p, ps, index)
}

// borrow links the packages that another pool has with the right content. The others are fetched later.
func (p *pool) borrow(from *pool, ps []Package) {
	for _, q := range ps {
		name := filepath.Join(from.archives(), q.file())
		if got, err := fileDigest(name); err == nil && got == q.SHA256 {
			_ = os.Link(name, filepath.Join(p.archives(), q.file()))
		}
	}
}

// ownPool returns a pool in the build's directory, with the system's sources and those of the rolls.
func (b *builder) ownPool(ctx context.Context) (*pool, error) {
	o := b.store.cfg.origin(b.recipe.System)
	p, err := o.pool(ctx, filepath.Join(b.work, "apt"))
	if err != nil {
		return nil, err
	}
	parts := filepath.Join(p.dir, "parts")
	if err := os.Mkdir(parts, 0o755); err != nil {
		return nil, err
	}
	for _, s := range b.recipe.Sources() {
		b.say("roll %s: reading its source %s", s.Roll.Name, s.URL)
		if err := p.readSource(ctx, s); err != nil {
			return nil, err
		}
	}
	if err := os.WriteFile(filepath.Join(parts, path.Base(nodeSources)), sourceList(p.dir, b.recipe.Sources()...), 0o644); err != nil {
		return nil, err
	}
	// Nothing updates this pool again, so it only reads the lists that it is lent.
	err = linkAll(filepath.Join(b.pool.dir, "lists", "*_*"), filepath.Join(p.dir, "lists"))
	if err == nil && p.hostParts != "" {
		err = linkAll(filepath.Join(p.hostParts, "*"), parts)
	}
	return p, errors.Join(err, p.configure(fmt.Sprintf("Dir::Etc::sourceparts %q;\n", parts)))
}

// linkAll makes a symbolic link in dir to each file of a pattern, unless dir has one of that name.
func linkAll(pattern, dir string) error {
	files, err := filepath.Glob(pattern)
	for _, f := range files {
		if err := os.Symlink(f, filepath.Join(dir, filepath.Base(f))); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	return err
}

// sourceList returns a sources.list(5) of sources whose keys are in a directory.
func sourceList(keys string, sources ...rolls.RecipeSource) []byte {
	var lines []string
	for _, s := range sources {
		name, _ := s.KeyFile()
		if line := fmt.Sprintf("deb [signed-by=%s] %s\n", path.Join(keys, name), s.Line); !slices.Contains(lines, line) {
			lines = append(lines, line)
		}
	}
	return []byte(strings.Join(lines, ""))
}

// sourceFaults translate what apt says of a source that no other host could use either. apt checks
// signatures with gpgv on Debian 12, and with sqv later.
var sourceFaults = []struct {
	said *regexp.Regexp
	why  string
}{
	{regexp.MustCompile(`(?:NO_PUBKEY|Missing key) ([0-9A-F]+)`), "it is signed with the key $1, which the roll's key file lacks"},
	{regexp.MustCompile(`EXPKEYSIG|Expired on`), "the key that has signed it has expired"},
	{regexp.MustCompile(`signatures were invalid|signature verification failed`), "its signature is not valid"},
	{regexp.MustCompile(`Release' is not signed`), "it is not signed"},
	{regexp.MustCompile(`(?s) 404 .*does not have a Release file`), "it has no signed Release file for this suite"},
}

// readSource fetches and verifies the lists of one source. Old lists never stand in.
func (p *pool) readSource(ctx context.Context, s rolls.RecipeSource) error {
	what := fmt.Sprintf("roll %s: source %s", s.Roll.ID(), s.Line)
	if s.Roll.Project != "" {
		return lastingError{fmt.Errorf("%w: %s: a host installs no packages of a project's source", ErrBuild, what)}
	}
	name, key := s.KeyFile()
	list := filepath.Join(p.dir, "one.list")
	if err := errors.Join(os.WriteFile(filepath.Join(p.dir, name), key, 0o644), os.WriteFile(list, sourceList(p.dir, s), 0o644)); err != nil {
		return err
	}
	_, err := p.apt(ctx, "apt-get", "update", "-o", "Dir::Etc::sourcelist="+list, "-o", "Dir::Etc::sourceparts=-",
		"-o", "APT::Get::List-Cleanup=false", "-o", "pkgCacheFile::Generate=false")
	if failure, ok := errors.AsType[*aptError](err); ok {
		said := failure.printed + failure.output
		for _, f := range sourceFaults {
			if at := f.said.FindStringSubmatchIndex(said); at != nil {
				return lastingError{fmt.Errorf("%w: %s: %s", ErrBuild, what, f.said.ExpandString(nil, f.why, said, at))}
			}
		}
	}
	if err != nil {
		return fmt.Errorf("%s: %w", what, err)
	}
	return nil
}

// writeSources gives the image the sources of its rolls, so that nodes can install from them.
func (b *builder) writeSources(ctx context.Context) error {
	sources := b.recipe.Sources()
	if len(sources) == 0 {
		return nil
	}
	made := &rolls.Roll{Files: map[string][]byte{nodeSources: sourceList(nodeKeys, sources...)}}
	for _, s := range sources {
		name, key := s.KeyFile()
		made.Files[path.Join(nodeKeys, name)] = key
	}
	var files []rolls.File
	for name := range made.Files {
		files = append(files, rolls.File{FileSpec: rolls.FileSpec{Path: name, Source: name}, Roll: made})
	}
	t, err := filesTar(files)
	if err != nil {
		return err
	}
	_, err = b.tree.inside(ctx, step{name: "write the sources", args: []string{"tar", "-x", "-p", "-C", "/", "-f", "-"}, stdin: bytes.NewReader(t)})
	return err
}
