package treecopy

import (
	"cmp"
	"errors"
	"math"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"vcn/rolls/guestapi"
)

// sparedLogBytesMax bounds each output file of a job that comes along although nobody has asked for it.
const sparedLogBytesMax = 1 << 20

// result is an entry of the node that is fetched.
type result struct {
	nodeEntry
	name   string // below Fetch.Dir
	linkTo string // the name that it is a link to here, or ""

	// secondhand says that it may not be what the run has left: a later run has changed it, or its target has gone.
	secondhand bool

	received, staged bool
	placed           string // the name that it has got
}

func (r *result) isFile() bool { return r.Mode.IsRegular() && r.linkTo == "" }

// candidate is an entry that may become a result.
type candidate struct {
	nodeEntry
	name    string
	asked   string // the path by which Fetch.Paths reach it
	viaLink bool
}

// selection decides what a Fetch takes. It asks the node only for lists.
type selection struct {
	*Fetch
	shell  *nodeShell
	record uploadRecord
	report *Report

	root string // Source without links
	// The node's times of the upload, of the command's start, and of the beginning of the next run. The first may be 0.
	uploaded, started, next int64
	patterns                []wildcard
	found, touched          []bool          // for each pattern
	newBelow                map[string]bool // the names of directories in which something has changed since the upload

	moved map[string]bool // see findMoved

	results []*result
	byPath  map[string]*result  // the first result of each path on the node
	names   map[string]bool     // of all results
	jobLogs map[string][]string // paths on the node, by job
}

func (s *selection) choose() error {
	s.byPath, s.names, s.newBelow, s.jobLogs = map[string]*result{}, map[string]bool{}, map[string]bool{}, map[string][]string{}
	root, err := s.shell.resolve([]string{onNode(s.Source)})
	if err != nil {
		return err
	}
	s.root = root[0]
	if err := s.readMarks(); err != nil {
		return err
	}
	listed, _, err := s.shell.find(root, "")
	if err != nil {
		return err
	}
	candidates := s.candidatesBelow(s.root, listed, candidate{})
	if err := s.findMoved(candidates); err != nil {
		return err
	}
	for _, c := range candidates {
		for dir := path.Dir(c.name); s.changedAt(c.nodeEntry) > s.uploaded && !s.newBelow[dir]; dir = path.Dir(dir) {
			s.newBelow[dir] = true
		}
	}
	s.parsePaths(candidates)
	if err := s.takeWithLinks(candidates); err != nil {
		return err
	}
	if err := s.takeJobLogs(candidates); err != nil {
		return err
	}
	slices.SortFunc(s.results, func(a, b *result) int { return compareByLevels(a.name, b.name) })
	return nil
}

// readMarks finds the times of the run, and the output files that its jobs have named.
func (s *selection) readMarks() error {
	runs, uploads := path.Join(path.Dir(s.shell.home), guestapi.RunsDir), path.Join(s.shell.home, guestapi.UploadsDir)
	jobs := path.Join(runs, s.Of.ID+guestapi.RunJobsSuffix)
	entries, _, err := s.shell.find([]string{runs, uploads, jobs}, "-mindepth 1 -maxdepth 1")
	var marks []int64
	for _, e := range entries {
		dir, name := path.Dir(e.path), path.Base(e.path)
		switch {
		case dir == jobs && e.isLink() && path.IsAbs(e.Link):
			job := strings.TrimSuffix(name, path.Ext(name))
			s.jobLogs[job] = append(s.jobLogs[job], e.Link)
		case dir == uploads && name == s.Of.Upload:
			s.uploaded = e.Modified
		case dir == runs && name == s.Of.ID+guestapi.RunStartSuffix:
			s.started = e.Modified
		case dir == uploads && path.Ext(name) == "", dir == runs && path.Ext(name) == guestapi.RunStartSuffix:
			marks = append(marks, e.Modified)
		}
	}
	s.started, s.next = cmp.Or(s.started, s.uploaded), math.MaxInt64 // frontends of release 0.5 do not mark the start
	for _, mark := range marks {
		if s.started != 0 && mark > s.started {
			s.next = min(s.next, mark)
		}
	}
	return err
}

// findMoved notes the files that the upload has not left where they are. Those of a directory that is renamed keep their ctime.
func (s *selection) findMoved(candidates []candidate) error {
	s.moved = map[string]bool{}
	sent, foreign := s.record.Entries, s.record.Foreign
	if s.record.Taken.IsZero() {
		if !s.Of.OwnHomes {
			return nil // nothing tells what the homes had before
		}
		last, err := readLastUpload(s.shell, s.root)
		if err != nil || last.name != s.Of.Upload {
			return err
		}
		sent = last.entries
	}
	for _, c := range candidates {
		if c.Mode.IsDir() || c.changed > s.uploaded {
			continue
		}
		was, wasSent := sent[c.name]
		if _, wasThere := slices.BinarySearch(foreign, c.name); !wasThere && !(wasSent && c.isAsSent(was)) {
			s.moved[c.path] = true
		}
	}
	return nil
}

// changedAt returns when an entry was last changed, or moved with its directory.
func (s *selection) changedAt(e nodeEntry) int64 {
	if s.moved[e.path] {
		return s.started + 1
	}
	return e.changed
}

// candidatesBelow returns the entries below a directory of the node, named as if that were the entry top.
func (s *selection) candidatesBelow(dir string, listed []nodeEntry, top candidate) (candidates []candidate) {
	for _, e := range listed {
		name, isBelow := below(dir, e.path)
		if isBelow && filepath.IsLocal(name) && name == path.Clean(name) && !slices.ContainsFunc(levelsOf(name), isPrivate) {
			candidates = append(candidates, candidate{e, path.Join(top.name, name), path.Join(top.asked, name), top.viaLink})
		} else if isBelow && !filepath.IsLocal(name) {
			s.report.skip(name, errors.New("no file can have this name here"))
		}
	}
	return candidates
}

// parsePaths reads Paths. A path that exists is no pattern, whichever characters it has.
func (s *selection) parsePaths(candidates []candidate) {
	for _, text := range s.Paths {
		text = path.Clean(text)
		switch {
		case text == ".":
			s.patterns = append(s.patterns, wildcard{})
		case slices.ContainsFunc(candidates, func(c candidate) bool { return c.name == text }):
			s.patterns = append(s.patterns, literalPath(text))
		default:
			s.patterns = append(s.patterns, parseWildcard(text))
		}
	}
	s.found, s.touched = make([]bool, len(s.Paths)), make([]bool, len(s.Paths))
}

// isAsked reports whether Paths name an entry, or stand for all that is new and it is. It notes what each path has found.
func (s *selection) isAsked(c candidate) (asked bool) {
	if len(s.Paths) == 0 {
		return c.viaLink || s.uploaded != 0 && s.changedAt(c.nodeEntry) > s.uploaded
	}
	levels := levelsOf(c.asked)
	for i, pattern := range s.patterns {
		if pattern.covers(levels) {
			asked, s.found[i], s.touched[i] = true, true, s.touched[i] || s.changedAt(c.nodeEntry) > s.started
		}
	}
	return asked
}

// isSentUnchanged reports whether an entry is on the node as it came from here.
func (s *selection) isSentUnchanged(c candidate) bool {
	_, wasSent := s.record.Entries[c.name]
	return wasSent && !c.viaLink && s.changedAt(c.nodeEntry) <= s.uploaded
}

// take makes an entry a result. A file that is one already gets a link.
func (s *selection) take(c candidate, linkTo string) {
	if s.names[c.name] {
		return
	}
	r := &result{nodeEntry: c.nodeEntry, name: c.name, linkTo: linkTo, secondhand: c.changed > s.next || c.isLink() && linkTo == ""}
	if first := s.byPath[c.path]; first == nil {
		s.byPath[c.path] = r
	} else if first.isFile() {
		r.linkTo = first.name
	}
	s.results, s.names[c.name] = append(s.results, r), true
}

// takeAsked takes the files and directories that are asked for, and returns the links that must be looked at.
func (s *selection) takeAsked(candidates []candidate) (links []candidate) {
	for _, c := range candidates {
		asked := s.isAsked(c)
		leadsToAsked := func(w wildcard) bool { return w.leadsThrough(levelsOf(c.asked)) }
		switch {
		case c.isLink() && (asked || slices.ContainsFunc(s.patterns, leadsToAsked)):
			links = append(links, c)
		case !asked || s.isSentUnchanged(c):
		case c.Mode.Type() == unreadableDir:
			s.report.skip(c.name, errors.New("the account cannot read it on the node"))
		case c.Mode.IsRegular() || c.Mode.IsDir(): // a socket or a pipe has no content
			s.take(c, "")
		}
	}
	return links
}

// takeJobLogs adds the output files of jobs. Those of a run that has succeeded do not get their place unless they were
// asked for, but they are not lost with the homes either.
func (s *selection) takeJobLogs(candidates []candidate) error {
	for _, c := range candidates { // an older roll slurm does not name them
		job, isLog := strings.CutPrefix(strings.TrimSuffix(c.name, ".out"), "slurm-")
		if isLog && path.Ext(c.name) == ".out" && s.changedAt(c.nodeEntry) > s.started && s.jobLogs[job] == nil {
			s.jobLogs[job] = []string{c.path}
		}
	}
	var paths []string
	for _, some := range s.jobLogs {
		paths = append(paths, some...)
	}
	slices.Sort(paths)
	paths = slices.DeleteFunc(slices.Compact(paths), func(path string) bool { return s.byPath[path] != nil })
	logs, err := s.shell.stat(paths)
	for _, log := range paths {
		e, exists := logs[log]
		name, inside := below(s.root, log)
		if !inside {
			name = strings.TrimPrefix(log, "/")
		}
		if !exists || !e.Mode.IsRegular() || !filepath.IsLocal(name) || slices.ContainsFunc(levelsOf(name), isPrivate) {
			continue
		}
		if !s.Of.Failed || !inside {
			name = path.Join(s.Of.archive(), name)
		}
		if s.Of.Failed || e.Size <= sparedLogBytesMax {
			s.take(candidate{nodeEntry: e, name: path.Clean(name)}, "")
		}
	}
	return err
}

// archive returns the directory for those results of a run that are not in their place.
func (r RunInfo) archive() string { return path.Join(stateDir, resultsDir, r.label()) }

// inputsDir returns the directory for the inputs that the results of a run have replaced.
func (r RunInfo) inputsDir() string { return r.archive() + ".inputs" }

// label returns its name with the end of its id, which is the random part.
func (r RunInfo) label() string { return r.Name + "-" + r.ID[max(len(r.ID)-8, 0):] }

// describe fills in the Results that follow from the lists.
func (s *selection) describe() {
	for i, text := range s.Paths {
		if !s.found[i] && s.patterns[i].levels != nil {
			s.Missing = append(s.Missing, text)
		} else if !s.touched[i] {
			s.Untouched = append(s.Untouched, text)
		}
	}
	for _, r := range s.results {
		if r.placed != "" && r.isLink() && r.linkTo == "" {
			s.DeadLinks = append(s.DeadLinks, r.placed+" -> "+r.Link)
		}
		switch {
		case r.placed == "" || r.Mode.IsDir():
		case s.changedAt(r.nodeEntry) <= s.started:
			s.Earlier = append(s.Earlier, r.placed)
		case s.changedAt(r.nodeEntry) > s.next:
			s.Later = append(s.Later, r.placed)
		}
	}
	s.JobLogs = map[string][]string{}
	for job, paths := range s.jobLogs {
		for _, path := range paths {
			if r := s.byPath[path]; r != nil && r.placed != "" {
				s.JobLogs[job] = append(s.JobLogs[job], r.placed)
			}
		}
	}
}
