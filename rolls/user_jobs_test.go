package rolls

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"vcn/rolls/guestapi"
)

// jobsShell returns a frontend with stand-ins for Slurm's commands. TestDailyWorkInABrowser has the real ones.
func jobsShell(t *testing.T, queue string) *shell {
	s := newShell(t)
	s.env = append(s.env, "USER=ada")
	s.write("queue", queue)
	s.stub("squeue", `cat "$VCN_ROOT/queue"`)
	s.write("etc/slurm/slurm.conf", "NodeName=c[0-1] CPUs=4 RealMemory=896 Gres=gpu:a100:2 State=UNKNOWN\n")
	return s
}

func (s *shell) askAboutJobs(r guestapi.JobsRequest) (a guestapi.JobsAnswer) {
	s.t.Helper()
	request, _ := json.Marshal(r)
	cmd := s.command(s.ability(guestapi.UserJobs), "ask")
	cmd.Stdin = bytes.NewReader(request)
	if out, err := cmd.CombinedOutput(); err != nil || json.Unmarshal(out, &a) != nil {
		s.t.Fatalf("%v: %s", err, out)
	}
	return a
}

func TestJobsAreListedOnceWithTheirReasons(t *testing.T) {
	s := jobsShell(t, `4|ada|FAILED|NonZeroExitCode|768|c0|1|10|20|40|mem=1G|5:00||a|b
5_[2-9%2]|ada|PENDING|Nodes required for job are DOWN|0:0||1|10|N/A|N/A|mem=1G|5:00||sweep
6|ada|RUNNING|None|0:0|c0|1|10|20|90|mem=1G|5:00||long
`)
	s.stub("sacct", `echo '1|ada|COMPLETED|None|0:0|c0|1|1|2|3|mem=1G|5:00||vcn-ready
2|ada|FAILED|BadConstraints|0:1|None assigned|9|10|None|10|mem=1G|5:00||wide
3|ada|CANCELLED by 2001|None|0:0|None assigned|1|10|None|30|mem=1G|5:00||old
4|ada|FAILED|None|3:0|c0|1|10|20|40|mem=1G|5:00||a|b'`)
	var got []string
	for _, j := range s.askAboutJobs(guestapi.JobsRequest{}).Jobs {
		got = append(got, fmt.Sprintf("%s %s %s (%s)", j.ID, j.Name, j.State, j.Reason))
	}
	want := []string{"6 long running ()", "5_[2-9] sweep waiting (it waits for a worker)", "4 a|b failed (it exited with status 3)", "3 old cancelled ()",
		"2 wide failed (it asked for more than its partition has)"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	s.stub("sacct", "echo no database >&2; exit 1")
	s.write("queue", strings.Repeat("7|ada|PENDING|Priority|0:0||1|10|N/A|N/A|mem=1G|5:00||x\n", 150)+"8|ada|PENDING|Priority|0:0||1|11|N/A|N/A|mem=1G|5:00||vcn-app-lab\n")
	if a := s.askAboutJobs(guestapi.JobsRequest{}); a.More != 50 || a.Jobs[100].App != "lab" || !strings.Contains(a.Note, "no database") {
		t.Errorf("a long queue without its database gives %+v", a)
	}
}

func TestAWaitingJobIsListedWithItsNeed(t *testing.T) {
	s := jobsShell(t, "7|ada|PENDING|ReqNodeNotAvail, Reserved for maintenance|0:0||4|10|N/A|N/A|mem=800M|5:00||x\n")
	s.stubSlurmCluster("NodeName=c0 CPUEfctv=4 RealMemory=896 State=FUTURE Partitions=all")
	s.stub("squeue", `case $* in *ExcNodes*) echo '`+requestLine(t, "7", "800M")+`' ;; *) cat "$VCN_ROOT/queue" ;; esac`)
	s.stub("sacct", "")
	a := s.askAboutJobs(guestapi.JobsRequest{})
	if j := a.Jobs[0]; j.Need != "1 4 800 0 300" || !j.LacksWorkers || j.Reason != "it waits for a worker" || a.Note != "" {
		t.Errorf("the answer is %+v", a)
	}
}

func TestAnApplicationGetsOneJobThatAWorkerCanTake(t *testing.T) {
	s := jobsShell(t, "")
	s.stub("sbatch", `{ shift 6; echo "$@"; cat; } >>"$VCN_ROOT/submitted"
echo '9|ada|PENDING|None|0:0||1|10|N/A|N/A|mem=1G|5:00||vcn-app-lab' >"$VCN_ROOT/queue"; echo 9`)
	start := &guestapi.AppStart{App: "lab", Command: "serve 'it'", JobSize: guestapi.JobSize{CPUs: 2, MemoryMiB: 512, GPUs: 3}}
	if a := s.askAboutJobs(guestapi.JobsRequest{Start: start}); !strings.Contains(a.Refusal, "can give (cores: 4, memory: 896 MiB, GPUs: 2)") {
		t.Errorf("three GPUs give %+v", a)
	}
	start.GPUs = 1
	for range 2 {
		if a := s.askAboutJobs(guestapi.JobsRequest{Start: start}); len(a.Jobs) != 1 || a.Jobs[0].ID != "9" {
			t.Errorf("the answer is %+v", a)
		}
	}
	s.want("submitted", "--cpus-per-task=2 --mem=512M --gres=gpu:1\n#!/bin/sh\nexec /usr/lib/vcn/user-jobs serve lab 'serve '\\''it'\\'''\n")
}

func TestTheOutputOfAForgottenJobIsFoundByAccounting(t *testing.T) {
	s := jobsShell(t, "")
	s.stub("scontrol", "echo Invalid job id specified >&2; exit 1")
	s.stub("sacct", `[ "$4" != --jobs=3 ] || echo '/home/ada|'`)
	s.write("home/ada/slurm-3.out", strings.Repeat(".", 64<<10)+"end")
	if a := s.askAboutJobs(guestapi.JobsRequest{Output: "3"}); a.SkippedBytes != 3 || !strings.HasSuffix(a.Text, "end") {
		t.Errorf("%d bytes are skipped; %s", a.SkippedBytes, a.Refusal)
	}
	if a := s.askAboutJobs(guestapi.JobsRequest{Output: "4"}); !a.NotFound {
		t.Errorf("an unknown job gives %+v", a)
	}
}

func TestAJobsErrorsAreReadFromTheirOwnFile(t *testing.T) {
	s := jobsShell(t, "")
	s.stub("scontrol", `printf 'JobId=3\n   StdErr=/home/ada/%s\n   StdOut=/home/ada/out\n' "$([ "$3" = 3 ] && echo err || echo out)"`)
	s.write("home/ada/out", "result")
	s.write("home/ada/err", "no such file")
	if a := s.askAboutJobs(guestapi.JobsRequest{Output: "3"}); a.Text != "result" || a.Errors == nil || a.Errors.Text != "no such file" {
		t.Errorf("a job with a file of errors gives %+v", a)
	}
	if a := s.askAboutJobs(guestapi.JobsRequest{Output: "4"}); a.Text != "result" || a.Errors != nil {
		t.Errorf("a job with one file gives %+v", a)
	}
}
