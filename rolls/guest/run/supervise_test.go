package run

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"vcn/rolls/guest/node"
	"vcn/rolls/guestapi"
)

// frontend has the account alice, and a scheduler whose jobs are the lines of her file "queue".
type frontend struct {
	node.Node
	t     *testing.T
	order guestapi.RunOrder
}

func newFrontend(t *testing.T, script string, args ...string) *frontend {
	f := &frontend{node.At(t.TempDir()), t, guestapi.RunOrder{ID: "r", User: "alice", Command: append([]string{"sh", "-c", script, "sh"}, args...)}}
	f.write(node.AccountList, fmt.Sprintf("alice %d admin\n", os.Getuid()))
	f.write("/home/alice/queue", "")
	f.write(guestapi.JobsHooks+"test", "#!/bin/sh\nif [ $1 = cancel ]; then : >~/queue; else cat ~/queue; fi")
	f.write(guestapi.Dir+"slice-join", "#!/bin/sh")
	f.write("/bin/runuser", "#!/bin/sh\nshift 4; exec bash --noprofile \"$@\"")
	t.Setenv("PATH", f.Path("/bin")+":"+os.Getenv("PATH"))
	t.Setenv("HOME", f.Path("/home/alice"))
	return f
}

func (f *frontend) write(name, text string) {
	if err := f.Replace(name, node.File{Content: []byte(text), Mode: 0o755, UID: os.Getuid(), GID: os.Getgid()}); err != nil {
		f.t.Fatal(err)
	}
}

// boot supervises the order, until the result shuts the frontend down.
func (f *frontend) boot() (shutDown func()) {
	order, err := json.Marshal(f.order)
	if err := errors.Join(err, os.RemoveAll(f.Path(liveDir))); err != nil {
		f.t.Fatal(err)
	}
	f.write(orderFile, string(order))
	ctx, cancel := context.WithCancel(f.t.Context())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		if err := Supervise(ctx, f.Node, Timeouts{Upload: time.Millisecond, Stalled: time.Millisecond, Fetch: time.Hour}); err != nil {
			f.t.Error(err)
		}
	}()
	shutDown = func() { cancel(); <-ended }
	f.t.Cleanup(shutDown)
	return shutDown
}

// await waits until the state, the exit code, the message and the log are these.
func (f *frontend) await(want string) {
	f.t.Helper()
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(5 * time.Millisecond) {
		r, published := readRecord(f.Node, liveDir+"r")
		got := fmt.Sprintf("%s %d|%s|%s", r.State, r.ExitCode, r.Message, strings.TrimSpace(endOfLog(f.Node, "r")))
		if r.Attached {
			got += "|attached"
		}
		if published && got == want {
			return
		} else if time.Now().After(deadline) {
			f.t.Fatalf("the run is %q, want %q", got, want)
		}
	}
}

func TestOutcomeSaysWhatHasFailed(t *testing.T) {
	const advice = "; if the command retries its jobs, let its status decide with --ignore-failed-jobs|"
	for script, want := range map[string]string{
		`printf '[%s]' "$@"`:                                 `succeeded 0||[a b][it's "$x" *][]`,
		"echo no >&2; exit 7":                                "failed 7|the command exited with status 7|no",
		"echo failed 4 broke >queue":                         "failed 1|job 4 broke" + advice,
		"seq -f 'failed %g x' 5 >queue":                      "failed 1|5 jobs failed; job 1 x; job 2 x; job 3 x" + advice,
		"echo blocked 4 waits: No >queue":                    "failed 1|job 4 waits: No, so it could never start" + advice,
		"echo active 4 runs >queue":                          "running 0|job 4 runs|",
		"echo one; echo two >/dev/stderr; echo three":        "succeeded 0||one\ntwo\nthree",
		"while [ -e queue ]; do sleep 0.1; done & echo left": "succeeded 0||left",
		"printf 'failed 3 broke\\nactive 4 runs' >queue":     "running 0|job 4 runs; job 3 broke|",
		"rm queue": "running 0|test does not answer|",
	} {
		f := newFrontend(t, script, "a b", `it's "$x" *`, "")
		shutDown := f.boot()
		f.await(want)
		shutDown()
	}
}

// A scheduler may list a job that vcn has cancelled as one that root has cancelled.
func TestJobThatVcnCancelsKeepsItsReasonAfterARestart(t *testing.T) {
	const reason = "job 4 waits: No, so it could never start"
	f := newFrontend(t, "echo blocked 4 waits: No >queue")
	f.write(guestapi.JobsHooks+"test", "#!/bin/sh\nif [ $1 = cancel ]; then printf 'failed 4 was cancelled by root\\nactive 5 runs' >~/queue; else cat ~/queue; fi")
	shutDown := f.boot()
	f.await("running 0|job 5 runs; " + reason + "|")
	shutDown()
	f.write("/home/alice/queue", "failed 4 was cancelled by root")
	f.boot()
	f.await("failed 1|the frontend restarted after the command's end; " + reason +
		"; if the command retries its jobs, let its status decide with --ignore-failed-jobs|")
}

func TestCommandsStatusAloneCanDecide(t *testing.T) {
	for status, want := range map[string]string{
		"0": "succeeded 0|failed jobs were ignored; job 4 broke|",
		"3": "failed 3|the command exited with status 3; job 4 broke|",
	} {
		f := newFrontend(t, "echo failed 4 broke >queue; exit $1", status)
		f.order.IgnoreFailedJobs = true
		shutDown := f.boot()
		f.await(want)
		shutDown()
	}
}

func TestLackOfMemoryIsNamed(t *testing.T) {
	f := newFrontend(t, `printf 'memory\nYour program was ended.\n' >"$1"; kill -KILL $$`, "")
	f.write("/run/vcn-slices/alice", "")
	f.order.Command[4] = f.Path("/run/vcn-slices/alice")
	f.boot()
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(5 * time.Millisecond) {
		if r := currentRecord(f.Node, "r"); r.ExitCode == 137 && strings.Contains(r.Message, "--frontend-memory") {
			return
		} else if r.Finished() || time.Now().After(deadline) {
			t.Fatalf("the run is %+v", r)
		}
	}
}

func TestVariablesStayOnTheHomesOnlyForLaterDates(t *testing.T) {
	for _, repeats := range []bool{false, true} {
		f := newFrontend(t, `printf '[%s]' "$KEY" "$PYTHONUNBUFFERED" "$VCN_RUN_ID" "${PWD##*/}"`)
		f.order.Upload, f.order.Dir, f.order.Variables, f.order.Repeats = "u", "~", true, repeats
		file := "/home/alice/" + guestapi.RunVariablesFile("u")
		f.write(file, "KEY=a 'b'\n$c\x00")
		f.write(uploadMark("alice", "u"), "")
		shutDown := f.boot()
		f.await("succeeded 0||[a 'b'\n$c][1][r][alice]")
		shutDown()
		if f.Exists(file) != repeats {
			t.Errorf("with later dates: %t; the file exists: %t", repeats, f.Exists(file))
		}
	}
}

func TestHomesKeepTheLogsOfTheLastRuns(t *testing.T) {
	f := newFrontend(t, "true")
	for age := range runsKept + 5 {
		id := fmt.Sprint("old-", age)
		f.write(logFile(id), "")
		f.write(recordFile(id), "{}")
		if err := os.Chtimes(f.Path(recordFile(id)), time.Time{}, time.Now().AddDate(0, 0, -1-age)); err != nil {
			t.Fatal(err)
		}
	}
	f.boot()
	f.await("succeeded 0||")
	if !f.Exists(logFile("old-28")) || f.Exists(logFile("old-29")) {
		t.Errorf("the homes have %q", f.Names(recordsDir))
	}
}

func TestRestartNeverRepeatsTheCommand(t *testing.T) {
	const interrupted = "interrupted 1|the frontend restarted while the command ran, and it was not started again|"
	f := newFrontend(t, "echo once; exec sleep 600")
	for _, want := range []string{"running 0||once", interrupted + "once", interrupted + "once"} {
		shutDown := f.boot()
		f.await(want)
		shutDown()
	}
	f = newFrontend(t, "echo twice") // with blank homes
	f.order.Started = true
	f.boot()
	f.await(interrupted)
}

func TestJobsOutlastARestart(t *testing.T) {
	f := newFrontend(t, "echo twice")
	if err := (record{RunStatus: guestapi.RunStatus{Started: true}, CommandEnded: true}).persist(f.Node, "r"); err != nil {
		t.Fatal(err)
	}
	f.write("/home/alice/queue", "active 4 runs")
	f.boot()
	f.await("running 0|job 4 runs|")
	f.write("/home/alice/queue", "")
	f.await("succeeded 0|the frontend restarted after the command's end|")
}

func TestUploadThatBrokeOffNeverRuns(t *testing.T) {
	f := newFrontend(t, "echo ran")
	f.order.Upload, f.order.Dir = "u", "d"
	f.boot()
	f.await("failed 1|the command was not started: the upload of d is not complete|")
}

func TestAttachedClientKeepsTheClusterForItsFiles(t *testing.T) {
	f := newFrontend(t, "echo ran")
	f.order.Upload = "u"
	client, err := lockHome(f.Node, "alice", unix.LOCK_SH)
	if err != nil {
		t.Fatal(err)
	}
	f.boot()
	f.await("waiting 0|its files have not all arrived|")
	f.write(uploadMark("alice", "u"), "")
	f.await("succeeded 0||ran|attached")
	client.Close()
	f.await("succeeded 0||ran")
}

func TestQueueIsStalledOnlyIfNothingCanStartAJob(t *testing.T) {
	for _, c := range []struct {
		beside                     jobState
		mayGrow, commandRuns, want bool
	}{
		{"active", false, false, false}, {jobBlocked, true, true, true},
		{jobHeld, false, true, false}, {jobHeld, true, false, true},
		{jobLacksWorkers, true, false, false}, {jobLacksWorkers, false, true, true},
	} {
		if isStalled([]job{{state: jobBlocked}, {state: c.beside}}, c.mayGrow, c.commandRuns) != c.want {
			t.Errorf("%+v does not hold", c)
		}
	}
}
