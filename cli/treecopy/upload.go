package treecopy

import (
	"archive/tar"
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
)

// Upload copies paths of this machine to a path on a node.
type Upload struct {
	Sources     []string
	Destination string
	Preserve    bool // keep times, and modes beyond the umask
}

// uploadScript says whether the destination is a directory or a new name, and unpacks there.
const uploadScript = `cd; to=$1 place=into;
if [ ! -d "$to" ]; then
	[ "$2" = one ] || { echo "$to: there is no such directory on the node" >&2; exit 1; };
	to=$(dirname "$to") place=as;
fi;
[ -d "$to" ] || { echo "$to: there is no such directory on the node" >&2; exit 1; };
CDPATH= cd "$to" || exit 1;
printf "vcn-copy\\0%s\\0" $place;
exec tar -x -f - --no-same-owner --keep-directory-symlink --warning=no-timestamp $3`

// Command implements Copy.
func (u Upload) Command() string {
	sources, options := "many", "--touch --no-same-permissions"
	if len(u.Sources) == 1 {
		// A file cannot get a name that ends in a slash.
		if st, err := os.Stat(u.Sources[0]); err == nil && st.IsDir() || !endsInSlash(u.Destination) {
			sources = "one"
		}
	}
	if u.Preserve {
		options = "--same-permissions"
	}
	return command(uploadScript, onNode(u.Destination), sources, options)
}

func endsInSlash(p string) bool { return p != "" && p[len(p)-1] == '/' }

// Run implements Copy.
func (u Upload) Run(from io.Reader, to io.Writer) (Report, error) {
	in, err := awaitGreeting(from)
	if err != nil {
		return Report{}, err
	}
	place, err := word(in)
	if err != nil {
		return Report{}, err
	}
	out := bufio.NewWriterSize(cutOffWriter{to}, 64<<10)
	p := packer{out: tar.NewWriter(out)}
	for _, p.source = range u.Sources {
		if p.name = copyName(p.source); place == "as" {
			p.name = path.Base(onNode(u.Destination))
		}
		if err := p.pack("."); err != nil {
			return p.Report, err
		}
	}
	if err := p.out.Close(); err != nil {
		return p.Report, err
	}
	return p.Report, out.Flush()
}

type cutOffWriter struct{ io.Writer }

func (w cutOffWriter) Write(b []byte) (int, error) {
	n, err := w.Writer.Write(b)
	if err != nil {
		err = ErrCutOff
	}
	return n, err
}

// packer writes sources into an archive.
type packer struct {
	Report
	out          *tar.Writer
	source, name string // the source being packed, and its name in the archive
}

// pack writes the entry rel of the source, and all below it. An error ends the copy.
func (p *packer) pack(rel string) error {
	here, stat := p.source+"/"+rel, os.Lstat
	if rel == "." {
		here, stat = p.source, os.Stat
	}
	st, err := stat(here)
	if err != nil {
		p.skip(here, err)
		return nil
	}
	h := &tar.Header{Name: path.Join(p.name, rel), Mode: int64(st.Mode().Perm()), ModTime: st.ModTime()}
	switch st.Mode().Type() {
	case 0:
		h.Typeflag, h.Size = tar.TypeReg, st.Size()
		return p.file(here, h)
	case fs.ModeDir:
		return p.dir(here, rel, h)
	case fs.ModeSymlink:
		h.Typeflag = tar.TypeSymlink
		if h.Linkname, err = os.Readlink(here); err == nil {
			p.noteLink(p.source, rel, h.Linkname)
			return p.out.WriteHeader(h)
		}
	default:
		err = errKind
	}
	p.skip(here, err)
	return nil
}

func (p *packer) dir(here, rel string, h *tar.Header) error {
	entries, err := os.ReadDir(here)
	if err != nil {
		p.skip(here, err)
		return nil
	}
	if h.Typeflag = tar.TypeDir; h.Name != "." { // the destination, such as a home, keeps its mode
		if err := p.out.WriteHeader(h); err != nil {
			return err
		}
	}
	for _, e := range entries {
		if err := p.pack(path.Join(rel, e.Name())); err != nil {
			return err
		}
	}
	return nil
}

func (p *packer) file(here string, h *tar.Header) error {
	f, err := os.Open(here)
	if err != nil {
		p.skip(here, err)
		return nil
	}
	defer f.Close()
	if err := p.out.WriteHeader(h); err != nil {
		return err
	}
	if _, err = io.CopyN(p.out, f, h.Size); errors.Is(err, io.EOF) {
		return fmt.Errorf("%s became shorter while it was copied", here)
	}
	return err
}
