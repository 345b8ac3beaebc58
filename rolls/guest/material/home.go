package material

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"vcn/rolls/guest/node"
)

const (
	// recordsFile lies among the copies, so whoever deletes the folder gets all of them anew.
	recordsFile     = ".vcn-material"
	recordsBytesMax = 32 << 20
	partialFile     = ".vcn-part"
	namesTriedMax   = 100
)

// record says what a student has got of an original.
type record struct {
	version
	Name string // of the copy
}

// home is the folder of one student's copies.
type home struct {
	node    node.Node
	dir     string            // as this process opens it
	records map[string]record // by the original's path
}

// updateHome brings a student's copies up to date. It goes on after a failure, and returns the first.
func updateHome(n node.Node, account string, originals []original) (failure error) {
	h := home{node: n, dir: n.Path("/home/" + account + "/Material")}
	if target, _ := os.Readlink(h.dir); target == "../Material" {
		if err := os.Remove(h.dir); err != nil {
			return err
		}
	}
	if err := os.MkdirAll(h.dir, 0o755); err != nil {
		return err
	}
	before := h.readRecords()
	originals = h.selectOriginals(originals, before)
	h.records = map[string]record{}
	for _, o := range originals {
		if r, known := before[o.path]; known {
			h.records[o.path] = r
		}
	}
	for name, r := range before {
		if _, stays := h.records[name]; !stays && h.isUntouched(name, r) {
			h.removeCopy(r.Name)
		}
	}
	for _, o := range originals {
		if err := h.deliver(o); err != nil {
			failure = cmp.Or(failure, fmt.Errorf("%s: %s", o.path, node.Reason(err)))
		}
	}
	if before == nil || !maps.Equal(before, h.records) {
		return cmp.Or(failure, h.writeRecords())
	}
	return failure
}

func (h home) at(name string) string { return path.Join(h.dir, name) }

// readRecords returns nil if there are none. No file is replaced then.
func (h home) readRecords() (records map[string]record) {
	file, err := os.OpenFile(h.at(recordsFile), os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil
	}
	defer file.Close()
	if info, err := file.Stat(); err == nil {
		_ = json.NewDecoder(io.LimitReader(file, min(info.Size(), recordsBytesMax))).Decode(&records)
	}
	return records
}

func (h home) writeRecords() error {
	text, _ := json.Marshal(h.records) // it has only texts and numbers
	defer os.Remove(h.at(partialFile))
	if err := h.writePartial(strings.NewReader(string(text)), 0o644); err != nil {
		return err
	}
	return os.Rename(h.at(partialFile), h.at(recordsFile))
}

func (h home) writePartial(content io.Reader, mode fs.FileMode) error {
	_ = os.Remove(h.at(partialFile))
	file, err := os.OpenFile(h.at(partialFile), os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	_, err = io.Copy(file, content)
	return cmp.Or(err, file.Sync(), file.Close())
}

// isUntouched reports whether a copy, or a link to the original, is as it was delivered.
func (h home) isUntouched(originalPath string, r record) bool {
	if target, err := os.Readlink(h.at(r.Name)); err == nil {
		return target == path.Join(Dir, originalPath)
	}
	info, err := os.Lstat(h.at(r.Name))
	return err == nil && info.Mode().IsRegular() && versionOf(info) == r.version
}

// removeCopy also removes the folders that it leaves empty.
func (h home) removeCopy(name string) {
	_ = syscall.Unlink(h.at(name))
	for dir := path.Dir(name); dir != "." && syscall.Rmdir(h.at(dir)) == nil; {
		dir = path.Dir(dir)
	}
}

func (h home) deliver(o original) error {
	if o.mode.IsDir() && !o.linked {
		return os.MkdirAll(h.at(o.path), 0o755)
	}
	last, known := h.records[o.path]
	if known && last.version == o.version {
		return nil
	}
	defer os.Remove(h.at(partialFile))
	if err := cmp.Or(os.MkdirAll(h.at(path.Dir(o.path)), 0o755), h.prepareCopy(o)); err != nil {
		return err
	}
	if known && h.isUntouched(o.path, last) {
		_ = syscall.Unlink(h.at(last.Name))
	}
	_ = syscall.Rmdir(h.at(o.copyName())) // a folder is empty before it gets too many entries
	for try := range namesTriedMax {
		r := record{o.version, nameOfTry(o.copyName(), try)}
		err := unix.Renameat2(unix.AT_FDCWD, h.at(partialFile), unix.AT_FDCWD, h.at(r.Name), unix.RENAME_NOREPLACE)
		if err == nil || h.isUntouched(o.path, r) { // a power cut may have come before the records
			h.records[o.path] = r
			return nil
		}
		if !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	return syscall.EEXIST
}

// prepareCopy makes partialFile a copy of an original, or a link to it.
func (h home) prepareCopy(o original) error {
	source := path.Join(Dir, o.path)
	if o.linked {
		_ = os.Remove(h.at(partialFile))
		return os.Symlink(source, h.at(partialFile))
	}
	file, err := os.Open(h.node.Path(source))
	if err != nil {
		return err
	}
	defer file.Close()
	if err := h.writePartial(file, 0o644|o.mode&0o111); err != nil {
		return err
	}
	if info, err := file.Stat(); err != nil || versionOf(info) != o.version {
		return errors.New("it is being changed")
	}
	return os.Chtimes(h.at(partialFile), time.Time{}, time.Unix(0, o.Modified))
}

// nameOfTry returns sheet.pdf, then "sheet (new).pdf", then "sheet (new 2).pdf".
func nameOfTry(name string, try int) string {
	if try == 0 {
		return name
	}
	mark := " (new)"
	if try > 1 {
		mark = fmt.Sprintf(" (new %d)", try)
	}
	return strings.TrimSuffix(name, path.Ext(name)) + mark + path.Ext(name)
}
