package slurmqueue

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"vcn/rolls/guest/node"
)

// stubSlurm puts scripts in place of Slurm's commands. They find the files of the same map in $STUB.
func stubSlurm(t *testing.T, files map[string]string) {
	dir := t.TempDir()
	t.Setenv("STUB", dir)
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
}

func TestExcludedNodesOfSlurm22(t *testing.T) {
	stubSlurm(t, map[string]string{
		"jobs":     with(submitted(t, "-p debug,small"), map[int]string{colID: "7_[2-3]"}),
		"cluster":  fixture(t, "empty/scontrol.txt"),
		"scontrol": "#!/bin/sh\ncat $STUB/cluster",
		"squeue": `#!/bin/sh
case $* in
*--format=*) echo '7_[3] small-[0-1]' ;;
*) echo 'squeue: error: Invalid job format specification: ExcNodes' >&2; cat $STUB/jobs ;;
esac`,
	})
	s, err := Read(t.Context(), node.At(t.TempDir()))
	if err != nil {
		t.Fatal(err)
	}
	s.now = emptyTime
	wantQueue(t, s, "jobs 2 1 1 448 0 300 on=small-[2-3]")
}

func TestAQueueWithoutItsWorkersIsAnError(t *testing.T) {
	stubSlurm(t, map[string]string{"squeue": "#!/bin/sh\n", "scontrol": "#!/bin/sh\necho no controller >&2; exit 1"})
	if _, err := Read(t.Context(), node.At(t.TempDir())); err == nil || !strings.Contains(err.Error(), "no controller") {
		t.Errorf("the error is %v", err)
	}
}
