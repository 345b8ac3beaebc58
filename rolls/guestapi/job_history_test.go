package guestapi

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
)

var noon = time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC)

func endedJob(account string, nth int, state JobState) Job {
	end := noon.Add(time.Duration(nth) * time.Second)
	return Job{ID: fmt.Sprint(nth), Name: "exercise-3.sh", Account: account, State: state, Exit: &JobExit{}, CPUs: 2, MemoryMiB: 3584, LimitMinutes: 30,
		Nodes: "compute-12", Submitted: noon, Started: noon, Ended: end}
}

func TestAHistoryKeepsAllThatIsKnownOfAJob(t *testing.T) {
	want := []Job{
		{ID: "9_[2-5]", Name: "vcn-app-lab", App: "lab", Account: "ada", State: JobWaiting, Reason: "it waits", LacksWorkers: true, CPUs: 1, Submitted: noon},
		{ID: "8", Name: "a|b Übung", Account: "bob", State: JobFailed, Cause: CauseMemory, Exit: &JobExit{Signal: 9}, MemoryMiB: 5, LimitMinutes: 6, Nodes: "c[0-1]",
			Submitted: noon, Started: noon.Add(time.Minute), Ended: noon.Add(time.Hour)},
	}
	if got := ParseJobHistory(FormatJobHistory(want)); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v", got)
	}
}

func TestEachStudentKeepsHerLastJobsBesideALargeArray(t *testing.T) {
	jobs := []Job{endedJob("teacher", 0, JobFailed)}
	for i := range 200 * 12 {
		jobs = append(jobs, endedJob(fmt.Sprint("student", i%200), 1+i, []JobState{JobFailed, JobSucceeded}[min(i/200, 1)]))
	}
	for i := range 20_000 {
		jobs = append(jobs, endedJob("teacher", 10_000+i, JobSucceeded))
	}
	text := FormatJobHistory(jobs)
	kept := map[string]bool{}
	for _, j := range ParseJobHistory(text) {
		kept[j.ID] = true
	}
	if len(kept) != JobHistoryMax || strings.Count(text, "\n") != JobHistoryMax {
		t.Errorf("%d jobs are kept", len(kept))
	}
	for i := range 201 {
		if failure, last := fmt.Sprint(i), fmt.Sprint(2400-i%200); !kept[failure] || !kept[last] {
			t.Errorf("job %s or %s is lost", failure, last)
		}
	}
	t.Logf("the history of a class has %d bytes", len(text))
}

func TestNoNameForgesAJobOrBreaksTheBounds(t *testing.T) {
	var jobs []Job
	for i := range 2 * JobHistoryMax {
		j := endedJob(fmt.Sprint("s", i), i, JobFailed)
		j.Name, j.Reason = "\x1b[2J\u202e\n"+endedJob("victim", 1, JobFailed).historyLine(), strings.Repeat("語|", 500)
		jobs = append(jobs, j)
	}
	text := FormatJobHistory(jobs)
	got := ParseJobHistory(text)
	if len(text) > JobHistoryBytesMax || len(got) == 0 || strings.ContainsAny(text, "\x1b\u202e") {
		t.Errorf("%d jobs in %d bytes: %.200q", len(got), len(text), text)
	}
	if slices.ContainsFunc(got, func(j Job) bool { return j.Account == "victim" }) {
		t.Error("a name has made a job of another account")
	}
}

func TestLinesThatAreNoJobsAreSkipped(t *testing.T) {
	got := ParseJobHistory("hello\nada|1|dancing||||1|1|1|1|1|1|||x\nada|2|failed|ghosts|||1|1|1|1|1|1|||x\n" +
		"ada|3|failed||||-1|99999999999|x|99999999999999|-5||||odd\nada|4|failed||||1|1|1|1|1|1|||cut of")
	if want := []Job{{Account: "ada", ID: "3", State: JobFailed, Name: "odd"}}; !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v", got)
	}
}
