package treecopy

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"al.essio.dev/pkg/shellescape"
	"mvdan.cc/sh/v3/pattern"
)

// Download copies paths of a node, which may have the shell's wildcards, to a path of this machine.
type Download struct {
	Sources     []string
	Destination string
	Preserve    bool      // keep times, and modes beyond the umask
	Progress    *Progress // of earlier runs; may be nil
}

// listRequest prints for each source the number of its matches, and for each match its name, its entries and an empty
// word. A match that cannot be read is an empty word alone.
const listRequest = `IFS= CDPATH= LC_ALL=C.UTF-8 code=0
list() {
	printf '%s\0' $#
	for p; do
		case $p in /*) ;; *) p=./$p ;; esac
		why=
		[ -r "$p" ] && { [ ! -d "$p" ] || [ -x "$p" ]; } || why="Permission denied"
		[ -e "$p" ] || why="No such file or directory"
		if [ -n "$why" ]; then printf '%s: %s\n' "${p#./}" "$why" >&2; code=1; printf '\0'; continue; fi
		printf '%s\0' "$p"
		if [ -d "$p" ]; then (cd "$p" && find . -ignore_readdir_race ` + listingFormat + `) || code=1
		else find -H "$p" ` + listingFormat + ` || code=1; fi
		printf '\0'
	done
}
for source; do if [ -e "$source" ]; then list "$source"; else list $source; fi; done
exit $code`

var errUnreadable = errors.New("the node cannot read it")

// Command implements Copy.
func (d Download) Command() string { return command(shellScript) }

// downloadEntry is an entry of the node, with its place here.
type downloadEntry struct {
	nodeEntry // with its whole path
	root      *os.Root
	name      string      // below root
	shown     string      // its path here
	replaced  fs.FileInfo // the file that has its name before the copy; may be nil
}

// downloader is one run of a Download.
type downloader struct {
	Download
	Report
	shell       *nodeShell
	roots       map[string]*os.Root // by path
	fileSystems map[uint64]*os.File // a directory on each file system that the copy writes to, by device
	claims      targetClaims
	files       []*downloadEntry
	dirs        map[string]*downloadEntry // those that get their mode or time last, by their path here
	listed      int
	failed      bool // the node has complained
}

// Run implements Copy.
func (d Download) Run(from io.Reader, to io.Writer) (Report, error) {
	shell, err := openShell(from, to)
	if err != nil {
		return Report{}, err
	}
	d.Progress = d.Progress.begin()
	down := &downloader{Download: d, shell: shell, roots: map[string]*os.Root{}, fileSystems: map[uint64]*os.File{},
		claims: targetClaims{}, dirs: map[string]*downloadEntry{}}
	err = down.run()
	for _, dir := range down.fileSystems {
		dir.Close()
	}
	for _, root := range down.roots {
		root.Close()
	}
	return down.Report, err
}

func (d *downloader) run() error {
	if err := d.list(); err != nil {
		return err
	}
	small, large := d.missing()
	if err := d.receiveSmall(small); err != nil {
		return err
	}
	for _, e := range large {
		if err := d.receiveLarge(e); err != nil {
			return err
		}
	}
	d.stampDirectories()
	if err := d.sync(); err != nil {
		return err
	}
	if d.failed {
		return ErrOnNode
	}
	return nil
}

// list has the node list the sources. It makes their directories and links, and notes their files.
func (d *downloader) list() error {
	sources := make([]string, len(d.Sources))
	for i, s := range d.Sources {
		sources[i] = onNode(s)
	}
	d.shell.start("set -- "+shellescape.QuoteCommand(sources)+"\n"+listRequest, nil)
	info, err := os.Stat(d.Destination)
	into := err == nil && info.IsDir() && !d.Progress.madeDestination()
	for _, source := range d.Sources {
		count, err := word(d.shell.in)
		if err != nil {
			return err
		}
		matches, err := strconv.Atoi(count)
		if err != nil || matches < 1 {
			return fmt.Errorf("the node says that %s names %.20q files", source, count)
		}
		if !into && (matches > 1 || len(d.Sources) > 1) {
			return fmt.Errorf("there are several sources, and %s is not a directory", d.Destination)
		}
		for range matches {
			if err := d.listMatch(source, into); err != nil {
				return err
			}
		}
	}
	status, err := d.shell.finish(nil)
	d.failed = status != 0
	return err
}

// asked reports whether the shell would find name with this glob.
func asked(glob, name string) bool {
	if name == glob {
		return true
	}
	expression, err := pattern.Regexp(glob, pattern.EntireString)
	if err != nil {
		return false // the shell takes a malformed glob for a name
	}
	matches, _ := regexp.MatchString(expression, name)
	return matches && (name[0] != '.' || glob[0] == '.')
}

// match is a file or a directory that a source names.
type match struct {
	*downloader
	source string // its path on the node
	top    string // its path here
	named  bool   // the user has named top, so it may be a link

	root *os.Root
	// isHere has the directories of the list: true for those that are here now. Entries are
	// written only into these, so none goes through a link.
	isHere map[string]bool
}

// listMatch takes the entries of one match of a source.
func (d *downloader) listMatch(source string, into bool) error {
	found, err := word(d.shell.in)
	if err != nil || found == "" {
		return err
	}
	name := copyName(found)
	if !asked(copyName(onNode(source)), name) {
		return fmt.Errorf("the node sends %.100q, and %s was asked for", name, source)
	}
	m := match{downloader: d, source: found, top: d.Destination, named: true, isHere: map[string]bool{}}
	if into && name != "." {
		m.top, m.named = strings.TrimSuffix(d.Destination, "/")+"/"+name, false
	}
	for isFirst := true; d.listed < entriesMax; isFirst, d.listed = false, d.listed+1 {
		first, err := word(d.shell.in)
		if err != nil || first == "" {
			return err
		}
		e, err := d.shell.readEntry(first)
		if err != nil {
			return err
		}
		rel := path.Clean(e.path)
		switch parentIsHere, parentIsKnown := m.isHere[path.Dir(rel)]; {
		case isFirst:
			rel, err = ".", m.placeTop(e)
		case !parentIsKnown, !filepath.IsLocal(rel), rel == ".":
			return fmt.Errorf("the node sends %.100q, which is not in a directory of the copy", rel)
		case parentIsHere:
			err = m.place(e, rel)
		case e.Mode.IsDir():
			m.isHere[rel] = false
		}
		if _, isClash := errors.AsType[sameTargetError](err); isClash { // the path here does not tell the two sources apart
			d.skip(path.Join(found, rel), err)
		} else if err != nil {
			d.skip(filepath.Join(m.top, rel), err)
		}
	}
	return fmt.Errorf("the node lists more than %d entries", entriesMax)
}

func (d *downloader) openRoot(dir string) (*os.Root, error) {
	if root := d.roots[dir]; root != nil {
		return root, nil
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	d.roots[dir] = root
	return root, d.noteFileSystem(root, ".")
}

// claim reserves an entry's path here for it.
func (d *downloader) claim(e *downloadEntry) error {
	return d.claims.claim(filepath.Clean(e.shown), path.Clean(e.path), e.Mode.IsDir())
}

// placeTop takes the match itself.
func (m *match) placeTop(listed nodeEntry) error {
	e := &downloadEntry{nodeEntry: listed, name: ".", shown: m.top}
	e.path = m.source
	switch e.Mode.Type() {
	case fs.ModeDir:
		m.isHere["."] = false
		return m.placeTopDirectory(e)
	case 0:
		return m.placeTopFile(e)
	}
	return errKind
}

func (m *match) placeTopDirectory(e *downloadEntry) error {
	if err := m.claim(e); err != nil {
		return err
	}
	info, err := os.Lstat(m.top)
	switch {
	case err != nil:
		if m.named {
			m.Progress.noteMadeDestination()
		}
		err = m.makeDirectory(e, os.Mkdir, m.top)
	case !m.named:
		err = checkDirectory(info)
	}
	if err != nil {
		return err
	}
	if m.root, err = m.openRoot(m.top); err != nil {
		return err
	}
	m.isHere["."], e.root = true, m.root
	if isUsersOwn := m.named && !m.Progress.madeDestination(); !isUsersOwn {
		m.stampLater(e)
	}
	return nil
}

func (m *match) placeTopFile(e *downloadEntry) error {
	if err := m.claim(e); err != nil {
		return err
	}
	if m.named && isStream(m.top) { // it has no root
		m.Progress.Resumable = false
		m.files = append(m.files, e)
		return nil
	}
	target := m.top
	var err error
	if m.named && isSymlink(target) {
		if target, err = filepath.EvalSymlinks(target); err != nil {
			return errTargetDanglingLink
		}
	}
	dir, name := filepath.Split(target)
	if e.root, err = m.openRoot(dir + "."); err != nil {
		return err
	}
	e.name = name
	m.files = append(m.files, e)
	return nil
}

// place takes an entry below the match.
func (m *match) place(listed nodeEntry, rel string) error {
	e := &downloadEntry{nodeEntry: listed, root: m.root, name: rel, shown: filepath.Join(m.top, rel)}
	e.path = m.source + "/" + rel
	if e.Mode.IsDir() {
		m.isHere[rel] = false
	}
	if err := m.claim(e); err != nil {
		return err
	}
	switch e.Mode.Type() {
	case 0:
		m.files = append(m.files, e)
		return nil
	case fs.ModeSymlink:
		m.noteLink(m.top, rel, e.Link)
		return e.makeLink()
	case fs.ModeDir:
		return m.placeDirectory(e)
	case unreadableDir:
		return errUnreadable
	}
	return errKind
}

func (m *match) placeDirectory(e *downloadEntry) error {
	info, err := m.root.Lstat(e.name)
	if err != nil {
		err = m.makeDirectory(e, m.root.Mkdir, e.name)
	} else if err = checkDirectory(info); err == nil {
		err = m.noteFileSystem(m.root, e.name) // it may be a mount point
	}
	if err != nil {
		return err
	}
	m.isHere[e.name] = true
	m.stampLater(e)
	return nil
}
