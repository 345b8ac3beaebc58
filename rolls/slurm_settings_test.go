package rolls

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"vcn/rolls/compare"
	"vcn/rolls/guest/edits"
)

func TestOwnerIsToldOfAnEditedSlurmConf(t *testing.T) {
	s := newShell(t)
	s.write("usr/lib/vcn/scheduler.d/slurm", "")
	if err := os.Chmod(filepath.Join(s.root, "usr/lib/vcn/scheduler.d/slurm"), 0o755); err != nil {
		t.Fatal(err)
	}
	s.stub("sinfo", "true")
	s.stub("squeue", "true")
	const standard, copied = "Include /etc/slurm/slot.conf\n", "var/lib/slurm/slurmctld/vcn-edited.conf"
	s.write("etc/slurm/slurm.conf", standard)
	s.write(edits.RecordDir+"/etc/slurm/slurm.conf", edits.Digest([]byte(standard))+"\n")
	s.write("var/lib/slurm/slurmctld/job_state", "")
	wantNotice := func(part string) {
		t.Helper()
		out, _ := s.run(nil, "compare/compare.sh", "3600")
		if answer, complete := compare.Parse(out); !complete || !strings.Contains(answer.Notice, part) || part == "" && answer.Notice != "" {
			t.Errorf("the script prints %q, want a notice with %q", out, part)
		}
	}
	wantNotice("")

	s.write("etc/slurm/slurm.conf", standard+"Licenses=solver:1\ninclude mine.conf\n")
	s.write("etc/slurm/mine.conf", "PartitionName=debug\n")
	wantNotice("vcn replaces it when a worker comes or goes")
	s.want(copied, "Licenses=solver:1\nPartitionName=debug\n")

	s.write("etc/slurm/mine.conf", "PartitionName=late\n")
	s.says(0, "", "compare/compare.sh", "edits")
	s.want(copied, "Licenses=solver:1\nPartitionName=late\n")

	s.write("etc/slurm/slurm.conf", standard)
	s.write("etc/slurm/slurm.conf.vcn-saved", "")
	wantNotice("has kept it as slurm.conf.vcn-saved")
	s.want(copied, "")

	s.write("usr/lib/vcn/slurm-settings", "")
	s.write("run/vcn-slurm-settings/notice", "local.conf is not applied")
	s.write("etc/slurm/slurm.conf", "")
	wantNotice("local.conf is not applied; /etc/slurm/slurm.conf is edited; move")
}

func TestNodesCopyTheSettingsOfTheirOwnCluster(t *testing.T) {
	s := newShell(t)
	s.write("etc/slurm/cluster-id", "new\n")
	s.write("etc/slurm/merged.conf", "standard\n")
	s.write("home/.vcn-slurm/old.conf", "Prolog=/old\n")
	s.says(0, "", "builtin/slurm/slurm-follow", "once")
	s.want("etc/slurm/merged.conf", "standard\n")
	s.write("home/.vcn-slurm/new.conf", "Prolog=/new\n")
	s.says(0, "", "builtin/slurm/slurm-follow", "once")
	s.want("etc/slurm/merged.conf", "Prolog=/new\n")
}
