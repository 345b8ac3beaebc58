package rolls

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"vcn/rolls/guestapi"
)

// requestLine returns what squeue tells slurm-queue of a job for four tasks with some memory.
func requestLine(t *testing.T, id, memory string) string {
	t.Helper()
	captured, err := os.ReadFile("guest/slurmqueue/testdata/empty/squeue.txt")
	if err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(captured), "sbatch -n4 --mem=800\n")
	line, _, _ := strings.Cut(rest, "\n")
	_, columns, _ := strings.Cut(line, "¦")
	return strings.NewReplacer("¦", "\x1f", "800M", memory, "1799527267", "1").Replace(id + "¦" + columns)
}

// stubSlurmCluster lets scontrol show a node in the partition all, and installs slurm-queue.
func (s *shell) stubSlurmCluster(node string) {
	s.ability(guestapi.SlurmQueue)
	s.stub("scontrol", "echo '"+node+"\nPartitionName=all State=UP\nSelectTypeParameters = CR_CORE_MEMORY'")
}

func TestAQueueIsNotKnownWhileOneSchedulerDoesNotAnswer(t *testing.T) {
	s := newShell(t)
	s.hook("usr/lib/vcn/queue.d/a", "echo busy a-0")
	s.hook("usr/lib/vcn/queue.d/b", "echo busy b-0")
	if out, code := s.run(nil, "builtin/base/queue"); out != "busy a-0\nbusy b-0\n" || code != 0 {
		t.Errorf("%q, %d", out, code)
	}
	s.stub("squeue", "true")
	s.stub("scontrol", "exit 1")
	s.ability(guestapi.SlurmQueue)
	s.hook("usr/lib/vcn/queue.d/a", builtinText(t, "slurm/queue"))
	if out, code := s.run(nil, "builtin/base/queue"); code == 0 {
		t.Errorf("without slurmctld: %q", out)
	}
}

// hook writes a program below the root.
func (s *shell) hook(name, script string) {
	s.t.Helper()
	s.write(name, "#!/bin/sh\n"+script+"\n")
	if err := os.Chmod(filepath.Join(s.root, name), 0o755); err != nil {
		s.t.Fatal(err)
	}
}

func TestSlurmLearnsANewEndBeforeItForgetsTheOld(t *testing.T) {
	s := newShell(t)
	s.env = append(s.env, "TZ=UTC")
	s.write("var/lib/slurm/slurmctld/state", "")
	s.stub("scontrol", `touch $STUB/all; case $1 in
-o) cat $STUB/all ;;
create) echo "$3 $4" >>$STUB/all; echo "create $4 $6" >>$STUB/updates ;;
delete) sed -i "/^$2 /d" $STUB/all; echo delete >>$STUB/updates ;;
esac`)
	end := time.Date(2090, 1, 1, 14, 0, 0, 0, time.UTC).Unix()
	for _, ends := range []string{"", fmt.Sprintf("%d w-1\n%[1]d w-2\n", end), fmt.Sprintf("%d w-1\n%[1]d w-2\n", end), fmt.Sprintf("%d w-1\n", end+3600), "1 w-1\n", ""} {
		s.write("etc/slurm/worker-ends", ends)
		if _, code := s.run(nil, "builtin/slurm/slurm-ends"); code != 0 {
			t.Fatalf("with %q: %d", ends, code)
		}
	}
	want := "create StartTime=2090-01-01T14:00:00 Nodes=w-1,w-2\ncreate StartTime=2090-01-01T15:00:00 Nodes=w-1\ndelete\ncreate StartTime=now Nodes=w-1\ndelete\ndelete\n"
	if s.updates() != want {
		t.Errorf("got\n%swant\n%s", s.updates(), want)
	}
}

func TestAnExtraWorkerWaitsUntilSlurmKnowsItsEnd(t *testing.T) {
	s := newShell(t)
	s.write("etc/hostname", "w-1\n")
	s.write("var/lib/vcn/other", "")
	s.stub("sleep", "true")
	s.stub("sinfo", "echo unknown")
	s.stub("scontrol", `if [ "$2" = hostnames ]; then echo "$3" | tr , '\n'; exit; fi
echo asked >>$STUB/updates
echo "ReservationName=vcn-end-1 StartTime=x Nodes=w-10 Flags=MAINT"
[ $(wc -l <$STUB/updates) -lt 3 ] || echo "ReservationName=vcn-end-2 StartTime=x Nodes=w-1 Flags=MAINT"`)
	for _, c := range []struct {
		extra string
		asked int
	}{{"", 0}, {"yes\n", 3}, {"yes\n", 3}} {
		s.write("etc/slurm/extra", c.extra)
		if _, code := s.run(nil, "builtin/slurm/slurm-await-end"); code != 0 || strings.Count(s.updates(), "\n") != c.asked {
			t.Errorf("%+v: %d, %q", c, code, s.updates())
		}
	}
}

func TestANewWorkerEndsTheDrainOfItsPredecessor(t *testing.T) {
	s := newShell(t)
	s.write("etc/hostname", "w-1\n")
	s.write("etc/slurm/extra", "yes\n")
	s.write("var/lib/vcn/other", "")
	s.stub("sinfo", "echo 'drained*'")
	s.stub("scontrol", `case $1 in
-o) echo "ReservationName=vcn-end-1 StartTime=x Nodes=w-1 Flags=MAINT" ;;
show) echo w-1 ;;
*) echo "$*" >>$STUB/updates ;;
esac`)
	for range 2 { // a drain of the worker itself outlasts a reboot
		s.run(nil, "builtin/slurm/slurm-await-end")
	}
	if s.updates() != "update NodeName=w-1 State=RESUME\n" {
		t.Errorf("the updates are %q", s.updates())
	}
}

func TestANodeSaysWhatUsesIt(t *testing.T) {
	for _, c := range []struct{ node, processes, journal, queue, want string }{
		{"frontend", "0 sshd: /usr/sbin/sshd -D [listener]\n2001 tmux\n", "Connection closed by x", "busy w-0", "unused"},
		{"frontend", "2001 sshd: alice@pts/0\n", "", "", "a session"},
		{"frontend", "2001 sshd-session: alice\n", "", "", "a session"}, // it only forwards, as for a notebook
		{"frontend", "0 sshd: [accepted]\n0 sshd: root [priv]\n101 sshd: root [net]\n", "", "", "unused"},
		{"login", "2001 sshd-session: alice@notty\n", "", "", "a session"},
		{"frontend", "", "Accepted publickey for alice", "", "a login"},
		{"frontend", "", "", "jobs 1 1 1 0 0 60", "a waiting job"},
		{"frontend", "", "", "scheduled", "a waiting job"},
		{"frontend", "", "", "soon", "unused"},
		{"worker", "2001 sleep 1000\n", "", "", "a job"},
		{"worker", "0 slurmd\n64030 munged\n65534 gmond\n", "", "", "unused"},
	} {
		s := newShell(t)
		for i, process := range strings.Split(c.processes, "\n") {
			uid, title, _ := strings.Cut(process, " ")
			s.write(fmt.Sprintf("proc/%d/cmdline", i+1), title+"\x00")
			s.write(fmt.Sprintf("proc/%d/status", i+1), "Name:\tx\nUid:\t"+uid+"\t"+uid+"\n")
		}
		s.stub("journalctl", "echo '"+c.journal+"'")
		if c.node != "worker" {
			s.write("usr/lib/vcn/notices", "")
		}
		if c.node == "frontend" {
			s.hook("usr/lib/vcn/queue", "echo "+c.queue)
		}
		if out, _ := s.run(nil, s.ability(guestapi.InUse), "300"); out != c.want+"\n" {
			t.Errorf("%+v: %q", c, out)
		}
	}
}

// aged writes a file that has not changed for an hour.
func (s *shell) aged(name string) {
	s.t.Helper()
	s.write(name, "old")
	if err := os.Chtimes(filepath.Join(s.root, name), time.Time{}, time.Now().Add(-time.Hour)); err != nil {
		s.t.Fatal(err)
	}
}

func TestTheWaitForAQueueEndsWithAChangeOrItsTime(t *testing.T) {
	s := newShell(t)
	wait := func(seconds, mark string) string {
		out, _ := s.run(nil, s.ability(guestapi.QueueWait), seconds, mark)
		return strings.TrimSpace(out)
	}
	s.hook("usr/lib/vcn/queue.d/a", "")
	if mark := wait("3600", "none"); mark != "" {
		t.Errorf("a scheduler names no files, and the mark is %q", mark)
	}
	s.write("usr/lib/vcn/queue.d/a.watch", "/state/jobs\n/state/absent\n")
	s.aged("state/jobs")
	first := wait("3600", "none")
	woken := make(chan string, 1)
	go func() { woken <- wait("3600", first) }()
	s.write("state/other", "no news")
	if mark := wait("1", first); mark != first || first == "" {
		t.Errorf("without a change the mark %q became %q", first, mark)
	}
	s.write("state/absent", "")
	if mark := <-woken; mark == first || mark == "" {
		t.Errorf("with a change the mark %q became %q", first, mark)
	}
}

func TestAnUnusedFrontendLooksAgainOnlyAfterAChange(t *testing.T) {
	for file, text := range map[string]string{"other": "", "proc/7/schedstat": "2 2 2\n", "proc/7/task/7/children": "8 ",
		"proc/uptime": "250.00 0\n", "state/jobs": "new"} {
		s := newShell(t)
		s.write("run/sshd.pid", "7\n")
		s.write("proc/7/schedstat", "1 1 1\n")
		s.write("proc/7/task/7/children", "")
		s.write("proc/uptime", "10.00 0\n")
		s.write("usr/lib/vcn/queue.d/a.watch", "/state/jobs\n")
		s.aged("state/jobs")
		s.hook("usr/lib/vcn/queue.d/a", "")
		s.hook("usr/lib/vcn/queue", "")
		s.stub("journalctl", "")
		s.run(nil, s.ability(guestapi.InUse), "300")
		s.stub("journalctl", "echo Accepted publickey")
		s.write(file, text)
		for range 2 {
			if out, _ := s.run(nil, s.ability(guestapi.InUse), "300"); (out == "a login\n") == (file == "other") || out == "" {
				t.Errorf("after a change of %s: %q", file, out)
			}
		}
	}
}

func TestAnEmptyQueueIsNotAskedForTimeLimitsUntilItIsSaved(t *testing.T) {
	s := slot(t, time.Now().Add(time.Hour))
	s.write("run/vcn-slurmctld/settled", "")
	s.aged("var/lib/slurm/slurmctld/job_state")
	s.stub("squeue", "echo asked >>$VCN_ROOT/log")
	s.stub("sleep", `cd $VCN_ROOT; echo slept >>log
case $(grep -c slept log) in 2) touch var/lib/slurm/slurmctld/job_state ;; 3) rm -r run/vcn-slurmctld ;; esac`)
	s.run(nil, "builtin/slurm/slurm-slot", "follow")
	s.want("log", "asked\nslept\nslept\nasked\nslept\n")
	if n := strings.Count(s.updates(), "MaxTime"); n != 3 {
		t.Errorf("the partition's limit was set %d times in three rounds", n)
	}
}
