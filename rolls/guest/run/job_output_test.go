package run

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"
)

// jobs are a directory of links to output files, and a follower with its clock.
type jobs struct {
	*jobFollower
	t     *testing.T
	files string
	now   time.Time
}

func newJobs(t *testing.T) *jobs {
	began := time.Now().Add(-time.Minute)
	return &jobs{newJobFollower(t.TempDir(), false, began), t, t.TempDir(), began}
}

// write adds to a file, which it links as the output of a job.
func (j *jobs) write(job, file, text string) {
	_ = os.Symlink(j.files+"/"+file, j.dir+"/"+job+".out") // it is there after the first call
	f, err := os.OpenFile(j.files+"/"+file, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err == nil {
		_, err = f.WriteString(text)
	}
	if err := errors.Join(err, f.Close()); err != nil {
		j.t.Fatal(err)
	}
}

// after returns what a client gets some time later.
func (j *jobs) after(d time.Duration, last bool) string {
	j.now = j.now.Add(d)
	var shown strings.Builder
	for _, output := range j.poll(j.now, last) {
		fmt.Fprintf(&shown, "[%s %s%s]", output.ID, output.Lines, output.Note)
	}
	return shown.String()
}

func (j *jobs) want(d time.Duration, last bool, want string) {
	j.t.Helper()
	if got := j.after(d, last); got != want {
		j.t.Errorf("the client gets %q, want %q", got, want)
	}
}

func TestOutputOfJobsComesInWholeLines(t *testing.T) {
	j := newJobs(t)
	j.write("2", "shared", "one\ntw")
	j.write("3", "shared", "")
	j.want(time.Second, false, "[2 one\n]")
	j.write("2", "shared", "o\nwaiting")
	j.want(time.Second, false, "[2 two\n]")
	j.want(partialLineWait, false, "[2 waiting]")
	j.write("4", "own", "end")
	j.want(0, true, "[4 end]")
}

func TestArrayOfAThousandShowsItsFirstTasks(t *testing.T) {
	j := newJobs(t)
	for task := range 1000 {
		j.write(fmt.Sprint("7_", task), fmt.Sprint(task), "frame\n")
	}
	j.write("8", "merge", "film\n")
	j.want(time.Second, false, "[7 only the first tasks of this array are shown][8 film\n][7_0 frame\n][7_1 frame\n][7_2 frame\n]")
}

func TestOutputThatComesTooFastIsCutToItsEnd(t *testing.T) {
	j := newJobs(t)
	j.write("2", "log", strings.Repeat("step\n", burstBytes)+"done\n")
	got := j.after(time.Second, false)
	if !strings.Contains(got, "left out here][2 step\n") || !strings.HasSuffix(got, "done\n]") || len(got) > 2*tailBytes {
		t.Errorf("the client gets %d bytes: %.200q", len(got), got)
	}
}

func TestLateClientSeesOnlyRecentOutput(t *testing.T) {
	j := newJobs(t)
	j.write("2", "old", "yesterday\n")
	j.write("3", "recent", "now\n")
	if err := os.Chtimes(j.files+"/old", time.Time{}, time.Now().Add(-24*time.Hour)); err != nil {
		t.Fatal(err)
	}
	j.now = time.Now().Add(time.Second)
	j.jobFollower = newJobFollower(j.dir, false, j.now)
	j.want(time.Second, false, "[3 now\n]")
	j.jobFollower = newJobFollower(j.dir, true, j.now)
	j.want(time.Second, true, "")
}
