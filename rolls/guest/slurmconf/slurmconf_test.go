package slurmconf

import (
	"os"
	"strings"
	"testing"

	"vcn/rolls/guest/node"
)

const twoGroups = `DefMemPerCPU=448
NodeName=compute-0 CPUs=2 State=UNKNOWN
NodeName=compute-[1-3] CPUs=2 State=FUTURE
`

// scontrolStub refuses the key Licences at once. As a controller it fails with a partition that has a QOS.
const scontrolStub = `#!/bin/sh
root=${0%/usr/bin/scontrol}
case $1 in
show) [ "$2" = partitions ] || ! grep -q Licences "$SLURM_CONF" || { echo 'scontrol: error: unrecognized key: Licences'; exit 1; } ;;
reconfigure) ! grep -q QOS= "$root/etc/slurm/merged.conf" || { echo '[now] fatal: invalid qos' >>"$root/var/log/slurm/slurmctld.log"; exit 1; } ;;
esac
`

type rig struct {
	node.Node
	t *testing.T
}

func newRig(t *testing.T) rig {
	r := rig{node.At(t.TempDir()), t}
	t.Setenv("PATH", r.Path("/usr/bin")+":"+os.Getenv("PATH"))
	r.write(NodesFile, twoGroups)
	r.write(MainFile, "SlurmdTimeout=900\nInclude "+MergedFile+"\n")
	r.write(clusterIDFile, "c1\n")
	r.write(controllerLog, "[then] fatal: an old failure\n")
	r.write("/home/alice/file", "")
	r.write(scontrolProgram, scontrolStub)
	r.queue("")
	return r
}

func (r rig) write(name, text string) {
	r.t.Helper()
	r.must(r.Write(name, text, os.O_TRUNC))
	r.must(os.Chmod(r.Path(name), 0o755))
}

// queue sets the partitions of the jobs.
func (r rig) queue(partitions string) { r.write("/usr/bin/squeue", "#!/bin/sh\necho "+partitions+"\n") }

func (r rig) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func (r rig) apply(local string) error {
	r.write(localFile, local)
	return Apply(r.t.Context(), r.Node)
}

func (r rig) wantIn(name string, parts ...string) {
	r.t.Helper()
	for _, part := range parts {
		if !strings.Contains(r.Text(name), part) {
			r.t.Errorf("%s lacks %q:\n%s", name, part, r.Text(name))
		}
	}
}

func (r rig) wantNotIn(name, part string) {
	r.t.Helper()
	if strings.Contains(r.Text(name), part) {
		r.t.Errorf("%s has %q:\n%s", name, part, r.Text(name))
	}
}

func TestSettingsAreMerged(t *testing.T) {
	const all = "\nPartitionName=all Nodes=ALL Default=YES OverTimeLimit=3 State=UP"
	for name, c := range map[string]struct{ local, want string }{
		"none":                  {"# nothing\n", "slot.conf" + all + "\n"},
		"the partition all":     {"partitionname=all DefaultTime=60 \\\n  overtimelimit = 9 # why\r\n", "slot.conf\nPartitionName=all Nodes=ALL Default=YES OverTimeLimit=9 State=UP DefaultTime=60\n"},
		"another default":       {"PartitionName=short Nodes=ALL Default=YES", "\nPartitionName=all Nodes=ALL OverTimeLimit=3 State=UP\n"},
		"defaults before all":   {"PartitionName=DEFAULT MaxTime=60\nPartitionName=all", "\nPartitionName=DEFAULT MaxTime=60" + all},
		"missing workers":       {"PartitionName=p Nodes=compute-[2-5],gpu-0", "\nPartitionName=p Nodes=\"compute-2,compute-3\"\n"},
		"a set of nodes":        {"NodeSet=few Nodes=compute-[3-4]\nPartitionName=p Nodes=few", "\nPartitionName=p Nodes=few\n"},
		"features":              {"NodeName=compute-[2,9] Features=fast", "\nNodeName=compute-2 CPUs=2 State=FUTURE Features=fast\nNodeName=compute-1,compute-3 CPUs=2 State=FUTURE\n"},
		"a setting of vcn's":    {"Licenses=a:1 DefMemPerCPU=100", "local.conf.\nLicenses=a:1\nDefMemPerCPU=100\nNodeName"},
		"a list that vcn needs": {"DebugFlags=Backfill", "\nDebugFlags=Backfill,NO_CONF_HASH\n"},
		"a byte order mark":     {"\ufeffLicenses=a:1", "\nLicenses=a:1\n"},
		"an include":            {"Include more.conf", "\nLicenses=more:2\n"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			r.write(dir+"/more.conf", "Licenses=more:2\n")
			r.must(r.apply(c.local))
			r.wantIn(MergedFile, c.want)
			if r.Text(localFile) != c.local || r.Text(noticeFile) != "" {
				t.Errorf("local.conf is %q, and the notice %q", r.Text(localFile), r.Text(noticeFile))
			}
		})
	}
}

func TestAMistakeLeavesTheEarlierSettings(t *testing.T) {
	for local, want := range map[string]string{
		"Licenses=a:1\nsolver":          `local.conf, line 2: "solver": want Key=value`,
		"Licences=a:1":                  "unrecognized key: Licences",
		"PartitionName=q QOS=nope":      "invalid qos",
		"ClusterName=mine":              "vcn sets ClusterName",
		"NodeName=compute-1 State=IDLE": "vcn sets the State",
		"PartitionName=p Nodes=c[3-1]":  "as in compute-[0-3]",
		"Include missing.conf":          "missing.conf: No such file",
		"Include local.conf":            "includes itself",
	} {
		t.Run(local, func(t *testing.T) {
			r := newRig(t)
			r.must(r.apply("PartitionName=debug Nodes=ALL"))
			if err := r.apply(local); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("Apply returns %v, want %q", err, want)
			}
			r.must(Start(t.Context(), r.Node))
			r.wantIn(MergedFile, "\nPartitionName=debug Nodes=ALL\n")
			r.wantIn(noticeFile, "Slurm has the earlier settings", want)
		})
	}
}

func TestAControllerThatFailsStartsAgainWithTheAcceptedSettings(t *testing.T) {
	r := newRig(t)
	r.write(localFile, "Licenses=a:1")
	r.must(Start(t.Context(), r.Node))
	r.must(Follow(t.Context(), r.Node))
	r.wantIn("/home/.vcn-slurm/c1.conf", "\nLicenses=a:1\n")

	r.write(localFile, "PriorityType=priority/nope")
	r.must(Follow(t.Context(), r.Node))
	r.wantIn(noticeFile, "has changed")
	r.must(Start(t.Context(), r.Node))
	r.must(r.Write(controllerLog, "[now] fatal: no such plugin\n", os.O_APPEND))
	r.must(Start(t.Context(), r.Node))
	r.must(Follow(t.Context(), r.Node))
	r.wantIn(MergedFile, "\nLicenses=a:1\n")
	r.wantNotIn(MergedFile, "nope")
	r.wantNotIn("/home/.vcn-slurm/c1.conf", "nope")
	r.wantIn(noticeFile, "no such plugin")
}

func TestAPartitionStaysForItsJobs(t *testing.T) {
	r := newRig(t)
	r.must(r.apply("PartitionName=debug Nodes=compute-1 MaxTime=30\nPartitionName=unused Nodes=ALL"))
	r.queue("all,debug made")
	r.must(r.apply(""))
	r.must(Start(t.Context(), r.Node))
	r.wantIn(MergedFile, "\nPartitionName=debug Nodes=compute-1 Default=NO State=DRAIN MaxTime=30\n", "\nPartitionName=made Nodes=ALL ")
	r.wantNotIn(MergedFile, "unused")
	r.wantIn(noticeFile, "partition debug is not in")
	r.queue("all")
	r.must(Prepare(t.Context(), r.Node))
	r.wantNotIn(MergedFile, "debug")
}

func TestEditsOfTheFormerDiskStayInEffect(t *testing.T) {
	r := newRig(t)
	r.write(editedCopy, `ClusterName=cluster
SlurmdTimeout=900
DefMemPerCPU=448
TaskPlugin=task/none
Licenses=solver:1
NodeName=compute-[0-1] CPUs=2 State=UNKNOWN Features=old
PartitionName=all Nodes=ALL Default=YES OverTimeLimit=3 State=UP DefaultTime=60
PartitionName=debug Nodes=ALL
`)
	r.write(localFile, "PartitionName=debug MaxTime=5")
	r.must(Start(t.Context(), r.Node))
	r.wantIn(MergedFile, "\nLicenses=solver:1\n", "State=FUTURE Features=old\n", " DefaultTime=60\n", "\nPartitionName=debug Nodes=ALL MaxTime=5\n")
	r.wantNotIn(MergedFile, "task/none")
	r.wantNotIn(formerFile, "\nDefMemPerCPU")
	r.wantIn(noticeFile, formerFile)

	// This disk's own slurm.conf is still in effect.
	r.must(os.Remove(r.Path(formerFile)))
	r.write(editedCopy, "Licenses=new:1\n")
	r.must(Start(t.Context(), r.Node))
	r.wantNotIn(MergedFile, "Licenses")
}

// newDisk leaves only what a renewal of the frontend keeps of the files that a test has written.
func (r rig) newDisk(lost ...string) {
	for _, name := range append(lost, importedMark, runDir) {
		r.must(os.RemoveAll(r.Path(name)))
	}
}

func TestIncludedFilesComeBackOnANewDisk(t *testing.T) {
	r := newRig(t)
	r.must(Start(t.Context(), r.Node))
	r.write("/opt/site/licences.conf", "Licenses=solver:1\n")
	r.write(dir+"/of-a-roll.conf", "KillWait=1\n")
	r.must(r.apply("Include /opt/site/licences.conf\nInclude of-a-roll.conf\n"))
	r.newDisk("/opt/site")
	r.write(dir+"/of-a-roll.conf", "KillWait=2\n")
	r.must(Start(t.Context(), r.Node))
	r.wantIn(MergedFile, "\nLicenses=solver:1\n", "\nKillWait=2\n")
	r.wantNotIn(noticeFile, "not applied")
}

func TestEditsOfTheFormerDiskStayBesideAMistake(t *testing.T) {
	r := newRig(t)
	r.must(r.apply("Licenses=solver:1"))
	r.newDisk()
	r.write(localFile, "typo")
	r.write(editedCopy, "PartitionName=old Nodes=ALL\n")
	r.must(Start(t.Context(), r.Node))
	r.wantIn(MergedFile, "\nLicenses=solver:1\n", "\nPartitionName=old Nodes=ALL\n")
}

func TestARepeatedSettingGetsANote(t *testing.T) {
	c, err := merge(nil, []entry{{{"Licenses", "a:1"}}, {{"licenses", "b:1"}}, {{partitionKey, "p"}}, {{partitionKey, "q"}}})
	if err != nil || len(c.remarks) != 1 || !strings.Contains(c.remarks[0], "replaces the earlier value a:1") {
		t.Errorf("%+v, %v", c, err)
	}
}
