//go:build rooted && scenarios

package e2e

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"vcn/api"
)

// withSQLite are the flags of a reservation that can run a sqliteJob.
var withSQLite = []string{"--rolls", "slurm", "--packages", "sqlite3"}

// submitCommits submits a job that commits numbered rows to a database in the home, and fails at the first error. After
// each commit it notes the number and the worker's uptime on the worker's own disk.
const submitCommits = `cat >commits <<'END'
#!/bin/bash -e
sudo chown "$(id -u)" /var/local # /var/tmp goes with the job
sqlite3 commits.db 'CREATE TABLE commits (n INTEGER PRIMARY KEY, filler BLOB)'
for n in $(seq "$1"); do
	sqlite3 commits.db "INSERT INTO commits VALUES ($n, randomblob(3000))"
	read -r uptime _ </proc/uptime
	echo "$n $uptime" >>/var/local/acknowledged
	sleep 0.3
done
END
sbatch --parsable --no-requeue -o commits.out commits %d
`

// sqliteJob is a Slurm job that commits to SQLite in /home, in a cluster with one worker.
type sqliteJob struct {
	login
	cluster, worker, id string
}

// startSQLiteJob starts a job that ends by itself after a number of commits, and waits for the first ten.
func (l login) startSQLiteJob(t *testing.T, cluster string, commits int) sqliteJob {
	t.Helper()
	j := sqliteJob{login: l.anew(), cluster: cluster, worker: must[api.Reservation](t, "show", cluster).Nodes[1].Name}
	j.id = strings.TrimSpace(j.run(t, askMax, cluster, api.FrontendName, fmt.Sprintf(submitCommits, commits)))
	until(t, convergeMax, "the job to commit", func(context.Context) (bool, string) {
		count, _ := j.acknowledged(t)
		return count >= 10, strconv.Itoa(count)
	})
	return j
}

// acknowledged returns how many commits the job has seen succeed, and the longest time between two of them.
func (j sqliteJob) acknowledged(t *testing.T) (count int, pause time.Duration) {
	t.Helper()
	var last float64
	for line := range strings.Lines(j.run(t, askMax, j.cluster, j.worker, "cat /var/local/acknowledged 2>/dev/null || true\n")) {
		var uptime float64
		if _, err := fmt.Sscan(line, &count, &uptime); err != nil {
			t.Fatalf("the job has noted %q: %v", line, err)
		}
		if count > 1 {
			pause = max(pause, time.Duration((uptime-last)*float64(time.Second)))
		}
		last = uptime
	}
	return count, pause.Round(time.Second)
}

// awaitEnd waits until the job has ended, and fails unless it has succeeded. The frontend may be away meanwhile.
func (j sqliteJob) awaitEnd(t *testing.T) {
	t.Helper()
	var shown string
	until(t, provisionMax, "the job to end", func(ctx context.Context) (bool, string) {
		ctx, cancel := context.WithTimeout(ctx, askMax)
		defer cancel()
		script := "while squeue -h -j " + j.id + " | grep -q .; do sleep 5; done; scontrol -o show job " + j.id + " && cat commits.out\n"
		out, err := j.shell(ctx, j.cluster, api.FrontendName, script).CombinedOutput()
		shown = string(out)
		return err == nil && !strings.Contains(shown, "JobState=RUNNING"), fmt.Sprint(shown, err)
	})
	if !strings.Contains(shown, "JobState=COMPLETED") {
		t.Fatalf("the job has ended so: %s", shown)
	}
}

// wantCommits fails unless the database is sound, and has the rows from the first on, without a gap, and at least so many.
func (j sqliteJob) wantCommits(t *testing.T, least int) {
	t.Helper()
	out := j.run(t, askMax, j.cluster, api.FrontendName, "sqlite3 commits.db 'PRAGMA integrity_check' 'SELECT count(*) FROM commits' 'SELECT max(n) FROM commits'\n")
	var check string
	var rows, last int
	if _, err := fmt.Sscan(out, &check, &rows, &last); err != nil || check != "ok" || rows != last || rows < least {
		t.Errorf("integrity_check, the number of rows and the last row are %q; want ok, and %d rows without a gap", out, least)
	}
}
