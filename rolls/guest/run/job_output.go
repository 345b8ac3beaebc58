package run

import (
	"bytes"
	"cmp"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"vcn/rolls/guestapi"
)

// These bounds keep the output of many jobs readable, and its cost on the frontend small. The files have all of it.
const (
	jobsPollEvery = time.Second
	// tasksShown is the number of tasks that are followed of each array.
	tasksShown = 3
	// All jobs together show so many bytes at once, and so many each second in the long run.
	burstBytes, bytesPerSecond = 256 << 10, 16 << 10
	// tailBytes is shown of output that is too much, or that was written before the client came.
	tailBytes = 1 << 10
	// recentOutput is how old such earlier output may be.
	recentOutput = 10 * time.Minute
	// A line without an end is shown after partialLineWait.
	partialLineWait = 3 * time.Second
)

// jobFollower reads what jobs add to the files that they have linked in a directory.
type jobFollower struct {
	dir      string
	began    time.Time
	ended    bool // the run has finished, and all is shown
	polled   time.Time
	budget   int64
	links    map[string]bool // by name: those that have been seen
	targets  map[string]bool // several jobs may share a file
	tasks    map[string]int  // of each array: those that have been seen
	followed []*jobFile
}

// jobFile is one output file of a job.
type jobFile struct {
	job, path     string
	offset, size  int64
	grew, checked time.Time
	skipped       bool // some of it was left out
}

// newJobFollower follows a directory that need not exist yet. It shows nothing of a run that has finished before.
func newJobFollower(dir string, finished bool, now time.Time) *jobFollower {
	return &jobFollower{dir: dir, began: now, ended: finished, budget: burstBytes,
		links: map[string]bool{}, targets: map[string]bool{}, tasks: map[string]int{}}
}

// poll returns the new output. last says that the jobs have ended.
func (f *jobFollower) poll(now time.Time, last bool) []guestapi.JobOutput {
	if f.ended || !last && now.Sub(f.polled) < jobsPollEvery {
		return nil
	}
	earned := min(now.Sub(f.polled), time.Hour).Milliseconds() * bytesPerSecond / 1000
	f.budget, f.polled, f.ended = min(f.budget+earned, burstBytes), now, last
	outputs := f.findFiles(now)
	for _, file := range f.followed {
		// A file that has long been quiet is checked seldom: most are of jobs that have ended.
		if last || now.Sub(file.checked) >= now.Sub(file.grew)/10 {
			outputs = append(outputs, f.read(file, now, last)...)
		}
	}
	return outputs
}

// findFiles begins to follow the files of jobs that have started, and returns notes about those that it leaves out.
func (f *jobFollower) findFiles(now time.Time) (notes []guestapi.JobOutput) {
	entries, _ := os.ReadDir(f.dir) // there is none before the command starts
	entries = slices.DeleteFunc(entries, func(e os.DirEntry) bool { return f.links[e.Name()] })
	slices.SortStableFunc(entries, func(a, b os.DirEntry) int { return cmp.Compare(len(a.Name()), len(b.Name())) }) // by number
	for _, e := range entries {
		f.links[e.Name()] = true
		job := strings.TrimSuffix(e.Name(), filepath.Ext(e.Name()))
		array, _, isTask := strings.Cut(job, "_")
		isFollowed := slices.ContainsFunc(f.followed, func(file *jobFile) bool { return file.job == job })
		if isTask && !isFollowed {
			if f.tasks[array]++; f.tasks[array] == tasksShown+1 {
				notes = append(notes, guestapi.JobOutput{ID: array, Note: "only the first tasks of this array are shown"})
			}
			if f.tasks[array] > tasksShown {
				continue
			}
		}
		f.follow(job, e, now)
	}
	return notes
}

func (f *jobFollower) follow(job string, link os.DirEntry, now time.Time) {
	target, err := os.Readlink(filepath.Join(f.dir, link.Name()))
	if err != nil || f.targets[target] {
		return
	}
	f.targets[target] = true
	file := &jobFile{job: job, path: target, grew: now}
	linked, linkErr := link.Info()
	written, err := os.Stat(target)
	if linkErr == nil && err == nil && linked.ModTime().Before(f.began) {
		file.offset = written.Size()
		if f.began.Sub(written.ModTime()) < recentOutput {
			file.offset = startOfTail(target, 0, written.Size())
		}
	}
	f.followed = append(f.followed, file)
}

// read returns what a file has beyond its offset, in whole lines if they come in time.
func (f *jobFollower) read(file *jobFile, now time.Time, last bool) (outputs []guestapi.JobOutput) {
	file.checked = now
	info, err := os.Stat(file.path)
	if err != nil || !info.Mode().IsRegular() {
		return nil
	}
	if info.Size() != file.size {
		file.size, file.grew = info.Size(), now
	}
	if file.size < file.offset { // the job has begun it anew
		file.offset = 0
	}
	if file.size-file.offset > f.budget {
		if f.budget < tailBytes {
			return nil // a later poll shows its end
		}
		file.offset = startOfTail(file.path, file.offset, file.size)
		if !file.skipped {
			outputs = append(outputs, guestapi.JobOutput{ID: file.job, Note: "its output comes too fast, so parts are left out here"})
		}
		file.skipped = true
	}
	text := readPart(file.path, file.offset, file.size)
	if !last && now.Sub(file.grew) < partialLineWait {
		text = text[:bytes.LastIndexAny(text, "\r\n")+1]
	}
	file.offset, f.budget = file.offset+int64(len(text)), f.budget-int64(len(text))
	// A client takes events of at most 64 KiB.
	for part := range slices.Chunk(text, 32<<10) {
		outputs = append(outputs, guestapi.JobOutput{ID: file.job, Lines: part})
	}
	return outputs
}

// startOfTail returns the offset of the first line within the last tailBytes of a part of a file.
func startOfTail(name string, from, to int64) int64 {
	if to-from <= tailBytes {
		return from
	}
	tail := readPart(name, to-tailBytes, to-1)
	return to - tailBytes + int64(bytes.IndexAny(tail, "\r\n")+1)
}

// readPart returns less than was asked for if the file cannot be read. A later poll tries again.
func readPart(name string, from, to int64) []byte {
	if from >= to {
		return nil
	}
	file, err := os.Open(name)
	if err != nil {
		return nil
	}
	defer file.Close()
	text, _ := io.ReadAll(io.NewSectionReader(file, from, to-from))
	return text
}
