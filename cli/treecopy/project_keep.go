package treecopy

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"time"
)

// compareBytesMax is how much of two files is compared at once.
const compareBytesMax = 128 << 10

// keep moves the entry at a place into resultsDir, to make way for a result. An earlier result goes to the directory of
// its run, and an input goes to this run's directory of inputs. Nothing in resultsDir is overwritten.
func (m *merger) keep(place string, info fs.FileInfo) error {
	wanted := path.Join(m.Of.inputsDir(), place)
	earlier, isResult := m.resultAt(place, info)
	if isResult {
		wanted = path.Join(stateDir, resultsDir, earlier.Run, place)
	}
	if dir := path.Dir(wanted); dir != m.lastKeptDir {
		if err := m.root.MkdirAll(dir, 0o777); err != nil {
			return err
		}
		m.lastKeptDir = dir
	}
	kept := wanted
	for n := 2; m.exists(kept); n++ {
		kept = fmt.Sprintf("%s.%d", wanted, n)
	}
	move := m.move
	if info.Mode().Type() == fs.ModeSymlink {
		move = m.moveLink
	}
	if err := move(place, kept); err != nil {
		return err
	}
	m.kept[place] = kept
	delete(m.ledger, place)
	if isResult {
		m.Replaced = append(m.Replaced, kept)
	}
	return nil
}

// keptInputs lists the run's directory of inputs. So it also returns the inputs that an interrupted fetch has moved there.
func (m *merger) keptInputs() (names []string) {
	top := filepath.Join(m.Dir, m.Of.inputsDir())
	_ = filepath.WalkDir(top, func(name string, e fs.DirEntry, err error) error { // most runs have no such directory
		if err == nil && !e.IsDir() {
			names = append(names, m.Of.inputsDir()+filepath.ToSlash(name[len(top):]))
		}
		return nil
	})
	return names
}

// moveLink moves a link so that it still leads to the same content, also if this merge has moved its target.
func (m *merger) moveLink(from, to string) error {
	text, err := m.root.Readlink(from)
	if err != nil {
		return err
	}
	if filepath.IsAbs(text) {
		return m.move(from, to)
	}
	target := path.Join(path.Dir(from), filepath.ToSlash(text))
	if kept, ok := m.kept[target]; ok {
		target = kept
	}
	if err := m.root.Symlink(relativeLink(to, target), to); err != nil {
		return err
	}
	return m.root.Remove(from)
}

// move renames an entry. Onto another file system it copies the entry, and removes the original when the copy is on the disk.
func (m *merger) move(from, to string) error {
	err := m.root.Rename(from, to)
	if err == nil {
		return nil
	}
	part := path.Join(path.Dir(to), localPartPrefix+rand.Text())
	defer m.root.Remove(part)
	if text, linkErr := m.root.Readlink(from); linkErr == nil {
		err = m.root.Symlink(text, part)
	} else {
		err = m.copyFile(from, part)
	}
	if err == nil {
		err = m.root.Rename(part, to)
	}
	if err != nil {
		return err
	}
	if dir, err := m.root.Open(path.Dir(to)); err == nil {
		_ = dir.Sync() // Windows and some network file systems cannot sync a directory
		dir.Close()
	}
	return m.root.Remove(from)
}

// copyFile copies a file with its permissions and its time, and syncs the copy.
func (m *merger) copyFile(from, to string) error {
	source, err := m.root.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()
	info, err := source.Stat()
	if err != nil {
		return err
	}
	copied, err := m.root.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, info.Mode().Perm())
	if err != nil {
		return err
	}
	_, err = io.Copy(copied, source)
	return errors.Join(err, copied.Sync(), copied.Close(), m.root.Chtimes(to, time.Time{}, info.ModTime()))
}

// haveSameContent reports whether the file or link at a place equals the staged one, part. An entry that cannot be read
// equals nothing.
func (m *merger) haveSameContent(place string, info fs.FileInfo, part string) bool {
	staged, err := m.root.Lstat(part)
	if err != nil || staged.Size() != info.Size() || staged.Mode().Type() != info.Mode().Type() {
		return false
	}
	if info.Mode().IsRegular() {
		return m.haveSameBytes(place, part, info.Size())
	}
	old, oldErr := m.root.Readlink(place)
	now, nowErr := m.root.Readlink(part)
	return oldErr == nil && nowErr == nil && old == now
}

// haveSameBytes compares two files of the given size, up to their first difference.
func (m *merger) haveSameBytes(a, b string, size int64) bool {
	fileA, err := m.root.Open(a)
	if err != nil {
		return false
	}
	defer fileA.Close()
	fileB, err := m.root.Open(b)
	if err != nil {
		return false
	}
	defer fileB.Close()
	bytesA, bytesB := make([]byte, min(size, compareBytesMax)), make([]byte, min(size, compareBytesMax))
	for left := size; left > 0; left -= compareBytesMax {
		n := min(left, compareBytesMax)
		_, errA := io.ReadFull(fileA, bytesA[:n])
		_, errB := io.ReadFull(fileB, bytesB[:n])
		if errA != nil || errB != nil || !bytes.Equal(bytesA[:n], bytesB[:n]) {
			return false
		}
	}
	return true
}
