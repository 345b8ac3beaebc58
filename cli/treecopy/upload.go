package treecopy

import (
	"archive/tar"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"

	"vcn/api"
	"vcn/internal/shellquote"
)

// Upload copies paths of this machine to a path on a node.
type Upload struct {
	Sources     []string
	Destination string
	Preserve    bool      // keep times, and modes beyond the umask
	Progress    *Progress // of earlier runs; may be nil
}

// placeRequest says whether the destination is a directory or a new name, and prints the directory that gets the copy.
const placeRequest = `place=into
if [ "$sources" = made ] || [ ! -d "$to" ]; then
	[ "$sources" != many ] || { echo "$to: there is no such directory on the node" >&2; exit 1; }
	to=$(dirname "$to") place=as
fi
[ -d "$to" ] || { echo "$to: there is no such directory on the node" >&2; exit 1; }
CDPATH= cd "$to" && printf '%s\0%s\0' $place "$(pwd -P)"`

// statRequest prints the size and time, and then the name, of each file of its input that exists.
const statRequest = `xargs -0r stat --printf '%s:%.9Y\0%n\0' -- 2>/dev/null`

var errNotWritten = errors.New("the node cannot write it")

// Command implements Copy.
func (u Upload) Command() string { return command(shellScript) }

// uploadEntry is a file, a directory or a link that goes to the node. Its header has its name there.
type uploadEntry struct {
	tar.Header
	here    string
	version stamp
	id      partID
}

// part returns the name under which a file arrives.
func (e *uploadEntry) part() string {
	return "./" + path.Join(path.Dir(e.Name), api.PartPrefix+e.id.String())
}

// uploader is one run of an Upload.
type uploader struct {
	Upload
	Report
	shell   *nodeShell
	dir     string // on the node; the names of entries begin there
	entries []*uploadEntry
	failed  bool // the node has complained
}

// Run implements Copy.
func (u Upload) Run(from io.Reader, to io.Writer) (Report, error) {
	shell, err := openShell(from, to)
	if err != nil {
		return Report{}, err
	}
	u.Progress = u.Progress.begin()
	up := &uploader{Upload: u, shell: shell}
	err = up.run()
	return up.Report, err
}

func (u *uploader) run() error {
	newName, err := u.findPlace()
	if err != nil {
		return err
	}
	for _, source := range u.Sources {
		name := newName
		if name == "" {
			name = copyName(source)
		}
		u.scan(source, name, ".")
	}
	small, large, err := u.missing()
	if err != nil {
		return err
	}
	if err := u.sendSmall(small, 0o700); err != nil {
		return err
	}
	for _, e := range large {
		if err := u.sendLarge(e); err != nil {
			return err
		}
	}
	if err := u.sendSmall(u.directoriesToStamp(), 0); err != nil || !u.failed {
		return err
	}
	return ErrOnNode
}

// findPlace sets dir. It returns the name of the copy, or nothing if the sources keep theirs.
func (u *uploader) findPlace() (newName string, err error) {
	info, err := os.Stat(u.Sources[0])
	isDirectory := err == nil && info.IsDir()
	sources := "one"
	switch {
	case len(u.Sources) > 1, !isDirectory && endsInSlash(u.Destination): // a file cannot get a name that ends in a slash
		sources = "many"
	case u.Progress.madeDestination():
		sources = "made"
	}
	u.shell.start(fmt.Sprintf("to=%s sources=%s %s", shellquote.Quote(onNode(u.Destination)), sources, placeRequest), nil)
	status, err := u.shell.finish(func(place string) (err error) {
		if place == "as" {
			newName = path.Base(onNode(u.Destination))
		}
		u.dir, err = word(u.shell.in)
		return err
	})
	if err == nil && status != 0 {
		err = ErrOnNode
	}
	if isDirectory && newName != "" {
		u.Progress.note(newDirectoryKey, "yes")
	}
	return newName, err
}

func endsInSlash(p string) bool { return p != "" && p[len(p)-1] == '/' }

// inDir returns a request that runs in dir.
func (u *uploader) inDir(request string) string {
	return "cd " + shellquote.Quote(u.dir) + " || exit\n" + request
}

// scan lists the entry rel of a source, and all below it. name is the source's on the node.
func (u *uploader) scan(source, name, rel string) {
	here, stat := source+"/"+rel, os.Lstat
	if rel == "." {
		here, stat = source, os.Stat
	}
	info, err := stat(here)
	if err != nil {
		u.skip(here, err)
		return
	}
	e := &uploadEntry{Header: tar.Header{Name: path.Join(name, rel), Mode: int64(info.Mode().Perm()), ModTime: info.ModTime()}, here: here, version: stampOf(info)}
	var children []fs.DirEntry
	switch info.Mode().Type() {
	case 0:
		absolute, _ := filepath.Abs(here) // fails only if nothing can be read
		e.Typeflag, e.Size, e.id = tar.TypeReg, info.Size(), newPartID(path.Join(u.dir, e.Name), absolute, e.version, 0)
	case fs.ModeDir:
		e.Typeflag = tar.TypeDir
		children, err = os.ReadDir(here)
	case fs.ModeSymlink:
		e.Typeflag = tar.TypeSymlink
		if e.Linkname, err = os.Readlink(here); err == nil {
			u.noteLink(source, rel, e.Linkname)
		}
	default:
		err = errKind
	}
	if err != nil {
		u.skip(here, err)
		return
	}
	if e.Name != "." { // the destination, such as a home, keeps its mode
		u.entries = append(u.entries, e)
	}
	for _, child := range children {
		u.scan(source, name, path.Join(rel, child.Name()))
	}
}

// readStats reads an answer of statRequest, and returns its files by name.
func (u *uploader) readStats() (copies map[string]string, status int, err error) {
	copies = map[string]string{}
	status, err = u.shell.finish(func(sizeAndTime string) error {
		name, err := word(u.shell.in)
		copies[path.Clean(name)] = sizeAndTime
		return err
	})
	return copies, status, err
}

// missing returns the entries to send: all but the files that an earlier run has copied, and that have not changed
// on either side.
func (u *uploader) missing() (small, large []*uploadEntry, err error) {
	var known []string
	for _, e := range u.entries {
		if u.Progress.notes[e.id.String()] != "" {
			known = append(known, "./"+e.Name)
		}
	}
	var copies map[string]string
	if len(known) > 0 {
		u.shell.start(u.inDir(statRequest), known)
		if copies, _, err = u.readStats(); err != nil {
			return nil, nil, err
		}
	}
	for _, e := range u.entries {
		u.Progress.TotalBytes.Add(e.Size)
		switch now, exists := copies[e.Name]; {
		case exists && now == u.Progress.notes[e.id.String()]:
			u.Progress.DoneBytes.Add(e.Size)
		case e.Size >= resumableBytesMin:
			large = append(large, e)
		default:
			small = append(small, e)
		}
	}
	return small, large, nil
}

// directoriesToStamp returns the directories that get their own mode or time after their files have come.
func (u *uploader) directoriesToStamp() (dirs []*uploadEntry) {
	for _, e := range u.entries {
		if isClosed := e.Mode&0o700 != 0o700; e.Typeflag == tar.TypeDir && (u.Preserve || isClosed) {
			dirs = append(dirs, e)
		}
	}
	return dirs
}
