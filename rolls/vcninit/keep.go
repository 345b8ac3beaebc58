package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"strings"
	"time"

	"vcn/rolls/guest/edits"
)

// seedFileBytesMax bounds a seed's file, which is held in memory while it is compared.
const seedFileBytesMax = 16 << 20

// account of what applying a seed did to files that somebody had changed.
type tally struct {
	files int
	kept  []string // left as the owner made them: the seed has nothing new
	saved []string // copies of what was replaced
}

// unpacker applies one seed to one disk.
type unpacker struct {
	root *os.Root
	// again: the disk had a seed before, so what differs may be the owner's work.
	again bool
	seen  map[string]bool     // files of this seed
	made  map[string]bool     // directories that are known to be there
	dirs  map[string]*os.File // those that create has opened
	tally
}

// file writes one file of the seed, by the rule of package edits.
func (u *unpacker) file(name string, b []byte, mode fs.FileMode, uid, gid int, mtime time.Time) error {
	u.seen[name] = true
	u.files++
	want := edits.Digest(b)
	if u.again {
		last := u.written(name)
		have, err := u.content(name)
		if err != nil {
			return err
		}
		digests := edits.File{Current: have, Written: last, New: want, Enforced: ours(name)}
		switch digests.Decide() {
		case edits.UpToDate:
			if last == want {
				return nil
			}
			return u.record(name, want)
		case edits.KeepEdit:
			u.kept = append(u.kept, name)
			return nil
		case edits.SaveAndReplace:
			if err := u.save(name); err != nil {
				return fmt.Errorf("keep a copy: %w", err)
			}
		}
	}
	if err := u.write(name, b, mode, uid, gid, mtime); err != nil {
		return err
	}
	return u.record(name, want)
}

// ours tells whether a file is vcn's own word on what the node is.
func ours(name string) bool { return strings.HasPrefix(name, "etc/vcn/") }

// content is the digest of what is at name now, empty if no file is there.
func (u *unpacker) content(name string) (string, error) {
	fi, err := u.root.Stat(name)
	if err != nil || !fi.Mode().IsRegular() {
		return "", nil // absent, or nothing that could be kept by copying
	}
	if fi.Size() > seedFileBytesMax {
		return "large", nil // no seed's, then
	}
	b, err := u.root.ReadFile(name)
	if err != nil {
		return "", err
	}
	return edits.Digest(b), nil
}

// save moves what is at name aside, and never over an earlier copy. Should the
// machine stop now, the next boot finds no file there and writes the seed's.
func (u *unpacker) save(name string) error {
	for to := range edits.CopyNames(name) {
		if _, err := u.root.Lstat(to); err == nil {
			continue
		} else if !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		u.saved = append(u.saved, to)
		return u.root.Rename(name, to)
	}
	return edits.ErrTooManyCopies
}

func (u *unpacker) written(name string) string {
	b, err := u.root.ReadFile(edits.RecordDir + "/" + name)
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(b))
}

// record says what was written, after it was: should the machine stop between the
// two, the file is found to be as the seed wants it.
func (u *unpacker) record(name, sum string) error {
	at := edits.RecordDir + "/" + name
	if err := u.mkdir(path.Dir(at), 0o700); err != nil {
		return err
	}
	return u.write(at, []byte(sum+"\n"), 0o600, os.Getuid(), os.Getgid(), time.Time{})
}

// forget takes away what an earlier seed wrote and this one does not have, such as
// the keys of a user who is gone: below etc, and only what nobody has changed.
func (u *unpacker) forget() error {
	var gone []string
	err := fs.WalkDir(u.root.FS(), edits.RecordDir, func(p string, e fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if name := strings.TrimPrefix(p, edits.RecordDir+"/"); err == nil && !e.IsDir() && !u.seen[name] {
			gone = append(gone, name)
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("read what was written: %w", err)
	}
	for _, name := range gone {
		have, err := u.content(name)
		if err != nil {
			return err
		}
		switch {
		case !strings.HasPrefix(name, "etc/") || have == "":
		case have == u.written(name) || ours(name):
			err = u.root.Remove(name)
		default:
			u.kept = append(u.kept, name)
		}
		if err == nil {
			err = u.root.Remove(edits.RecordDir + "/" + name)
		}
		if err != nil {
			return fmt.Errorf("forget %s: %w", name, err)
		}
	}
	return nil
}
