package rolls

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// mpiNode is a frontend on which each program that openmpi-ready starts writes down
// what it was asked for.
func mpiNode(t *testing.T, programs ...string) *shell {
	t.Helper()
	s := newShell(t)
	s.write("var/lib/vcn/x", "")
	s.write("usr/lib/vcn/slurm-listens", "#!/bin/sh\n")
	if err := os.Chmod(filepath.Join(s.root, "usr/lib/vcn/slurm-listens"), 0o755); err != nil {
		t.Fatal(err)
	}
	s.stub("setpriv", `echo "as $2" >>$STUB/calls; shift 5; exec "$@"`)
	s.stub("sinfo", `echo compute-0`)
	for _, p := range programs {
		s.stub(p, `echo "`+p+` $*" >>$STUB/calls; [ ! -e $STUB/broken ]`)
	}
	return s
}

func (s *shell) calls() string {
	b, _ := os.ReadFile(filepath.Join(s.bin, "calls"))
	return string(b)
}

func TestFirstMPIProgramRunsOverAllWorkersOnce(t *testing.T) {
	s := mpiNode(t, "srun")
	if err := os.WriteFile(filepath.Join(s.bin, "broken"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	out, code := s.run(nil, "builtin/openmpi/openmpi-ready", "3", "alice")
	if code == 0 || out != "1 of 3 workers are idle\n" {
		t.Errorf("a job that failed: %q, exit code %d", out, code)
	}
	if _, err := os.Stat(filepath.Join(s.root, "var/lib/vcn/slurm-ready")); err == nil {
		t.Error("Slurm is called ready after a job that failed")
	}
	if err := os.Remove(filepath.Join(s.bin, "broken")); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if _, code := s.run(nil, "builtin/openmpi/openmpi-ready", "3", "alice"); code != 0 {
			t.Errorf("exit code %d", code)
		}
	}
	if got := s.calls(); strings.Count(got, "srun ") != 2 || !strings.Contains(got, "as alice\n") || !strings.Contains(got, " -N3 ") {
		t.Errorf("%q, want one job over three workers after the one that failed", got)
	}
	if _, err := os.Stat(filepath.Join(s.root, "var/lib/vcn/slurm-ready")); err != nil {
		t.Error("Slurm would run a first job of its own:", err)
	}
}

func TestFirstMPIProgramRunsOnTheFrontendWithoutWorkers(t *testing.T) {
	s := mpiNode(t, "srun", "mpirun")
	if _, code := s.run(nil, "builtin/openmpi/openmpi-ready", "0", "root"); code != 0 {
		t.Errorf("exit code %d", code)
	}
	if got := s.calls(); !strings.Contains(got, "mpirun ") || strings.Contains(got, "srun ") {
		t.Errorf("%q, want mpirun alone", got)
	}
}

func TestFirstMPIProgramDoesNotDependOnACard(t *testing.T) {
	s := mpiNode(t)
	s.stub("srun", `echo "$OMPI_MCA_pml $OMPI_MCA_btl"`)
	s.says(0, "ob1 self,vader,tcp\n", "builtin/openmpi/openmpi-ready", "2", "alice")
}
