package rolls

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const queues = "queuename                      qtype resv/used/tot. load_avg arch          states\n" +
	"---------------------------------------------------------------------------------\n"

// queue is what "qstat -f" says of one worker, and of a job on it.
func queue(node, slots, states, job string) string {
	s := "all.q@" + node + "                BIP   " + slots + "          0.01     lx-amd64      " + states + "\n"
	if job != "" {
		s += "     " + job + " 0.75000 sleep      alice        r     12/22/2026 18:50:30     1        \n"
	}
	return s + "---------------------------------------------------------------------------------\n"
}

// gridEngine answers as Grid Engine 8.1.9 does: with what it says before and after the changes.
func gridEngine(t *testing.T, before, after string) *shell {
	t.Helper()
	s := newShell(t)
	for name, text := range map[string]string{"before": before, "after": after} {
		if err := os.WriteFile(filepath.Join(s.bin, name), []byte(queues+text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	s.stub("qstat", `if [ -e $STUB/asked ]; then cat $STUB/after; else : >$STUB/asked; cat $STUB/before; fi`)
	s.stub("qmod", `echo "$*" >>$STUB/updates`)
	return s
}

func (s *shell) gridEngine(workers ...string) (string, int) {
	return s.run(nil, "builtin/gridengine/scheduler", append([]string{"sync", "vcn: leaves the cluster"}, workers...)...)
}

func TestGridEngineHookDrainsListedAndGivesBackItsOwn(t *testing.T) {
	s := gridEngine(t,
		queue("w-0", "0/0/2", "", "")+queue("w-1", "0/1/2", "", "12")+queue("w-2", "0/0/2", "d", "")+queue("w-3", "0/0/2", "d", "")+queue("w-4", "0/0/2", "d", ""),
		queue("w-0", "0/0/2", "d", "")+queue("w-1", "0/1/2", "d", "12")+queue("w-2", "0/0/2", "d", "")+
			"\n - PENDING JOBS - PENDING JOBS -\n     13 0.25000 sleep      alice        qw    12/22/2026 18:50:32     1\n")
	s.write("var/lib/vcn/gridengine-drained/w-2", "")
	s.write("var/lib/vcn/gridengine-drained/w-3", "")
	s.write("var/lib/vcn/gridengine-drained/w-gone", "")
	out, code := s.gridEngine("w-0", "w-1", "w-2")
	if want := "w-0 unknown it was drained just now\nw-1 busy jobs 12\nw-2 idle\n"; out != want || code != 0 {
		t.Errorf("%q, %d, want %q", out, code, want)
	}
	// People have disabled w-4.
	if want := "-e *@w-3\n-d *@w-0\n-d *@w-1\n"; s.updates() != want {
		t.Errorf("updates %q, want %q", s.updates(), want)
	}
}

func TestGridEngineHookSaysIdleOnlyWhenItIsCertain(t *testing.T) {
	for _, c := range []struct{ name, said, want string }{
		{"disabled", queue("w-1", "0/0/2", "d", ""), "idle"},
		{"disabled, off, no jobs", queue("w-1", "0/0/2", "du", ""), "idle"},
		{"a job runs", queue("w-1", "0/1/2", "d", "5"), "busy"},
		{"a job without a slot", queue("w-1", "0/0/2", "d", "5"), "busy"},
		{"a job in another queue", queue("w-1", "0/0/2", "d", "") + strings.Replace(queue("w-1", "0/1/2", "d", "5"), "all.q", "long.q", 1), "busy"},
		{"not responding with a job", queue("w-1", "0/1/2", "du", "5"), "unknown"},
		{"another queue is open", queue("w-1", "0/0/2", "d", "") + strings.Replace(queue("w-1", "0/0/2", "", ""), "all.q", "long.q", 1), "unknown"},
		{"another worker", queue("w-11", "0/0/2", "d", ""), "unknown"},
		{"nothing", "", "unknown"},
	} {
		s := gridEngine(t, queue("w-1", "0/0/2", "d", ""), c.said)
		out, code := s.gridEngine("w-1")
		if f := strings.Fields(out); code != 0 || len(f) < 2 || f[0] != "w-1" || f[1] != c.want {
			t.Errorf("%s: %q, %d, want %s", c.name, out, code, c.want)
		}
	}
	s := gridEngine(t, "", "")
	s.stub("qstat", "exit 1")
	if out, code := s.gridEngine("w-1"); out != "w-1 unknown the master does not answer\n" || code != 0 {
		t.Errorf("no master: %q, %d", out, code)
	}
	if _, code := s.gridEngine(); code == 0 {
		t.Error("a master that does not answer gives nothing back: success")
	}
}

func TestGridEngineStartsNoTimedJobBetweenItsStopAndTheNextSlot(t *testing.T) {
	s := newShell(t)
	s.stub("qconf", `echo "$4" >>$STUB/updates`)
	s.stub("date", "echo 1000")
	s.write("etc/gridengine/slot-end", "4600\n")
	_, rest, _ := strings.Cut(builtinText(t, "gridengine/gridengine-master.service"), "ExecStop=-/usr/lib/vcn/gridengine-slot ")
	argument, _, _ := strings.Cut(rest, "\n")
	s.run(nil, "builtin/gridengine/slot.sh", argument)
	s.run(nil, "builtin/gridengine/slot.sh")
	if got := s.updates(); got != "h_rt=1\nh_rt=3600\n" {
		t.Errorf("the limits are %q", got)
	}
}
