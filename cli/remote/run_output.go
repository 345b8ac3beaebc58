package remote

import (
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"vcn/cli/app"
	"vcn/internal/lazyregexp"
	"vcn/rolls/guestapi"
)

// So much is shown of the output of a job that has failed.
const logEndLines, logEndBytes = 10, 4 << 10

// colours matches the escape sequences with which programs colour their output and clear lines.
var colours = lazyregexp.New(`\x1b\[[0-9;?]*[A-Za-z]`)

// showEvent shows the output that an event has.
func (f *follower) showEvent(e guestapi.RunEvent) {
	switch job := e.Job; {
	case job == nil:
		f.showOutput(e.Output)
	case job.Note != "":
		f.app.Note("job %s: %s", app.OneLine(job.ID), app.OneLine(job.Note))
	default:
		writeLines(f.app.Stderr, "job "+app.OneLine(job.ID)+"| ", shownLines(string(job.Lines)))
	}
}

// showOutput keeps standard output for the answer if a program reads that.
func (f *follower) showOutput(output []byte) {
	to := f.app.Stdout
	if f.app.Flags.Output != app.OutputTable {
		to = f.app.Stderr
	}
	_, _ = to.Write(output) // the results matter more
	f.shown += int64(len(output))
}

// shownLines returns the lines of a job's output. Of a line that redraws itself, such as a progress bar, it keeps the last state.
func shownLines(text string) (lines []string) {
	for line := range strings.Lines(text) {
		line = strings.TrimRight(line, "\r\n")
		lines = append(lines, app.Printable(colours.ReplaceAllString(line[strings.LastIndexByte(line, '\r')+1:], "")))
	}
	return lines
}

func writeLines(to io.Writer, prefix string, lines []string) {
	var text strings.Builder
	for _, line := range lines {
		text.WriteString(prefix + line + "\n")
	}
	fmt.Fprint(to, text.String())
}

// showEndsOfLogs shows how the first jobs that have failed have ended. If none has, it shows the job that wrote last.
func (f *follower) showEndsOfLogs() {
	jobs := f.failedJobs
	if len(jobs) == 0 {
		jobs = []string{f.lastWriter()}
	}
	shown := map[string]bool{} // jobs may share a file
	for _, job := range jobs {
		for _, name := range f.fetched.JobLogs[job] {
			file := filepath.Join(f.Dir, name)
			if lines := endOfFile(file); len(lines) > 0 && !shown[file] {
				shown[file] = true
				f.app.Note("the output of job %s, %s, ends with:", app.OneLine(job), app.OneLine(file))
				writeLines(f.app.Stderr, "    ", lines)
			}
		}
	}
}

// lastWriter returns the job whose output is the newest, or "".
func (f *follower) lastWriter() (last string) {
	var latest time.Time
	for _, job := range slices.Sorted(maps.Keys(f.fetched.JobLogs)) {
		for _, name := range f.fetched.JobLogs[job] {
			if info, err := os.Stat(filepath.Join(f.Dir, name)); err == nil && info.Size() > 0 && !info.ModTime().Before(latest) {
				last, latest = job, info.ModTime()
			}
		}
	}
	return last
}

func endOfFile(name string) []string {
	file, err := os.Open(name)
	if err != nil {
		return nil
	}
	defer file.Close()
	_, _ = file.Seek(-logEndBytes, io.SeekEnd) // a shorter file is read from its start
	text, _ := io.ReadAll(io.LimitReader(file, logEndBytes))
	lines := shownLines(string(text))
	return lines[max(len(lines)-logEndLines, 0):]
}
