package treecopy

import (
	"archive/tar"
	"bufio"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Download copies paths of a node, which may have the shell's wildcards, to a path of this machine.
type Download struct {
	Sources     []string
	Destination string
	Preserve    bool // keep times, and modes beyond the umask
}

// downloadScript prints for each source the number of its matches, and for each match its name
// and an archive. The name of a match that cannot be read is empty, and no archive follows.
const downloadScript = `cd; IFS= CDPATH= code=0;
pack() { tar -c -f - -b 1 --hard-dereference "$@" || code=1; };
send() {
	printf "%s\\0" $#;
	for p; do
		case $p in /*) ;; *) p=./$p ;; esac;
		why=;
		[ -r "$p" ] && { [ ! -d "$p" ] || [ -x "$p" ]; } || why="Permission denied";
		[ -e "$p" ] || why="No such file or directory";
		if [ -n "$why" ]; then printf "%s: %s\\n" "${p#./}" "$why" >&2; code=1; printf "\\0"; continue; fi;
		printf "%s\\0" "$p";
		if [ -d "$p" ]; then (cd "$p"; pack .; exit $code) || code=1;
		else pack -h --no-unquote -P "$p"; fi;
	done;
};
printf "vcn-copy\\0";
for source; do if [ -e "$source" ]; then send "$source"; else send $source; fi; done;
exit $code`

// Command implements Copy.
func (d Download) Command() string {
	sources := make([]string, len(d.Sources))
	for i, s := range d.Sources {
		sources[i] = onNode(s)
	}
	return command(downloadScript, sources...)
}

// Run implements Copy.
func (d Download) Run(from io.Reader, _ io.Writer) (report Report, err error) {
	in, err := awaitGreeting(from)
	if err != nil {
		return report, err
	}
	st, err := os.Stat(d.Destination)
	into := err == nil && st.IsDir()
	for _, source := range d.Sources {
		count, err := word(in)
		if err != nil {
			return report, err
		}
		matches, err := strconv.Atoi(count)
		if err != nil || matches < 1 {
			return report, fmt.Errorf("the node says that %s names %.20q files", source, count)
		}
		if !into && (matches > 1 || len(d.Sources) > 1) {
			return report, fmt.Errorf("there are several sources, and %s is not a directory", d.Destination)
		}
		for range matches {
			if err := d.receive(in, source, into, &report); err != nil {
				return report, err
			}
		}
	}
	return report, nil
}

// receive takes one match of a source.
func (d Download) receive(in *bufio.Reader, source string, into bool, report *Report) error {
	match, err := word(in)
	if err != nil || match == "" {
		return err
	}
	name := copyName(match)
	if !asked(copyName(onNode(source)), name) {
		return fmt.Errorf("the node sends %.100q, and %s was asked for", name, source)
	}
	u := unpacker{Report: report, in: tar.NewReader(in), preserve: d.Preserve, top: d.Destination, named: true}
	if into && name != "." {
		u.top, u.named = strings.TrimSuffix(d.Destination, "/")+"/"+name, false
	}
	return u.unpack()
}

// asked reports whether the shell would find name with this pattern.
func asked(pattern, name string) bool {
	if name == pattern {
		return true
	}
	return parseWildcard(pattern).matches([]string{name}) && (name[0] != '.' || pattern[0] == '.')
}

// unpacker writes one archive, of a file or of a directory, at top.
type unpacker struct {
	*Report
	in       *tar.Reader
	preserve bool
	top      string
	named    bool // the user has named top, so it may be a link

	root *os.Root
	// dirs has the directories of the archive: true for those that are here now. Entries are
	// written only into these, so none goes through a link.
	dirs  map[string]bool
	times []*tar.Header // of directories, set last
}

var errLink = errors.New("it is a link here, and nothing is copied through links; name it as the destination")

func (u *unpacker) unpack() error {
	defer func() {
		if u.root != nil {
			u.root.Close()
		}
	}()
	for first := true; ; first = false {
		h, err := u.in.Next()
		if errors.Is(err, io.EOF) && !first {
			break
		}
		if err != nil {
			return ErrCutOff
		}
		if h.Name = path.Clean(h.Name); first {
			h.Name, err = ".", u.first(h)
		} else if here, known := u.dirs[path.Dir(h.Name)]; !known || !filepath.IsLocal(h.Name) || h.Name == "." {
			return fmt.Errorf("the node sends %.100q, which is not in a directory of the copy", h.Name)
		} else if here {
			err = u.entry(h)
		} else if h.Typeflag == tar.TypeDir {
			u.dirs[h.Name] = false
		}
		if errors.Is(err, ErrCutOff) {
			return err
		}
		if err != nil {
			u.skip(filepath.Join(u.top, h.Name), err)
		}
	}
	for _, h := range slices.Backward(u.times) {
		if err := u.stamp(h.Name, h); err != nil {
			u.skip(filepath.Join(u.top, h.Name), err)
		}
	}
	return nil
}

// first writes the source itself.
func (u *unpacker) first(h *tar.Header) (err error) {
	st, err := os.Lstat(u.top)
	exists := err == nil
	switch h.Typeflag {
	case tar.TypeDir:
		u.dirs = map[string]bool{".": false}
		if exists && st.Mode().Type() == fs.ModeSymlink && !u.named {
			return errLink
		}
		if !exists {
			if err := os.Mkdir(u.top, mode(h)|0o700); err != nil {
				return err
			}
		}
		if u.root, err = os.OpenRoot(u.top); err != nil {
			return err
		}
		if u.dirs["."] = true; u.preserve && !(exists && u.named) {
			u.times = append(u.times, &tar.Header{Name: ".", Mode: h.Mode, ModTime: h.ModTime})
		}
		return nil
	case tar.TypeReg:
		if exists && u.named && !st.Mode().IsRegular() { // such as /dev/stdout
			f, err := os.OpenFile(u.top, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, mode(h))
			if err != nil {
				return err
			}
			return u.fill(f)
		}
		dir, name := filepath.Split(u.top)
		if u.root, err = os.OpenRoot(dir + "."); err != nil {
			return err
		}
		return u.file(name, h)
	}
	return errKind
}

// entry writes an entry below the source.
func (u *unpacker) entry(h *tar.Header) error {
	switch h.Typeflag {
	case tar.TypeReg:
		return u.file(h.Name, h)
	case tar.TypeSymlink:
		return u.replace(h.Name, func(part string) error {
			u.noteLink(u.top, h.Name, h.Linkname)
			return u.root.Symlink(h.Linkname, part)
		})
	case tar.TypeDir:
		u.dirs[h.Name] = false
		st, err := u.root.Lstat(h.Name)
		if err == nil && st.Mode().Type() == fs.ModeSymlink {
			return errLink
		}
		if err != nil || !st.IsDir() {
			if err := u.root.Mkdir(h.Name, mode(h)|0o700); err != nil {
				return err
			}
		}
		if u.dirs[h.Name] = true; u.preserve {
			u.times = append(u.times, h)
		}
		return nil
	}
	return errKind
}

// replace makes an entry under a temporary name, and renames it. This replaces a link of that
// name instead of following it, and fails for a directory.
func (u *unpacker) replace(name string, create func(part string) error) error {
	part := path.Join(path.Dir(name), ".vcn-part-"+rand.Text())
	err := create(part)
	if err == nil {
		err = u.root.Rename(part, name)
	}
	if err != nil {
		_ = u.root.Remove(part) // it may not be there
	}
	return err
}

func (u *unpacker) file(name string, h *tar.Header) error {
	return u.replace(name, func(part string) error {
		f, err := u.root.OpenFile(part, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode(h))
		if err != nil {
			return err
		}
		var kept error
		if old, err := u.root.Lstat(name); err == nil && old.Mode().IsRegular() {
			kept = f.Chmod(old.Mode().Perm())
		}
		if err := errors.Join(u.fill(f), kept); err != nil || !u.preserve {
			return err
		}
		return u.stamp(part, h)
	})
}

// fill writes the content of the present entry into f, and closes it.
func (u *unpacker) fill(f *os.File) error { return fill(f, u.in, nil) }

// fill writes what the node sends into f, and closes it. buffer may be nil.
func fill(f *os.File, content io.Reader, buffer []byte) error {
	_, err := io.CopyBuffer(struct{ io.Writer }{f}, content, buffer) // a file would make a buffer of its own
	var here *fs.PathError
	if err != nil && !(errors.As(err, &here) && here.Op == "write") {
		err = ErrCutOff
	}
	if closeErr := f.Close(); err == nil {
		err = closeErr
	}
	return err
}

func (u *unpacker) stamp(name string, h *tar.Header) error {
	if err := u.root.Chtimes(name, time.Time{}, h.ModTime); err != nil {
		return err
	}
	return u.root.Chmod(name, mode(h))
}

// mode leaves out setuid and setgid.
func mode(h *tar.Header) fs.FileMode { return fs.FileMode(h.Mode) & fs.ModePerm }
