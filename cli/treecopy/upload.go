package treecopy

import (
	"archive/tar"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"time"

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

// placeRequest says whether the destination is a directory or a new name. It also prints the directory that gets the
// copy, and a nodeAccount.
const placeRequest = `place=into
if [ "$sources" = made ] || [ ! -d "$to" ]; then
	[ "$sources" != many ] || { echo "$to: there is no such directory on the node" >&2; exit 1; }
	to=$(dirname "$to") place=as
fi
[ -d "$to" ] || { echo "$to: there is no such directory on the node" >&2; exit 1; }
CDPATH= cd "$to" && printf '%s\0' $place "$(pwd -P)" "$(id -u) $(id -g) $(umask)"`

var errNotWritten = errors.New("the node cannot write it")

// Command implements Copy.
func (u Upload) Command() string { return command(shellScript) }

// uploadEntry is a file, a directory or a link that goes to the node. Its header has its name there, which is relative
// to the uploader's dir unless a link on the node leads out of that.
type uploadEntry struct {
	tar.Header
	here     string // its path, as the user has written it
	source   string // its absolute path
	version  stamp
	isSparse bool
	id       partID
}

// part returns the name under which a file arrives.
func (e *uploadEntry) part() string {
	return asArgument(path.Join(path.Dir(e.Name), api.PartPrefix+e.id.String()))
}

// uploader is one run of an Upload.
type uploader struct {
	Upload
	Report
	sourceHasModes bool
	shell          *nodeShell
	account        nodeAccount
	dir            string // on the node; the names of entries begin there
	entries        []*uploadEntry
	claims         targetClaims
	existing       map[string]*nodeFile // what the node had before this run, by name
	hasACLs        bool                 // some of existing has an access control list
	sync           string               // the result of syncCommand
	failed         bool                 // the node has complained
}

// Run implements Copy.
func (u Upload) Run(from io.Reader, to io.Writer) (Report, error) {
	return u.runFrom(hasModes, from, to)
}

// runFrom is Run on a machine whose files have Unix permissions, or on one where Go makes them up.
func (u Upload) runFrom(sourceHasModes bool, from io.Reader, to io.Writer) (Report, error) {
	shell, err := openShell(from, to)
	if err != nil {
		return Report{}, err
	}
	u.Progress = u.Progress.begin()
	up := &uploader{Upload: u, sourceHasModes: sourceHasModes, shell: shell, claims: targetClaims{}, existing: map[string]*nodeFile{}}
	err = up.run()
	return up.Report, err
}

func (u *uploader) run() error {
	newName, err := u.findPlace()
	if err != nil {
		return err
	}
	for _, source := range u.Sources {
		absolute, err := filepath.Abs(source)
		if err != nil {
			return err
		}
		u.scan(uploadSource{source, absolute, cmp.Or(newName, copyName(source))}, ".")
	}
	if err := u.checkTargets(); err != nil {
		return err
	}
	u.sync = u.syncCommand()
	if err := u.makeDirectories(); err != nil {
		return err
	}
	small, large := u.missing()
	if err := u.sendSmall(small); err != nil {
		return err
	}
	for _, e := range large {
		if err := u.sendLarge(e); err != nil {
			return err
		}
	}
	if err := u.stampDirectories(); err != nil {
		return err
	}
	if err := u.shell.do("write the copy to its disk", u.inDir(u.sync), nil); err != nil || !u.failed {
		return err
	}
	return ErrOnNode
}

// findPlace sets dir and account. It returns the name of the copy, or nothing if the sources keep theirs.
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
		if u.dir, err = word(u.shell.in); err != nil {
			return err
		}
		account, err := word(u.shell.in)
		if err == nil {
			u.account, err = parseNodeAccount(account)
		}
		return err
	})
	if err == nil && status != 0 {
		err = ErrOnNode
	}
	if isDirectory && newName != "" {
		u.Progress.noteMadeDestination()
	}
	return newName, err
}

func endsInSlash(p string) bool { return p != "" && p[len(p)-1] == '/' }

// inDir returns a request that runs in dir.
func (u *uploader) inDir(request string) string {
	return "cd " + shellquote.Quote(u.dir) + " || exit\n" + request
}

// absolute returns the whole path of a name on the node.
func (u *uploader) absolute(name string) string {
	if path.IsAbs(name) {
		return name
	}
	return path.Join(u.dir, name)
}

// uploadSource is one of the Sources.
type uploadSource struct {
	path, absolute string
	name           string // of its copy on the node
}

// scan lists the entry rel of a source, and all below it.
func (u *uploader) scan(source uploadSource, rel string) {
	here, stat := source.path+"/"+rel, os.Lstat
	if rel == "." {
		here, stat = source.path, os.Stat
	}
	info, err := stat(here)
	if err != nil {
		u.skip(here, err)
		return
	}
	e := &uploadEntry{here: here, source: filepath.Join(source.absolute, rel), version: stampOf(info)}
	e.Name, e.ModTime = path.Join(source.name, rel), info.ModTime().Truncate(time.Second)
	var children []fs.DirEntry
	switch info.Mode().Type() {
	case 0:
		e.Typeflag, e.Size, e.isSparse = tar.TypeReg, info.Size(), hasHoles(here, info)
	case fs.ModeDir:
		e.Typeflag = tar.TypeDir
		children, err = os.ReadDir(here)
	case fs.ModeSymlink:
		e.Typeflag = tar.TypeSymlink
		if e.Linkname, err = os.Readlink(here); err == nil {
			u.noteLink(source.path, rel, e.Linkname)
		}
	default:
		err = errKind
	}
	if err == nil {
		err = u.claims.claim(e.Name, e.source, info.IsDir())
	}
	if err != nil {
		u.skip(here, err)
		return
	}
	if e.Name != "." { // the destination, such as a home, keeps its mode
		u.entries = append(u.entries, e)
	}
	for _, child := range children {
		u.scan(source, path.Join(rel, child.Name()))
	}
}

// missing returns the files and links to send. It leaves out the files that an earlier run has copied, and that have not
// changed on either side. Sparse files count as large, because archive/tar cannot write holes.
func (u *uploader) missing() (small, large []*uploadEntry) {
	for _, e := range u.entries {
		if e.Typeflag == tar.TypeSymlink {
			small = append(small, e)
		}
		if e.Typeflag != tar.TypeReg {
			continue
		}
		e.id = newPartID(u.absolute(e.Name), e.source, e.version, 0)
		switch old := u.existing[e.Name]; {
		case old != nil && old.sizeAndTime == u.Progress.notes[e.id.String()]:
			u.Progress.DoneBytes.Add(e.Size)
		case old != nil && !old.writable && !u.Progress.isRestricted(u.absolute(e.Name)):
			u.skip(e.here, errTargetReadOnly)
			continue
		case e.Size >= resumableBytesMin || e.isSparse:
			large = append(large, e)
		default:
			small = append(small, e)
		}
		u.Progress.TotalBytes.Add(e.Size)
		if u.getsSourceMode(e) && e.version.Mode&ownerWrite == 0 {
			u.Progress.noteRestricted(u.absolute(e.Name))
		}
	}
	return small, large
}
