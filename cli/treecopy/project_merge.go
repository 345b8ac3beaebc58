package treecopy

import (
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"

	"github.com/gofrs/flock"
)

// merger gives results that have been staged their places in a directory in which people and other runs work. It
// replaces only what is as it was when the run began, and keeps that too if it is a result.
type merger struct {
	*Fetch
	report  *Report
	sent    stamps
	staging string    // below Dir
	began   time.Time // on this machine's clock

	root   *os.Root
	ledger ledger
	dirs   map[string]placedDir // by the names of the results
	files  map[string]string    // the places of files, by their names
	kept   map[string]string    // where earlier results have gone, by their places
}

type placedDir struct {
	place string
	whole bool // it has come with all its files
}

func (m *merger) mergeAll(results []*result) (err error) {
	if m.root, err = os.OpenRoot(m.Dir); err != nil {
		return err
	}
	defer m.root.Close()
	lock := flock.New(statePath(m.Dir, lockFile))
	_ = lock.Lock() // some network file systems have no locks
	defer lock.Close()
	m.ledger, m.files, m.kept = readLedger(m.Dir), make(map[string]string, len(results)), map[string]string{}
	m.dirs = map[string]placedDir{".": {place: "."}, stateDir: {place: stateDir}}
	var links []*result
	for _, r := range results {
		switch {
		case r.Mode.IsDir():
			m.note(r, m.mergeDir(r))
		case !r.isFile():
			links = append(links, r)
		case r.staged:
			m.note(r, m.mergeFile(r))
		}
	}
	for _, r := range links { // their targets have their places now
		m.note(r, m.mergeLink(r))
	}
	return writeState(m.Dir, ledgerFile, m.ledger)
}

func (m *merger) note(r *result, err error) {
	if err != nil {
		m.report.skip(r.name, err)
	}
}

func (m *merger) mergeDir(r *result) error {
	if _, wasSent := m.sent[r.name]; wasSent { // it may have been removed here since, and comes back only with a file
		return nil
	}
	dir, err := m.placeDir(r.name)
	r.placed = dir.place
	return err
}

// placeDir makes a directory with its parents. Nothing is written through a link.
func (m *merger) placeDir(name string) (placedDir, error) {
	if dir, done := m.dirs[name]; done {
		return dir, nil
	}
	parent, err := m.placeDir(path.Dir(name))
	if err != nil {
		return placedDir{}, err
	}
	wanted := path.Join(parent.place, path.Base(name))
	dir := placedDir{wanted, parent.whole}
	for n := 1; !dir.whole; n++ {
		info, err := m.root.Lstat(dir.place)
		if err == nil && info.IsDir() {
			break
		}
		if err == nil && (n > 1 || !m.isEarlierResult(dir.place, info)) {
			dir.place = m.otherName(wanted, n)
			continue
		}
		if err == nil {
			if err := m.keepEarlierResult(dir.place); err != nil {
				return placedDir{}, err
			}
		}
		// The rename fails if the directory is on another file system.
		if dir.whole = m.root.Rename(path.Join(m.staging, name), dir.place) == nil; !dir.whole {
			if err := m.root.Mkdir(dir.place, 0o777); err != nil {
				return placedDir{}, err
			}
		}
	}
	if dir.place != wanted {
		m.Renamed = append(m.Renamed, dir.place)
	}
	m.dirs[name] = dir
	return dir, nil
}

// otherName returns the nth name for a result whose place is taken.
func (m *merger) otherName(name string, n int) string {
	if n == 1 {
		return name + ".from-" + m.Of.Name
	}
	return fmt.Sprintf("%s.from-%s.%d", name, m.Of.Name, n)
}

func (m *merger) mergeFile(r *result) error {
	dir, err := m.placeDir(path.Dir(r.name))
	if err != nil {
		return err
	}
	place := path.Join(dir.place, path.Base(r.name))
	if !dir.whole {
		if r.secondhand && m.hasArrived(place) {
			return nil
		}
		if place, err = m.placeEntry(path.Join(m.staging, r.name), place); err != nil {
			return err
		}
	}
	return m.recordArrival(r, place)
}

func (m *merger) mergeLink(r *result) error {
	dir, err := m.placeDir(path.Dir(r.name))
	if err != nil {
		return err
	}
	place, text, target := path.Join(dir.place, path.Base(r.name)), r.Link, ""
	if r.linkTo != "" {
		target = m.placeOf(r.linkTo)
		text = relativeLink(place, target)
	}
	if r.secondhand && m.hasArrived(place) {
		return nil
	}
	part := m.staging + ".link"
	defer m.root.Remove(part)
	if err := m.root.Symlink(text, part); err != nil && (target == "" || m.copyFile(target, part) != nil) { // Windows seldom allows links
		return err
	}
	if place, err = m.placeEntry(part, place); err != nil {
		return err
	}
	return m.recordArrival(r, place)
}

// placeOf returns where the entry of a name is now.
func (m *merger) placeOf(name string) string {
	if place, ok := m.files[name]; ok {
		return place
	}
	if dir, ok := m.dirs[name]; ok {
		return dir.place
	}
	return name
}

func (m *merger) recordArrival(r *result, place string) error {
	info, err := os.Lstat(filepath.Join(m.Dir, place))
	if err != nil {
		return err
	}
	r.placed, m.files[r.name] = place, place
	m.ledger[place] = arrival{Stamp: stampOf(info), Run: m.Of.label(), Time: time.Now().UnixNano()}
	if !strings.HasPrefix(place, stateDir+"/") {
		m.Files++
	}
	return nil
}

// placeEntry moves a staged entry to the place that it wants, or beside it.
func (m *merger) placeEntry(part, wanted string) (place string, err error) {
	place = wanted
	for n := 1; ; n++ {
		info, err := m.root.Lstat(place)
		if err != nil || m.mayReplace(place, info, part) { // it is free, or the rename fails too
			break
		}
		if m.isOwnResult(place, info) || n == 1 && m.isEarlierResult(place, info) {
			if err := m.keepEarlierResult(place); err != nil {
				return "", err
			}
			break
		}
		place = m.otherName(wanted, n)
	}
	if err := m.move(part, place); err != nil {
		return "", err
	}
	if place != wanted {
		m.Renamed = append(m.Renamed, place)
	}
	return place, nil
}

// resultAt returns the arrival of an entry that nobody has edited since.
func (m *merger) resultAt(place string, info fs.FileInfo) (arrival, bool) {
	a, known := m.ledger[place]
	return a, known && a.Stamp.sameVersion(stampOf(info))
}

// mayReplace reports whether nobody's work and no result is lost if part gets a place.
func (m *merger) mayReplace(place string, info fs.FileInfo, part string) bool {
	if info.IsDir() {
		return false
	}
	if _, isResult := m.resultAt(place, info); !isResult && m.sent.has(place, info) {
		return true
	}
	return m.haveSameContent(place, info, part)
}

// isOwnResult reports whether an earlier fetch of this run has brought an entry.
func (m *merger) isOwnResult(place string, info fs.FileInfo) bool {
	a, isResult := m.resultAt(place, info)
	return isResult && a.Run == m.Of.label()
}

// hasArrived reports whether an earlier fetch of this run has brought the result that wants a place. It may be beside that
// place, or among the kept results by now.
func (m *merger) hasArrived(wanted string) bool {
	for n, place := 1, wanted; ; n, place = n+1, m.otherName(wanted, n) {
		info, err := m.root.Lstat(place)
		if m.exists(path.Join(m.Of.archive(), place)) || err == nil && m.isOwnResult(place, info) {
			return true
		} else if err != nil {
			return false
		}
	}
}

func (m *merger) isEarlierResult(place string, info fs.FileInfo) bool {
	a, isResult := m.resultAt(place, info)
	return isResult && !info.IsDir() && a.Time < m.began.UnixNano()
}

// keepEarlierResult moves a result into the directory of its run.
func (m *merger) keepEarlierResult(place string) error {
	wanted := path.Join(stateDir, resultsDir, m.ledger[place].Run, place)
	kept := wanted
	for n := 2; m.exists(kept); n++ {
		kept = fmt.Sprintf("%s.%d", wanted, n)
	}
	if err := m.root.MkdirAll(path.Dir(kept), 0o777); err != nil {
		return err
	}
	var err error
	if text, linkErr := m.root.Readlink(place); linkErr != nil || filepath.IsAbs(text) {
		err = m.move(place, kept)
	} else if err = m.root.Symlink(relativeLink(kept, m.keptPlace(path.Join(path.Dir(place), filepath.ToSlash(text)))), kept); err == nil {
		err = m.root.Remove(place)
	}
	if err == nil {
		m.kept[place], m.Replaced = kept, append(m.Replaced, kept)
		delete(m.ledger, place)
	}
	return err
}

// keptPlace returns where the entry is that had a place before this merge.
func (m *merger) keptPlace(place string) string {
	if kept, ok := m.kept[place]; ok {
		return kept
	}
	return place
}

func (m *merger) exists(name string) bool {
	_, err := m.root.Lstat(name)
	return err == nil
}

// move renames an entry, also onto another file system.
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
	return m.root.Remove(from)
}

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
	return errors.Join(err, copied.Close(), m.root.Chtimes(to, time.Time{}, info.ModTime()))
}

func (m *merger) haveSameContent(place string, info fs.FileInfo, part string) bool {
	staged, err := m.root.Lstat(part)
	if err != nil || staged.Size() != info.Size() || staged.Mode().Type() != info.Mode().Type() {
		return false
	}
	content := m.digest(place, info.Mode())
	return content != "" && content == m.digest(part, info.Mode())
}

// digest returns the same text for entries with the same content, and "" for those that cannot be read.
func (m *merger) digest(name string, mode fs.FileMode) string {
	if !mode.IsRegular() {
		target, _ := m.root.Readlink(name)
		return target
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
	return string(sum.Sum(nil))
}
