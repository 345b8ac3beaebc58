package rolls

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// htcondor answers as HTCondor 23.9 does: with the workers that the negotiator passes over, a line
// for each worker, and a line for each job that has a worker.
func htcondor(t *testing.T, passed, workers, jobs string) *shell {
	t.Helper()
	s := newShell(t)
	s.write("etc/condor/config.d/x", "")
	for program, says := range map[string]string{"condor_config_val": passed + "\n", "condor_status": workers, "condor_q": jobs} {
		s.do(os.WriteFile(filepath.Join(s.bin, program+".says"), []byte(says), 0o644))
		s.stub(program, `cat "$0.says"`)
	}
	for _, program := range []string{"condor_drain", "condor_reconfig"} {
		s.stub(program, `echo "$*" >>$STUB/updates`)
	}
	return s
}

func (s *shell) htcondor(workers ...string) (string, int) {
	return s.run(nil, "builtin/htcondor/scheduler", append([]string{"sync", "leaves"}, workers...)...)
}

func TestHTCondorHookDrainsListedAndGivesBackItsOwn(t *testing.T) {
	s := htcondor(t, "- w-2 w-3 w-5",
		"w-0.c 0 undefined undefined\nw-1.c 1 true repair\nw-2.c 0 true vcn: leaves\nw-3.c 0 true vcn: leaves\nw-4.c 0 true repair\nw-5.c 0 undefined undefined\n",
		"12.0 slot1_1@w-1.c\n")
	out, code := s.htcondor("w-0", "w-1", "w-2")
	if want := "w-0 unknown it was drained just now\nw-1 busy jobs 12.0\nw-2 idle\n"; out != want || code != 0 {
		t.Errorf("%q, %d, want %q", out, code, want)
	}
	s.want("etc/condor/config.d/40-drained.config", "VCN_DRAINED = - w-0 w-1 w-2\n")
	// People have drained w-1 and w-4. The central manager has not heard of the drain of w-5 yet.
	want := []string{"-cancel w-3.c\n", "-cancel w-5.c\n", "-daemon negotiator\n", "-reason vcn: leaves w-0.c\n"}
	if got := slices.Sorted(strings.Lines(s.updates())); !slices.Equal(got, want) {
		t.Errorf("updates %q, want %q", got, want)
	}
	s.stub("condor_drain", "exit 1")
	if _, code := s.htcondor(); code == 0 {
		t.Error("a worker that keeps its drain: success")
	}
}

func TestHTCondorHookSaysIdleOnlyWhenItIsCertain(t *testing.T) {
	const drained = "w-1.c 0 true vcn: leaves\n"
	for _, c := range []struct{ name, passed, workers, jobs, want string }{
		{"drained", "- w-1", drained, "", "idle"},
		{"off, no jobs", "- w-1", "", "", "idle"},
		{"a job on another worker", "- w-1", drained, "5.0 slot1_1@w-11.c\n", "idle"},
		{"a job runs", "- w-1", drained, "5.0 slot1_1@w-1.c\n", "busy"},
		{"a part of a parallel job runs", "- w-1", drained, "5.0 slot1_1@w-0.c,slot1_2@w-1.c\n", "busy"},
		{"a claim without a job", "- w-1", "w-1.c 1 true vcn: leaves\n", "", "busy"},
		{"off with a job", "- w-1", "", "5.0 slot1_1@w-1.c\n", "unknown"},
		{"off, and the negotiator did not know", "- w-11", "", "", "unknown"},
		{"restarted", "- w-1", "w-1.c 0 undefined undefined\n", "", "unknown"},
		{"other words", "- w-1", drained, "-- Failed to fetch ads\n", "unknown"},
	} {
		out, code := htcondor(t, c.passed, c.workers, c.jobs).htcondor("w-1")
		if f := strings.Fields(out); code != 0 || len(f) < 2 || f[0] != "w-1" || f[1] != c.want {
			t.Errorf("%s: %q, %d, want %s", c.name, out, code, c.want)
		}
	}
	for program, who := range map[string]string{"condor_config_val": "negotiator", "condor_status": "central manager", "condor_q": "queue"} {
		s := htcondor(t, "- w-1", drained, "")
		s.stub(program, "exit 1")
		if out, code := s.htcondor("w-1"); out != "w-1 unknown the "+who+" does not answer\n" || code != 0 {
			t.Errorf("no %s: %q, %d", who, out, code)
		}
	}
}

func TestHTCondorLearnsOfTheSlotAndOfAccountsThatAreGone(t *testing.T) {
	s := htcondor(t, "", "", "")
	s.stub("condor_qedit", `echo "edit $*" >>$STUB/updates`)
	s.stub("condor_rm", `echo "remove $4" >>$STUB/updates`)
	s.write("etc/condor/config.d/30-cluster.config", "SLOT_END = 4600\n")
	s.write("etc/condor/gone", "ben\nzoe\n")
	if _, code := s.run(nil, "builtin/htcondor/reload"); code != 0 || s.updates() != "-daemon schedd\n" {
		t.Errorf("without such jobs: %d, updates %q", code, s.updates())
	}
	s.stub("condor_q", "echo 7")
	want := "-daemon schedd\n-daemon schedd\nedit -constraint SlotEnd != 4600 SlotEnd 4600\nremove JobStatus != 3 && stringListMember(Owner, \"ben,zoe\")\n"
	if _, code := s.run(nil, "builtin/htcondor/reload"); code != 0 || s.updates() != want {
		t.Errorf("with such jobs: %d, updates %q, want %q", code, s.updates(), want)
	}
	s.stub("condor_q", "exit 1")
	if out, code := s.run(nil, "builtin/htcondor/reload"); code == 0 || out != "the scheduler does not answer\n" {
		t.Errorf("without a queue: %q, %d", out, code)
	}
}
