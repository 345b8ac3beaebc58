package treecopy

import (
	"archive/tar"
	"crypto/rand"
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

	"vcn/rolls/guestapi"
)

// packRequest exits with 1 if a file has changed meanwhile, and with 2 if one could not be read.
const packRequest = "tar -c -f - -b 128 -P --hard-dereference --no-recursion --no-unquote --null -T - 2>/dev/null"

// Fetch copies the results of a run from its directory on a node to the same paths below Dir.
type Fetch struct {
	Source, Dir string
	Paths       []string // with wildcards; none: all that is new or changed since the upload
	Of          RunInfo
	// Survey asks for Left.
	Survey bool

	Results
}

// RunInfo is what a Fetch must know of a run.
type RunInfo struct {
	ID, Name string
	Upload   string // see RecordUpload; "" for a run without one
	// Start is that of its slot. Repeats says that other runs have the same upload.
	Start    time.Time
	Repeats  bool
	OwnHomes bool // they were made for this run, so they had nothing before its upload
	Failed   bool // then the output files of its jobs are results too
}

// Results say what a Fetch has done. Names are paths below Dir.
type Results struct {
	Files     int
	Missing   []string // of Paths
	Untouched []string // of Paths: they exist, but the run has not changed them
	Renamed   []string // the names of results whose place has a local edit, or a later result
	Replaced  []string // results of earlier runs, by their new names
	Earlier   []string // were there before the run started
	Later     []string // were changed after a later run had begun
	Changing  []string // changed while they were copied
	DeadLinks []string // as "NAME -> TARGET": the node has no such target, or it is no result
	// ReplacedInputs has the new names of the files that were sent, and that any fetch of this run has replaced.
	ReplacedInputs []string
	// JobLogs has the output files of each job, by its id.
	JobLogs map[string][]string

	// Surveyed says that Left has all that the homes have gained since the upload and that has not arrived here, by
	// paths from the account's home.
	Surveyed bool
	Left     []string
}

// Command implements Copy.
func (f *Fetch) Command() string { return command(shellScript) }

// Run implements Copy. What has arrived before an error gets its place.
func (f *Fetch) Run(from io.Reader, to io.Writer) (report Report, err error) {
	f.Results = Results{}
	shell, err := openShell(from, to)
	if err != nil {
		return report, err
	}
	record := readUploadRecord(f.Dir, f.Of.Upload)
	s := &selection{Fetch: f, shell: shell, record: record, report: &report}
	if err := s.choose(); err != nil {
		return report, err
	}
	if err := makeStateDir(f.Dir); err != nil {
		return report, err
	}
	staging := statePath(f.Dir, rand.Text()+stagingSuffix)
	if err := os.Mkdir(staging, 0o777); err != nil {
		return report, err
	}
	defer os.RemoveAll(staging)
	unchanged, err := s.download(staging)
	m := &merger{Fetch: f, report: &report, sent: record.Entries, staging: path.Join(stateDir, filepath.Base(staging)), began: record.Taken}
	if f.Of.Repeats || record.Taken.IsZero() {
		m.began = f.Of.Start
	}
	if err = errors.Join(err, m.mergeAll(s.results)); err != nil {
		return report, err
	}
	s.describe()
	if !unchanged {
		err = s.explainGaps()
	}
	if err == nil && f.Survey && s.uploaded != 0 {
		err = s.survey()
	}
	return report, err
}

// download writes the files of the results below a directory. It reports whether all were read as they were listed.
func (s *selection) download(staging string) (unchanged bool, err error) {
	var paths []string
	made := map[string]bool{".": true}
	for _, r := range s.results {
		dir := path.Dir(r.name)
		if r.Mode.IsDir() {
			dir = r.name
		}
		if !made[dir] {
			made[dir] = true
			_ = os.MkdirAll(filepath.Join(staging, dir), 0o777) // its files fail then
		}
		if r.isFile() {
			paths = append(paths, r.path)
		}
	}
	if len(paths) == 0 {
		return true, nil
	}
	s.shell.start(packRequest, paths)
	buffer := make([]byte, 128<<10)
	for in := tar.NewReader(s.shell.in); ; {
		h, err := in.Next()
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return false, ErrCutOff
		}
		r := s.byPath[h.Name]
		if r == nil || !r.isFile() || r.received {
			return false, fmt.Errorf("the node sends %.100q, which was not asked for", h.Name)
		}
		r.received = true
		if err := stageFile(filepath.Join(staging, r.name), h, in, buffer); errors.Is(err, ErrCutOff) {
			return false, err
		} else if err != nil {
			s.report.skip(r.name, err)
		} else {
			r.staged = true
		}
	}
	s.shell.skipPadding()
	status, err := s.shell.finish(nil)
	return status == 0, err
}

func stageFile(name string, h *tar.Header, content io.Reader, buffer []byte) error {
	if h.Typeflag != tar.TypeReg {
		return errKind
	}
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL|noPolling, fs.FileMode(h.Mode).Perm()|0o400)
	if err != nil {
		return err
	}
	if err := errors.Join(fill(file, content, buffer), os.Chtimes(name, time.Time{}, h.ModTime)); err != nil {
		_ = os.Remove(name) // a part must not get a place with its directory
		return err
	}
	return nil
}

// explainGaps tells files that have changed or gone during the copy from those that could not be read.
func (s *selection) explainGaps() error {
	var paths []string
	for _, r := range s.results {
		if r.isFile() {
			paths = append(paths, r.path)
		}
	}
	now, err := s.shell.stat(paths)
	for _, path := range paths {
		r := s.byPath[path]
		e, exists := now[path]
		switch {
		case exists && !r.received:
			s.report.skip(r.name, errors.New("the account cannot read it on the node"))
		case err == nil && e.changed != r.changed:
			s.Changing = append(s.Changing, r.name)
		}
	}
	return err
}

// survey looks for new files in all the homes.
func (s *selection) survey() error {
	homes := path.Dir(s.shell.home)
	// These have vcn's own files, copies of what was sent, and caches.
	skipped := []string{path.Join(homes, guestapi.RunsDir), path.Join(homes, ".vcn"), path.Join(homes, "lost+found"), path.Join(s.root, manifestFile)}
	for _, dir := range []string{guestapi.UploadsDir, guestapi.KeptDir, ".cache", ".ssh"} {
		skipped = append(skipped, path.Join(s.shell.home, dir))
	}
	all, complete, err := s.shell.find([]string{homes}, "-name __pycache__ -prune -o")
	for _, e := range all {
		r := s.byPath[e.path]
		hasArrived := r != nil && r.placed != "" && r.changed == e.changed
		if hasArrived || !s.mayBeLeft(e) || isWithin(skipped, e.path) {
			continue
		}
		name, inHome := below(s.shell.home, e.path)
		if !inHome {
			name = e.path
		}
		s.Left = append(s.Left, name)
	}
	slices.Sort(s.Left)
	s.Surveyed = complete && err == nil
	return err
}

// mayBeLeft reports whether an entry of the homes may hold what a run has made.
func (s *selection) mayBeLeft(e nodeEntry) bool {
	if !e.Mode.IsRegular() && !e.isLink() {
		return e.Mode.Type() == unreadableDir
	}
	// A new home has only hidden files. So any other one outside the run's directory has been moved there.
	name, inHome := below(s.shell.home, e.path)
	wasMovedOut := inHome && !strings.HasPrefix(name, ".") && !isWithin([]string{s.root}, e.path)
	return s.changedAt(e) > s.uploaded || wasMovedOut
}

// isWithin reports whether a path is one of some directories, or lies below one.
func isWithin(dirs []string, path string) bool {
	return slices.ContainsFunc(dirs, func(dir string) bool {
		_, isBelow := below(dir, path)
		return isBelow || path == dir
	})
}
