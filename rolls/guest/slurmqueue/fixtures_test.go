package slurmqueue

import (
	"os"
	"strings"
	"testing"
	"time"
)

// The files in testdata are the output of Slurm 24.11, with a broken bar for the separator. The cluster has:
//
//	small-[0-3]  2 CPUs, 896 MiB, the feature old; small-0 also has ssd
//	big-[0-1]    2 sockets of 2 cores with 2 threads, 7 GiB, a larger disk, the features new and ssd
//	gpu-[0-1]    4 CPUs, 3.5 GiB, two a100, the feature new
//
// In the directory "empty" no worker exists. Its squeue.txt has a paragraph for each job, which begins with the options
// that it was given beside -t5. In the directory "limits" the small workers exist, and accounting enforces limits.
var (
	emptyTime  = time.Unix(1799527274, 0)
	limitsTime = time.Unix(1799527375, 0)
)

func fixture(t testing.TB, name string) string {
	t.Helper()
	text, err := os.ReadFile("testdata/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return strings.ReplaceAll(string(text), "¦", separator)
}

// submitted returns the lines of squeue for jobs with some options of sbatch.
func submitted(t testing.TB, options ...string) (lines string) {
	t.Helper()
	for _, one := range options {
		_, rest, found := strings.Cut(fixture(t, "empty/squeue.txt")+"\n", "sbatch "+one+"\n")
		if !found {
			t.Fatalf("no job has the options %q", one)
		}
		job, _, _ := strings.Cut(rest, "\n\n")
		lines += job + "\n"
	}
	return lines
}

// with returns a line of squeue with other text in some columns.
func with(line string, changes map[int]string) string {
	columns := strings.Split(strings.TrimSuffix(line, "\n"), separator)
	for i, text := range changes {
		columns[i] = text
	}
	return strings.Join(columns, separator) + "\n"
}

func newSnapshot(t testing.TB, now time.Time, squeue, scontrol string) *Snapshot {
	t.Helper()
	s := &Snapshot{now: now, cluster: parseCluster(scontrol), slotEnd: now.Add(30 * 24 * time.Hour), extraFor: 2880, openMinutes: 65,
		memoryOfSize: map[int]int{1024: 896, 4096: 3584, 8192: 7168}}
	var err error
	if s.waiting, s.running, err = parseJobs(squeue); err != nil {
		t.Fatal(err)
	}
	return s
}

func emptyCluster(t testing.TB, squeue string) *Snapshot {
	return newSnapshot(t, emptyTime, squeue, fixture(t, "empty/scontrol.txt"))
}

func limitedCluster(t testing.TB) *Snapshot {
	s := newSnapshot(t, limitsTime, fixture(t, "limits/squeue.txt"), fixture(t, "limits/scontrol.txt"))
	s.limits = parseLimits(fixture(t, "limits/assoc_mgr.txt"))
	s.limits.addFlags(fixture(t, "limits/sacctmgr.txt"))
	return s
}

func wantQueue(t *testing.T, s *Snapshot, want ...string) {
	t.Helper()
	if got := strings.TrimSpace(s.Queue().String()); got != strings.Join(want, "\n") {
		t.Errorf("got\n%s\nwant\n%s", got, strings.Join(want, "\n"))
	}
}

func explanationOfFirst(s *Snapshot) Explanation {
	id := PlainID(s.waiting[0].id)
	return s.Explain([]string{id})[id]
}
