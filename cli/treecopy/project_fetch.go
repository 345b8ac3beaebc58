package treecopy

import (
	"archive/tar"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// Fetch copies results from the directory of a run to the same paths below Dir. A result whose place has a local edit
// gets another name.
type Fetch struct {
	Source, Dir string
	Paths       []string // with wildcards; none: all that has changed after Since
	Since       string   // a file on the node, or ""
	Upload      string   // see RecordUpload
	Suffix      string   // for the other name

	// Run fills these in.
	Files   int
	Renamed []string // the other names
	Missing []string // of Paths
}

// fetchScript takes the directory, the file Since, and the paths.
const fetchScript = `cd; IFS= CDPATH= newer=;
[ -z "$2" ] || newer=--newer=$PWD/$2;
cd "$1" || exit 1; shift 2;
printf "vcn-copy\\0";
for source; do
	if [ -e "./$source" ]; then printf "./%s\\0" "$source"; continue; fi;
	for p in ./$source; do [ ! -e "$p" ] || printf "%s\\0" "$p"; done;
done | tar -c -f - -b 1 --hard-dereference --warning=no-file-unchanged --exclude=.git --exclude=.vcn $newer --null -T -`

// Command implements Copy.
func (f *Fetch) Command() string {
	if len(f.Paths) == 0 {
		return command(fetchScript, onNode(f.Source), f.Since, ".")
	}
	return command(fetchScript, append([]string{onNode(f.Source), ""}, f.Paths...)...)
}

// covers reports whether a path of Fetch.Paths names an entry, or a directory above it.
func covers(asked, name string) bool {
	asked = path.Clean(asked)
	return asked == "." || strings.HasPrefix(name+"/", asked+"/") || matchLevels(strings.Split(asked+"/**", "/"), strings.Split(name, "/"))
}

// Run implements Copy.
func (f *Fetch) Run(from io.Reader, _ io.Writer) (report Report, err error) {
	in, err := awaitGreeting(from)
	if err != nil {
		return report, err
	}
	root, err := os.OpenRoot(f.Dir)
	if err != nil {
		return report, err
	}
	defer root.Close()
	f.Files, f.Renamed, f.Missing = 0, nil, slices.Clone(f.Paths)
	m := merger{Fetch: f, unpacker: unpacker{Report: &report, in: tar.NewReader(in), root: root},
		sent: readStamps(f.Dir, f.Upload), fetched: readStamps(f.Dir, fetchedFile)}
	err = m.mergeAll()
	return report, errors.Join(err, m.fetched.write(f.Dir, fetchedFile))
}

// merger writes an archive into a directory in which people work.
type merger struct {
	*Fetch
	unpacker
	sent, fetched stamps
}

func (m *merger) mergeAll() error {
	for {
		h, err := m.in.Next()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return ErrCutOff
		}
		h.Name = path.Clean(h.Name)
		coversEntry := func(asked string) bool { return covers(asked, h.Name) }
		wanted := len(m.Paths) == 0 || slices.ContainsFunc(m.Paths, coversEntry)
		private := slices.ContainsFunc(strings.Split(filepath.ToSlash(h.Name), "/"), isPrivate)
		if !wanted || private || !filepath.IsLocal(h.Name) {
			return fmt.Errorf("the node sends %.100q, which was not asked for", h.Name)
		}
		m.Missing = slices.DeleteFunc(m.Missing, coversEntry)
		if err := m.mergeEntry(h); errors.Is(err, ErrCutOff) {
			return err
		} else if err != nil {
			m.skip(h.Name, err)
		}
	}
}

func (m *merger) mergeEntry(h *tar.Header) error {
	if _, wasSent := m.sent[h.Name]; h.Typeflag == tar.TypeDir {
		if wasSent { // it may have been removed here since
			return nil
		}
		return m.makeDirs(h.Name)
	}
	if err := m.makeDirs(filepath.Dir(h.Name)); err != nil {
		return err
	}
	part := path.Join(path.Dir(h.Name), ".vcn-part-"+rand.Text())
	defer m.root.Remove(part)
	if err := m.writePart(part, h); err != nil {
		return err
	}
	name := h.Name
	for n := 1; !m.mayReplace(name, part); n++ {
		name = strings.TrimSuffix(fmt.Sprintf("%s%s.%d", h.Name, m.Suffix, n), ".1")
	}
	if err := m.root.Rename(part, name); err != nil {
		return err
	}
	m.Files++
	if name != h.Name {
		m.Renamed = append(m.Renamed, name)
	}
	info, err := m.root.Lstat(name)
	if err == nil {
		m.fetched[name] = stampOf(info)
	}
	return err
}

// makeDirs makes a directory with its parents, none of which may be a link.
func (m *merger) makeDirs(dir string) error {
	if dir == "." {
		return nil
	}
	if err := m.makeDirs(filepath.Dir(dir)); err != nil {
		return err
	}
	info, err := m.root.Lstat(dir)
	if err != nil {
		return m.root.Mkdir(dir, 0o777)
	}
	if !info.IsDir() {
		return fmt.Errorf("%s is a link or a file here; fetch into another --dir", dir)
	}
	return nil
}

func (m *merger) writePart(part string, h *tar.Header) error {
	switch h.Typeflag {
	case tar.TypeSymlink:
		m.noteLink(m.Dir, h.Name, h.Linkname)
		return m.root.Symlink(h.Linkname, part)
	case tar.TypeReg:
		f, err := m.root.OpenFile(part, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode(h)|0o400)
		if err != nil {
			return err
		}
		return errors.Join(m.fill(f), m.root.Chtimes(part, time.Time{}, h.ModTime))
	}
	return errKind
}

// mayReplace reports whether nobody's work is lost if part gets a name.
func (m *merger) mayReplace(name, part string) bool {
	info, err := m.root.Lstat(name)
	switch {
	case err != nil: // it is free, or the rename fails too
		return true
	case info.IsDir():
		return false
	case m.sent.has(name, info) || m.fetched.has(name, info):
		return true
	}
	content := m.digest(name)
	return content != "" && content == m.digest(part)
}

// digest returns the same text for entries with the same content, and "" for those that cannot be read.
func (m *merger) digest(name string) string {
	if target, err := m.root.Readlink(name); err == nil {
		return "-> " + target
	}
	if info, err := m.root.Lstat(name); err != nil || info.Mode()&fs.ModeType != 0 {
		return ""
	}
	f, err := m.root.Open(name)
	if err != nil {
		return ""
	}
	defer f.Close()
	sum := sha256.New()
	if _, err := io.Copy(sum, f); err != nil {
		return ""
	}
	return fmt.Sprintf("%x", sum.Sum(nil))
}
