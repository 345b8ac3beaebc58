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

// The lines are as squeue of Slurm 22.05 prints them.
func TestSlurmTellsOfJobsThatMoreWorkersWouldHelp(t *testing.T) {
	for line, want := range map[string]string{
		"Resources|N/A|3|3|3|10:00|cpu=3,mem=2688M,node=3|N/A|N/A|N/A|OK||(null)|(null)|(null)":                       "jobs 1 3 1 1024 0 600",
		"Priority|N/A|2|7|7|1-00:00:00|cpu=7,mem=7G,node=1|N/A|N/A|N/A|OK||(null)|(null)|(null)":                      "jobs 1 2 4 4096 0 86400",
		"None|1-89:2,95|1|1|1|2:00|cpu=1|N/A|N/A|N/A|OK||(null)|(null)|(null)":                                        "jobs 46 1 1 0 0 120",
		"None|1-89:2%4|1|1|1|2:00|cpu=1|N/A|N/A|N/A|OK||(null)|(null)|(null)":                                         "jobs 4 1 1 0 0 120",
		"Resources|N/A|1|1|1|4:00|cpu=1|N/A|N/A|N/A|NO||(null)|(null)|(null)":                                         "jobs 1 1 0 0 0 240",
		"Resources|N/A|1|1|1|3:00|cpu=1|gres:gpu:a100:2|N/A|N/A|OK||(null)|(null)|(null)":                             "jobs 1 1 1 0 2 180 a100",
		"Resources|N/A|2|2|2|3:00|cpu=2|N/A|gres/gpu=3|N/A|OK||(null)|(null)|(null)":                                  "jobs 1 2 1 0 2 180",
		"Resources|N/A|1|2|2|3:00|cpu=2|N/A|N/A|gres:gpu:1|OK||(null)|(null)|(null)":                                  "jobs 1 1 2 0 2 180",
		"Resources|N/A|1|1|1|7:58:00|cpu=1|N/A|N/A|N/A|OK||(null)|(null)|vcn: runs until the slot ends":               "jobs 1 1 1 0 0 0",
		"ReqNodeNotAvail, Reserved for maintenance|N/A|1|1|1|UNLIMITED|cpu=1|N/A|N/A|N/A|OK||(null)|(null)|(null)":    "jobs 1 1 1 0 0 0",
		"Resources|N/A|1|1|1|3:00|cpu=1|N/A|gres:gpu:2|N/A|OK||(null)|(null)|(null)|gres:gpu:16":                      "jobs 1 1 32 0 2 180",
		"JobHeldUser|N/A|1|1|1|3:00|cpu=1|N/A|N/A|N/A|OK||(null)|(null)|(null)":                                       "soon",
		"Dependency|N/A|1|1|1|3:00|cpu=1|N/A|N/A|N/A|OK||(null)|(null)|(null)":                                        "soon",
		"ReqNodeNotAvail, UnavailableNodes:compute-3|N/A|1|1|1|3:00|cpu=1|N/A|N/A|N/A|OK|compute-3|(null)|(null)|N/A": "soon",
	} {
		s := newShell(t)
		s.write("etc/slurm/worker-memory", "7168 8192\n")
		s.stub("squeue", "echo '"+line+"'")
		s.stub("sinfo", "echo 'busy compute-[0-1]'")
		out, code := s.run(nil, "builtin/slurm/queue")
		if got, ok := strings.CutPrefix(out, "busy compute-[0-1]\n"); !ok || strings.TrimSpace(got) != want || code != 0 {
			t.Errorf("%s\ngives %q and %d, want %q", line, out, code, want)
		}
	}
}

func TestAQueueIsNotKnownWhileOneSchedulerDoesNotAnswer(t *testing.T) {
	s := newShell(t)
	s.hook("usr/lib/vcn/queue.d/a", "echo busy a-0")
	s.hook("usr/lib/vcn/queue.d/b", "echo busy b-0")
	if out, code := s.run(nil, "builtin/base/queue"); out != "busy a-0\nbusy b-0\n" || code != 0 {
		t.Errorf("%q, %d", out, code)
	}
	s.stub("squeue", "true")
	s.stub("sinfo", "exit 1")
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

func TestANodeSaysWhatUsesIt(t *testing.T) {
	for _, c := range []struct{ node, processes, journal, queue, want string }{
		{"frontend", "0 sshd: /usr/sbin/sshd -D [listener]\n2001 tmux\n", "Connection closed by x", "busy w-0", "unused"},
		{"frontend", "2001 sshd: alice@pts/0\n", "", "", "a session"},
		{"frontend", "2001 sshd-session: alice\n", "", "", "a session"}, // it only forwards, as for a notebook
		{"frontend", "0 sshd: [accepted]\n0 sshd: root [priv]\n101 sshd: root [net]\n", "", "", "unused"},
		{"login", "2001 sshd-session: alice@notty\n", "", "", "a session"},
		{"frontend", "", "Accepted publickey for alice", "", "a login"},
		{"frontend", "", "", "jobs 1 1 1 0 0 60", "a waiting job"},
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
