package rolls

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// slurmStubs answers as Slurm 22.05 does, from files: what "scontrol show nodes"
// says before and after the changes, and what squeue says.
func slurmStubs(t *testing.T, before, after, jobs string) *shell {
	t.Helper()
	s := newShell(t)
	for name, text := range map[string]string{"before": before, "after": after, "jobs": jobs} {
		if err := os.WriteFile(filepath.Join(s.bin, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	s.stub("scontrol", `case "$*" in
"-a -o show nodes") if [ -e $STUB/asked ]; then cat $STUB/after; else : >$STUB/asked; cat $STUB/before; fi ;;
update*) echo "$*" >>$STUB/updates ;;
*) echo "unexpected: $*" >&2; exit 9 ;;
esac`)
	s.stub("squeue", `cat $STUB/jobs`)
	return s
}

func (s *shell) updates() string {
	b, _ := os.ReadFile(filepath.Join(s.bin, "updates"))
	return string(b)
}

func (s *shell) slurm(args ...string) (string, int) {
	return s.run(nil, "builtin/slurm/scheduler", append([]string{"sync", "vcn: leaves the cluster"}, args...)...)
}

// node is a line of "scontrol -o show nodes".
func node(name, state, reason string) string {
	s := "NodeName=" + name + " Arch=x86_64 CoresPerSocket=1 CPUAlloc=0 CPUTot=2 NodeAddr=" + name +
		" RealMemory=896 State=" + state + " ThreadsPerCore=1 Partitions=all NextState=x"
	if reason != "" {
		s += " Reason=" + reason + " [root@2026-11-23T18:00:00]"
	}
	return s + "\n"
}

func TestSlurmHookDrainsListedAndGivesBackItsOwn(t *testing.T) {
	s := slurmStubs(t,
		node("frontend-x", "IDLE", "")+node("w-0", "IDLE", "")+node("w-1", "MIXED", "")+node("w-2", "IDLE+DRAIN", "vcn: leaves the cluster")+
			node("w-3", "IDLE+DRAIN", "vcn: was to leave")+node("w-4", "DOWN+DRAIN", "broken fan, not vcn: x")+node("w-5", "IDLE+DRAIN", "disk"),
		node("w-0", "IDLE+DRAIN", "vcn: leaves the cluster")+node("w-1", "MIXED+DRAIN", "vcn: leaves the cluster")+
			node("w-2", "IDLE+DRAIN", "vcn: leaves the cluster")+node("w-5", "IDLE+DRAIN", "disk"),
		"12|RUNNING|w-1\n13|PENDING|\n9|COMPLETED|w-[0-2]\n")
	out, code := s.slurm("w-0", "w-1", "w-2", "w-5")
	if want := "w-0 idle\nw-1 busy jobs 12\nw-2 idle\nw-5 idle\n"; out != want || code != 0 {
		t.Errorf("%q, %d, want %q", out, code, want)
	}
	if want := "update NodeName=w-0,w-1 State=DRAIN Reason=vcn: leaves the cluster\nupdate NodeName=w-3 State=UNDRAIN\n"; s.updates() != want {
		t.Errorf("updates %q, want %q", s.updates(), want)
	}
}

func TestSlurmHookTakesOverTheDrainOfAnAutoscaledWorkerThatIsOut(t *testing.T) {
	nodes := node("w-0", "IDLE+DRAIN", "Kill task failed") + node("w-1", "IDLE+DRAIN", "keep it") + node("w-2", "MIXED+DRAIN", "disk") +
		node("w-3", "IDLE+DRAIN", "disk")
	s := slurmStubs(t, nodes, nodes, "")
	s.write("etc/slurm/worker-ends", "1 w-0\n1 w-1\n1 w-2\n")
	s.slurm("w-0", "w-1", "w-2", "w-3")
	if want := "update NodeName=w-0 State=DRAIN Reason=vcn: leaves the cluster\n"; s.updates() != want {
		t.Errorf("updates %q, want %q", s.updates(), want)
	}
}

func TestSlurmHookGivesEverythingBackWhenNothingIsListed(t *testing.T) {
	s := slurmStubs(t, node("w-0", "IDLE+DRAIN", "vcn: a")+node("w-1", "ALLOCATED+DRAIN", "vcn: a")+node("w-2", "IDLE+DRAIN", "mine"), "", "")
	if out, code := s.slurm(); out != "" || code != 0 || s.updates() != "update NodeName=w-0,w-1 State=UNDRAIN\n" {
		t.Errorf("%q, %d, updates %q", out, code, s.updates())
	}
	s.stub("scontrol", "exit 1")
	if _, code := s.slurm(); code == 0 {
		t.Error("a controller that does not answer: success")
	}
}

// One worker, one state, one list of jobs each: idle only where it is certain.
func TestSlurmHookSaysIdleOnlyWhenItIsCertain_Slow(t *testing.T) {
	const why = "vcn: leaves the cluster"
	for _, c := range []struct{ name, state, jobs, want string }{
		{"drained", "IDLE+DRAIN", "", "idle"},
		{"drained, other flags", "IDLE+DRAIN+RESERVED", "", "idle"},
		{"down and drained, no jobs", "DOWN+DRAIN+NOT_RESPONDING", "", "idle"},
		{"a job runs", "ALLOCATED+DRAIN", "5|RUNNING|w-1\n", "busy"},
		{"a job of many nodes runs", "MIXED+DRAIN", "5|RUNNING|a-2,w-[0-1,7],x\n", "busy"},
		{"a job of padded names runs", "IDLE+DRAIN", "5|RUNNING|w-[00-03]\n", "idle"},
		{"an array's task is suspended", "ALLOCATED+DRAIN", "5_3|SUSPENDED|w-[1-2]\n", "busy"},
		{"a state of later times", "IDLE+DRAIN", "5|EXPEDITING|w-1\n", "busy"},
		{"a job is being set up", "IDLE+DRAIN", "5|CONFIGURING|w-1\n", "busy"},
		{"a job is ending", "IDLE+COMPLETING+DRAIN", "5|COMPLETING|w-1\n", "busy"},
		{"a node is ending a job", "IDLE+COMPLETING+DRAIN", "", "busy"},
		{"not drained", "IDLE", "", "unknown"},
		{"not responding with a job", "DOWN*+DRAIN", "5|RUNNING|w-1\n", "unknown"},
		{"not responding with a job, as 22.05 says it", "ALLOCATED+DRAIN+NOT_RESPONDING", "5|RUNNING|w-1\n", "unknown"},
		{"not responding, a job is ending", "IDLE+COMPLETING+DRAIN+NOT_RESPONDING", "", "unknown"},
		{"allocated without a job", "ALLOCATED+DRAIN", "", "unknown"},
		{"never heard of", "UNKNOWN+DRAIN", "", "unknown"},
		{"no state", "", "", "unknown"},
		{"jobs that cannot be read", "IDLE+DRAIN", "slurm_load_jobs error\n", "unknown"},
		{"half a line", "IDLE+DRAIN", "5|RUNNING", "unknown"},
		{"a running job without nodes", "IDLE+DRAIN", "5|RUNNING|\n", "unknown"},
		{"a host list that cannot be read", "IDLE+DRAIN", "5|RUNNING|w-[0-\n", "unknown"},
		{"two brackets", "IDLE+DRAIN", "5|RUNNING|w[0-1]x[1-2]\n", "unknown"},
		{"a busy one all the same", "ALLOCATED+DRAIN", "5|RUNNING|w-1\n6|RUNNING|w-[0-\n", "busy"},
	} {
		s := slurmStubs(t, node("w-1", c.state, why), node("w-1", c.state, why), c.jobs)
		out, code := s.slurm("w-1")
		if f := strings.Fields(out); code != 0 || len(f) < 2 || f[0] != "w-1" || f[1] != c.want || strings.Count(out, "\n") != 1 {
			t.Errorf("%s: %q, %d, want %s", c.name, out, code, c.want)
		}
	}
}

func TestSlurmHookWithoutAnswersKnowsNothing(t *testing.T) {
	drained := node("w-1", "IDLE+DRAIN", "vcn: x")
	s := slurmStubs(t, node("w-1", "IDLE", ""), node("w-1", "IDLE+DRAIN", "vcn: x"), "")
	if out, _ := s.slurm("w-2"); out != "w-2 unknown slurmctld does not know it\n" {
		t.Errorf("an unknown node: %q", out)
	}
	for name, spoil := range map[string]func(*shell){
		"no controller":       func(s *shell) { s.stub("scontrol", "echo 'Unable to contact slurm controller' >&2; exit 1") },
		"a refused drain":     func(s *shell) { s.stub("scontrol", `case $1 in update) exit 1;; esac; cat $STUB/idle`) },
		"no queue":            func(s *shell) { s.stub("squeue", "exit 1") },
		"an unknown node":     func(s *shell) { s.stub("scontrol", "echo NodeName=other State=IDLE+DRAIN") },
		"a node twice":        func(s *shell) { s.stub("scontrol", "cat $STUB/after $STUB/after") },
		"an answer of no use": func(s *shell) { s.stub("scontrol", "echo hello") },
		"an empty answer":     func(s *shell) { s.stub("scontrol", "exit 0") },
	} {
		s := slurmStubs(t, drained, drained, "")
		if err := os.WriteFile(filepath.Join(s.bin, "idle"), []byte(node("w-1", "IDLE", "")), 0o644); err != nil {
			t.Fatal(err)
		}
		spoil(s)
		if out, code := s.slurm("w-1"); !strings.HasPrefix(out, "w-1 unknown ") || code != 0 {
			t.Errorf("%s: %q, %d", name, out, code)
		}
	}
}

func TestWorkersDaemonIsStartedAgainOnceTheControllerKnowsIt(t *testing.T) {
	s := newShell(t)
	s.env = append(s.env, "VCN_RUN="+s.root)
	s.stub("systemctl", `echo "$1" >>$STUB/calls`)
	s.stub("sinfo", `cat $STUB/state`)
	ready := func(state string) bool {
		if err := os.WriteFile(filepath.Join(s.bin, "state"), []byte(state), 0o644); err != nil {
			t.Fatal(err)
		}
		_, code := s.run(nil, "builtin/slurm/slurmd-ready")
		return code == 0
	}
	for _, state := range []string{"", "", "unknown* none\n", "down* none\n"} {
		if ready(state) {
			t.Errorf("ready with %q", state)
		}
	}
	if !ready("idle none\n") || !ready("drained fan is 2* too loud\n") || ready("idle* none\n") {
		t.Error("an idle or drained node is ready, one that does not respond is not")
	}
	calls, err := os.ReadFile(filepath.Join(s.bin, "calls"))
	if err != nil || strings.Count(string(calls), "restart") != 1 {
		t.Errorf("%q, %v", calls, err)
	}
}

func TestWorkerThatWasOffIsReadyOnlyWhenTheControllerHasHeardOfItAgain(t *testing.T) {
	s := newShell(t)
	s.env = append(s.env, "VCN_RUN="+s.root)
	s.stub("systemctl", `[ "$1" != restart ] || echo restart >>$STUB/updates`)
	s.stub("scontrol", `echo "$3" >>$STUB/updates`)
	for _, step := range []struct {
		said, calls string
		ready       bool
	}{
		{"drained vcn: powered off", "State=UNDRAIN\n", false},
		{"idle* none", "State=UNDRAIN\nrestart\n", false},
		{"idle* none", "State=UNDRAIN\nrestart\n", false},
		{"idle none", "State=UNDRAIN\nrestart\n", true},
	} {
		s.stub("sinfo", "echo '"+step.said+"'")
		if _, code := s.run(nil, "builtin/slurm/slurmd-ready"); (code == 0) != step.ready || s.updates() != step.calls {
			t.Errorf("%s: exit code %d after %q, want ready %v after %q", step.said, code, s.updates(), step.ready, step.calls)
		}
	}
}

func TestWorkerThatPowersOffGivesItsJobsBack(t *testing.T) {
	s := newShell(t)
	s.stub("sinfo", `cat $STUB/reason`)
	s.stub("scontrol", `echo "$*" >>$STUB/updates`)
	s.stub("pgrep", `[ ! -e $STUB/asked ] || exit 1; : >$STUB/asked`)
	s.stub("sleep", "exit 0")
	s.write("etc/hostname", "w-0\n")
	for reason, want := range map[string]string{
		"idle none\n":                        "vcn: powered off",
		"mixed vcn: moves to another host\n": "vcn: powered off", // Slurm keeps the reason of a drain that was lifted
		"draining disk dies\n":               "disk dies",        // what people drained stays drained for their reason
		"":                                   "",
	} {
		if err := os.WriteFile(filepath.Join(s.bin, "reason"), []byte(reason), 0o644); err != nil {
			t.Fatal(err)
		}
		_ = os.Remove(filepath.Join(s.bin, "updates"))
		if _, code := s.run(nil, "builtin/slurm/slurm-leave"); code != 0 {
			t.Errorf("%q: exit code %d", reason, code)
		}
		if want != "" {
			want = fmt.Sprintf("update NodeName=w-0 State=DRAIN Reason=%[1]s\nupdate NodeName=w-0 State=DOWN Reason=%[1]s\n", want)
		}
		if got := s.updates(); got != want {
			t.Errorf("%q: %q, want %q", reason, got, want)
		}
	}
}

func TestClockJumpRestartsSlurmdUnlessTheWorkerIsHealthy(t *testing.T) {
	s := newShell(t)
	s.write("etc/hostname", "w-0\n")
	s.stub("systemctl", `echo "$*"`)
	const restart = "try-restart slurmd.service\n"
	for sinfo, want := range map[string]string{
		"echo idle":         "",
		"echo allocated":    "",
		"echo 'allocated*'": restart, // it does not respond
		"echo down":         restart,
		"exit 1":            restart,
	} {
		s.stub("sinfo", sinfo)
		if got, code := s.run(nil, "builtin/slurm/slurm-clock"); got != want || code != 0 {
			t.Errorf("sinfo does %q: got %q and exit code %d, want %q", sinfo, got, code, want)
		}
	}
}

// jobLine is what squeue says of a job that asked for no limit.
func jobLine(id, state string, restarts int, limit string, end time.Time) string {
	return fmt.Sprintf("%-5s%-8d%-16s%-14d%-40s%-20s\n", state, restarts, limit, end.Unix(), "runs until the slot ends", id)
}

// slot is a controller with four jobs: one that runs until the slot ends, one whose limit somebody
// has lowered, and two that asked for a limit.
func slot(t *testing.T, end time.Time) *shell {
	s := newShell(t)
	s.write("etc/slurm/slurm.conf", builtinText(t, "slurm/slurm.conf"))
	s.write("etc/slurm/merged.conf", builtinText(t, "slurm/merged.conf"))
	s.write("etc/slurm/slot-end", fmt.Sprintln(end.Unix()))
	s.write("var/lib/vcn/x", "")
	s.write("run/vcn-slurmctld/x", "")
	s.stub("scontrol", `echo "$*" >>$STUB/updates`)
	s.stub("squeue", "cat $STUB/jobs")
	s.jobs(jobLine("7", "R", 0, "40:00", end.Add(-50*time.Second)), jobLine("8_1", "R", 0, "10:00", end.Add(-10*time.Minute)),
		"R    0       40:00           "+fmt.Sprint(end.Unix())+"    (null)                                  9\n",
		"PD   1       5:00:00         N/A           (null)                                  10\n")
	return s
}

func (s *shell) jobs(lines ...string) {
	s.t.Helper()
	if err := os.WriteFile(filepath.Join(s.bin, "jobs"), []byte(strings.Join(lines, "")), 0o644); err != nil {
		s.t.Fatal(err)
	}
}

func TestJobsMayRunUntilTheSlotEnds(t *testing.T) {
	end := time.Now().Add(40*time.Minute + 30*time.Second)
	s := slot(t, end)
	run := func(want string) {
		t.Helper()
		_ = os.Remove(filepath.Join(s.bin, "updates"))
		if _, code := s.run(nil, "builtin/slurm/slurm-slot"); code != 0 || s.updates() != want {
			t.Errorf("%q, exit code %d, want %q", s.updates(), code, want)
		}
	}
	run("update PartitionName=all MaxTime=40\n")
	run("update PartitionName=all MaxTime=40\n")
	s.write("etc/slurm/slot-end", fmt.Sprintln(end.Add(time.Hour).Unix()))
	run("update PartitionName=all MaxTime=100\nupdate JobId=7 TimeLimit=+60\n")
	run("update PartitionName=all MaxTime=100\n")
	s.write("etc/slurm/slot-end", fmt.Sprintln(time.Now().Add(-time.Hour).Unix()))
	s.jobs()
	run("update PartitionName=all MaxTime=1\n")
	const include = "Include /etc/slurm/slot.conf\n"
	s.write("etc/slurm/merged.conf", include+"PartitionName=all Nodes=ALL Default=YES MaxTime=60 State=UP\n")
	run("") // the owner's own limit
	s.write("etc/slurm/merged.conf", include+"PartitionName=long # MaxTime=9\nPartitionName=DEFAULT maxtime=5\nPartitionName=short\n")
	run("update PartitionName=long MaxTime=1\n")
}

func builtinText(t *testing.T, name string) string {
	t.Helper()
	b, err := builtinFS.ReadFile("builtin/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

func TestControllerKnowsTheTimeLimitFromItsStart(t *testing.T) {
	s := slot(t, time.Now().Add(40*time.Minute+30*time.Second))
	s.write("etc/slurm/slot.conf", "PartitionName=DEFAULT MaxTime=900\n") // of an earlier slot
	_, rest, _ := strings.Cut(builtinText(t, "slurm/slurmctld.conf"), "ExecStartPre=+/usr/lib/vcn/")
	line, _, _ := strings.Cut(rest, "\n")
	program, argument, _ := strings.Cut(line, " ")
	if _, code := s.run(nil, "builtin/slurm/"+program, argument); code != 0 || s.updates() != "" {
		t.Errorf("exit code %d after %q, and no controller runs yet", code, s.updates())
	}
	s.want("etc/slurm/slot.conf", "PartitionName=DEFAULT MaxTime=40\n")
}

func TestJobsThatAskedForNoLimitGetTheRestOfTheSlotWhenTheyRunAgain(t *testing.T) {
	end := time.Now().Add(2*time.Hour + 30*time.Second)
	s := slot(t, end)
	slotOf := func(end time.Time, jobs ...string) string {
		t.Helper()
		s.write("etc/slurm/slot-end", fmt.Sprintln(end.Unix()))
		s.jobs(jobs...)
		_ = os.Remove(filepath.Join(s.bin, "updates"))
		if _, code := s.run(nil, "builtin/slurm/slurm-slot"); code != 0 {
			t.Errorf("exit code %d", code)
		}
		return s.updates()
	}
	waits := func(id string, restarts int, limit string) string {
		return jobLine(id, "PD", restarts, limit, time.Time{})
	}
	// A worker has failed: the slot is the same, and some of it has passed.
	got := slotOf(end, waits("1", 1, "2:01:00"), waits("2", 1, "1-00:00:00"), waits("3", 0, "3:00:00"), waits("4", 1, "30:00"), waits("5", 1, "2:00:00"))
	if want := "update PartitionName=all MaxTime=120\nupdate JobId=1,2 TimeLimit=120\n"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
	// The tasks of an array have the limit of the first one.
	s.stub("squeue", `case "$*" in *-j*) echo '7_[3-9:3%2]'; echo 7_2 ;; *) cat $STUB/jobs ;; esac`)
	got = slotOf(end, waits("7_[3-9:3%2]", 0, "2:05:00"), waits("8_[1,2,3,4,5,6,7,8,9", 0, "30:00"), waits("3", 1, "2:03:00"))
	if want := "update PartitionName=all MaxTime=120\nupdate JobId=7_[3,6,9],3 TimeLimit=120\n"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
	// The cluster comes back for longer.
	got = slotOf(end.Add(time.Hour), waits("1", 1, "2:00:00"), waits("3", 0, "30:00"))
	if want := "update PartitionName=all MaxTime=180\nupdate JobId=1 TimeLimit=180\n"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
	if got = slotOf(end.Add(time.Hour), waits("1", 1, "3:00:00")); strings.Contains(got, "JobId") {
		t.Errorf("%q, want no change", got)
	}
}

// settling returns a controller of some age on which these jobs run, each as "WORKER START BATCH REQUEUE ID TASK". Worker w-0
// has booted at 900, and w-2 has not registered. The others seem to have booted at 1100: w-1 runs job 17, and w-3 is silent.
func settling(t *testing.T, age time.Duration, jobs string) *shell {
	s := slot(t, time.Now().Add(time.Hour))
	s.stub("squeue", `case "$*" in *BatchHost*) printf '`+jobs+`' ;; esac`)
	s.stub("scancel", `echo "cancel $*" >>$STUB/updates`)
	s.stub("scontrol", `case "$*" in
	*nodes) printf 'NodeName=%s State=ALLOCATED BootTime=%s SlurmdStartTime=1200\n' w-0 900 w-1 1100 w-2 None w-3 1100 ;;
	*slurmd) [ $SLURMD_NODENAME != w-3 ] && echo 'Active Steps             = 17.batch,17.7' ;;
	update*) ;;
	*) echo "$*" >>$STUB/updates ;;
	esac`)
	started := time.Now().Add(-age)
	if err := os.Chtimes(filepath.Join(s.root, "run/vcn-slurmctld"), started, started); err != nil {
		t.Fatal(err)
	}
	return s
}

func TestOnlyJobsThatAPowerCutEndedAreRequeued(t *testing.T) {
	for _, c := range []struct {
		name, jobs, want string
		young, again     bool
	}{
		{name: "no job"},
		{name: "no boot since", jobs: `w-0 1000 1 1 5 5\nw-1 1150 1 1 6 6\nw-2 1000 1 1 7 7\nn/a 1000 0 1 8 8\n`},
		{name: "a worker that was paused", jobs: `w-1 1000 1 1 17 17\nw-1 1000 0 1 18 18\n`},
		{name: "a power cut", jobs: `w-1 1000 1 1 7 3_4\nw-1 1000 1 0 1 1\n`, want: "requeue 3_4\ncancel 1\n"},
		{name: "a silent worker", jobs: `w-3 1000 1 1 6 6\nw-1 1000 1 1 7 7\n`, want: "requeue 7\n", again: true},
		{name: "before workers have registered", jobs: `w-1 1000 1 1 7 7\n`, young: true, again: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			age := time.Minute
			if c.young {
				age = 0
			}
			s := settling(t, age, c.jobs)
			if _, code := s.run(nil, "builtin/slurm/slurm-slot", "settle"); code != 0 || s.updates() != c.want {
				t.Errorf("exit code %d after %q, want %q", code, s.updates(), c.want)
			}
			if _, err := os.Stat(filepath.Join(s.root, "run/vcn-slurmctld/settled")); (err != nil) != c.again {
				t.Errorf("it looks again: %t, want %t", err != nil, c.again)
			}
		})
	}
}

func TestSlurmListensLooksBeforeItStartsAnything(t *testing.T) {
	s := newShell(t)
	s.stub("systemctl", `echo "$*" >>$STUB/calls`)
	s.stub("sleep", "exit 0")
	l, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	port := fmt.Sprintf("%04X", l.Addr().(*net.TCPAddr).Port)
	calls := func() string {
		if _, code := s.run(nil, "builtin/slurm/slurm-listens", "slurmd", port); code != 0 {
			t.Errorf("exit code %d", code)
		}
		b, _ := os.ReadFile(filepath.Join(s.bin, "calls"))
		return string(b)
	}
	if got := calls(); got != "" {
		t.Errorf("the service listens, and yet: systemctl %s", got)
	}
	l.Close()
	if got := calls(); got != "start slurmd.service\n" {
		t.Errorf("the service does not listen: systemctl %q", got)
	}
}
