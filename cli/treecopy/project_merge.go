package treecopy

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"

	"github.com/gofrs/flock"
)

// merger moves staged results to their places, in a directory in which people and other runs work. It replaces only
// entries that have not changed since the run began, and it keeps each of them in resultsDir.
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
	kept   map[string]string    // the new names of replaced entries, by their places

	lastKeptDir string // the directory in resultsDir that keep has made last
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
	m.ReplacedInputs = m.keptInputs()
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
		if err == nil && !m.mayReplace(dir.place, info, wanted) {
			dir.place = m.otherName(wanted, n)
			continue
		}
		if err == nil {
			if err := m.keep(dir.place, info); err != nil {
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
		if err != nil || m.haveSameContent(place, info, part) { // after an error the place is free, or the rename fails too
			break
		}
		if m.mayReplace(place, info, wanted) {
			if err := m.keep(place, info); err != nil {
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

// mayReplace reports whether a result that wants the name wanted may take the place of an entry. That entry must be an
// input or a result that nobody has edited. Under a name from otherName, only the run's own results are replaced.
func (m *merger) mayReplace(place string, info fs.FileInfo, wanted string) bool {
	if info.IsDir() {
		return false
	}
	if m.isOwnResult(place, info) {
		return true
	}
	if place != wanted {
		return false
	}
	if a, isResult := m.resultAt(place, info); isResult {
		return a.Time < m.began.UnixNano()
	}
	return m.sent.has(place, info)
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

func (m *merger) exists(name string) bool {
	_, err := m.root.Lstat(name)
	return err == nil
}
