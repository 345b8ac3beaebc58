package treecopy

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

var errTargetChanged = errors.New("the target has changed during the copy, or another file of the copy has its name in another case")

func isSymlink(name string) bool {
	info, err := os.Lstat(name)
	return err == nil && info.Mode().Type() == fs.ModeSymlink
}

// isStream reports whether a destination is written in place: a device, a pipe, or a link such as /dev/stdout.
func isStream(name string) bool {
	info, err := os.Stat(name)
	if err != nil {
		return false
	}
	return !info.Mode().IsRegular() || strings.HasPrefix(name, "/dev/") && isSymlink(name)
}

// checkDirectory returns why a directory cannot be copied onto what exists.
func checkDirectory(old fs.FileInfo) error {
	switch {
	case old.IsDir():
		return nil
	case old.Mode().Type() == fs.ModeSymlink:
		return errTargetLink
	}
	return errTargetNotDirectory
}

// checkFile returns why a file must not replace what exists. A link is not followed, because an earlier download may
// have brought it from the node.
func (d *downloader) checkFile(e *downloadEntry) error {
	switch {
	case e.replaced == nil:
		return nil
	case e.replaced.IsDir():
		return errTargetIsDirectory
	case e.replaced.Mode().Type() == fs.ModeSymlink:
		return errTargetLink
	case !e.replaced.Mode().IsRegular():
		return errTargetNotFile
	case d.Progress.isRestricted(e.shown):
		return nil
	}
	file, err := e.root.OpenFile(e.name, os.O_WRONLY, 0)
	if errors.Is(err, fs.ErrPermission) {
		return errTargetReadOnly
	} else if err == nil {
		file.Close()
	}
	return nil
}

// makeLink makes a link under a temporary name, and renames it. So it replaces a file or a link, but no directory.
func (e *downloadEntry) makeLink() error {
	part := path.Join(path.Dir(e.name), localPartPrefix+rand.Text())
	if err := e.root.Symlink(e.Link, part); err != nil {
		return err
	}
	err := e.root.Rename(part, e.name)
	if err != nil {
		_ = e.root.Remove(part)
	}
	return err
}

func (d *downloader) makeDirectory(e *downloadEntry, mkdir func(string, fs.FileMode) error, name string) error {
	if e.Mode&ownerAccess != ownerAccess {
		d.Progress.noteRestricted(e.shown)
	}
	return mkdir(name, e.Mode.Perm()|ownerAccess)
}

// stampLater notes a directory for stampDirectories, if it needs that.
func (d *downloader) stampLater(e *downloadEntry) {
	if d.Preserve || d.Progress.isRestricted(e.shown) {
		d.dirs[filepath.Clean(e.shown)] = e
	}
}

// stampDirectories gives directories their final modes and times, the inner ones first.
func (d *downloader) stampDirectories() {
	for _, name := range slices.Backward(slices.Sorted(maps.Keys(d.dirs))) {
		if err := d.stampDirectory(d.dirs[name]); err != nil {
			d.skip(name, err)
		}
	}
}

func (d *downloader) stampDirectory(e *downloadEntry) error {
	info, err := e.root.Lstat(e.name)
	if err != nil {
		return err
	}
	if !d.Preserve {
		return e.root.Chmod(e.name, info.Mode()&^(ownerAccess&^e.Mode))
	}
	if err := e.setTime(e.name); err != nil {
		return err
	}
	return e.root.Chmod(e.name, info.Mode()&^fs.ModePerm|e.Mode.Perm()) // it keeps its own setgid bit
}

func (e *downloadEntry) setTime(name string) error {
	return e.root.Chtimes(name, time.Time{}, time.Unix(0, e.Modified))
}

// partMode returns the mode with which a part is made. Nobody else can read the part who could not read the file.
func (e *downloadEntry) partMode() fs.FileMode {
	if e.replaced != nil {
		return 0o600
	}
	return e.Mode.Perm()
}

// setAttributes gives a whole part the owner and the rights of the file that it replaces, and then the mode of its
// source if that is to be kept.
func (d *downloader) setAttributes(e *downloadEntry, part *os.File) error {
	if e.replaced != nil {
		if err := copyOwner(part, e.replaced); err != nil {
			return err
		}
		if err := copyACL(part, filepath.Join(e.root.Name(), e.name)); err != nil {
			return err
		}
	}
	switch {
	case d.Preserve:
		return part.Chmod(e.Mode.Perm())
	case e.replaced != nil:
		return part.Chmod(e.replaced.Mode().Perm())
	}
	return nil
}

// rename gives a synced and closed part its time and its name, and notes that the file has arrived.
func (d *downloader) rename(e *downloadEntry, part string) error {
	if now, err := e.root.Lstat(e.name); err == nil {
		if e.replaced == nil || sizeAndTime(now) != sizeAndTime(e.replaced) {
			return errTargetChanged
		}
	}
	if d.Preserve {
		if err := e.setTime(part); err != nil {
			return err
		}
	}
	if getsSourceMode := e.replaced == nil || d.Preserve; getsSourceMode && e.Mode&ownerWrite == 0 {
		d.Progress.noteRestricted(e.shown)
	}
	if err := e.root.Rename(part, e.name); err != nil {
		return err
	}
	if info, err := e.root.Lstat(e.name); err == nil {
		d.Progress.note(e.id().String(), sizeAndTime(info))
	}
	return nil
}

func sizeAndTime(info fs.FileInfo) string {
	return fmt.Sprintf("%d:%d", info.Size(), info.ModTime().UnixNano())
}

// noteFileSystem adds the file system of a directory to those that sync covers.
func (d *downloader) noteFileSystem(root *os.Root, name string) error {
	info, err := root.Lstat(name)
	if err != nil || d.fileSystems[deviceOf(info)] != nil {
		return err
	}
	dir, err := root.Open(name)
	if err == nil {
		d.fileSystems[deviceOf(info)] = dir
	}
	return err
}

// sync makes all that the copy has written durable.
func (d *downloader) sync() error {
	for _, dir := range d.fileSystems {
		if err := syncFileSystem(dir); err != nil {
			return fmt.Errorf("write the copy to the disk: %w", err)
		}
	}
	return nil
}
