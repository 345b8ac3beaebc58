//go:build rooted && scenarios

package rolls

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"vcn/test/realslurm"
	"vcn/test/refsite"
)

// startDaemons runs the controller with the roll's files; only its backfill rounds come sooner. Each worker has a slurmd at
// its own address. Those have no control groups here, and not the processors that they report.
const startDaemons = `ip route add local 10.1.0.0/16 dev lo
cd /etc/slurm
rm -rf /var/lib/slurm/slurmctld/* /var/spool/slurmd/* /var/lib/vcn/slurm-slot-end
/usr/lib/vcn/slurm-slot start
sed -i 's/^SchedulerParameters=.*/&,bf_interval=1,bf_max_time=30/' slurm.conf
echo CgroupPlugin=disabled >cgroup.conf
grep -Ev '^(ProctrackType|TaskPlugin|PrologFlags|Slurmd(SpoolDir|PidFile)|Include .*temporary)' slurm.conf >slurmd.conf
printf '%s\n' ProctrackType=proctrack/pgid SlurmdSpoolDir=/var/spool/slurmd/%n SlurmdPidFile=/run/%n.pid CommunicationParameters=NoInAddrAny >>slurmd.conf
hostname frontend
slurmctld -D &
until scontrol ping; do sleep 0.1; done
for node in $(sinfo -h -N -o %N); do unshare --uts sh -c "hostname $node; slurmd -f /etc/slurm/slurmd.conf" & done
wait
`

// referenceSlurm is Slurm on the largest cluster of the reference site.
type referenceSlurm struct {
	*realslurm.Slurm
	t *testing.T
}

// startReferenceSlurm starts with a slot of an hour, which is then extended while the controller runs.
func startReferenceSlurm(t *testing.T, root, roll string, worker Node) referenceSlurm {
	c := newRenderedCluster(t, worker, roll)
	extended := c.End
	c.End = time.Now().Add(time.Hour)
	write := func(path, text string) {
		if err := os.WriteFile(filepath.Join(root, path), []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	for _, f := range c.frontend.Files() {
		if f.Roll.Name == "slurm" && !f.Dir {
			write(f.Path, string(f.Content()))
		}
	}
	for _, f := range c.frontend.Seed() {
		if f.Path == "/etc/hosts" || strings.HasPrefix(f.Path, "/etc/slurm/") {
			write(f.Path, c.file(ApplianceFrontend, f.Path))
		}
	}
	s := referenceSlurm{realslurm.Start(t, root, startDaemons), t}
	s.awaitIdle()
	write("/etc/slurm/slot-end", fmt.Sprintln(extended.Unix()))
	s.Run("/usr/lib/vcn/slurm-slot")
	return s
}

func (s referenceSlurm) awaitIdle() {
	s.t.Helper()
	s.Await("sinfo -h -o '%D %T'", fmt.Sprint(refsite.Workers, " idle"))
}

func (s referenceSlurm) cancelJobs() {
	s.t.Helper()
	s.Run("scancel -t PENDING -u root; scancel -u root")
	s.awaitIdle()
}

// sbatch returns a command that submits a job script with some options.
func sbatch(options string) string {
	return `printf '#!/bin/sh\n#SBATCH -o /dev/null %s\nexec sleep 3600\n' '` + options + `' | sbatch`
}

// jobScript has options as the manuals of computing centres give them, and what the job gets: nodes, cores and memory.
type jobScript struct{ options, gets string }

var scriptsForAnyWorker = []jobScript{
	{"--nodes=20 --ntasks-per-node=128 --time=7-0", "20 2560 17417.50G"},
	{"--nodes=4 --ntasks-per-node=16 --cpus-per-task=8 --distribution=block:block --switches=1@10:00", "4 512 3483.50G"},
	{"--nodes=2 --exclusive --mem=0 --mail-type=END,FAIL --mail-user=alice@example.org --account=p42 --qos=normal", "2 256 1783552M"},
	{"--cpus-per-task=32 --mem=850G --tmp=100G --signal=B:USR1@300 --requeue", "1 32 850G"},
	{"--ntasks=256 --mem-per-cpu=6900M --contiguous", "2 256 1725G"},
	{"--array=1-1000%2 --cpus-per-task=4 --mem=16G --time=2-12:00:00", "1 4 16G\n1 4 16G"},
}

var scriptsForDefaultWorkers = []jobScript{
	{"--nodes=1 --ntasks=2 --ntasks-per-socket=2 --mem=1G", "1 2 1G"},
	{"--nodes=1 --ntasks=8 --cores-per-socket=8 --mem=1G", "1 8 1G"},
	{"--nodes=1 --ntasks=64 -B 1:64:1 --mem=1G", "1 64 1G"},
	{"--nodes=2 --ntasks-per-node=128 --hint=nomultithread --mem=1G", "2 256 2G"},
	{"--ntasks=128 --threads-per-core=1 --ntasks-per-core=1 --mem=1G", "1 128 1G"},
}

var scriptsForDedicatedWorkers = []jobScript{
	{"--nodes=2 --ntasks-per-node=64 --hint=nomultithread --mem=1G", "2 256 2G"},
	{"--nodes=1 --ntasks=2 --ntasks-per-socket=1 --cpus-per-task=64 --mem=1G", "1 128 1G"},
	{"--nodes=1 --ntasks=128 -B 2:32:2 --mem=1G", "1 128 1G"},
	{"--nodes=1 --ntasks=16 --sockets-per-node=2 --cores-per-socket=8 --threads-per-core=1 --mem=1G", "1 32 1G"},
}

func (s referenceSlurm) wantScriptsToRun(scripts []jobScript) {
	s.t.Helper()
	for _, script := range scripts {
		if said := s.Run(sbatch(script.options)); strings.Contains(said, "this job") {
			s.t.Errorf("%s: sbatch says %q", script.options, said)
		}
		s.Await("squeue -h -t RUNNING | wc -l # "+script.options, fmt.Sprint(1+strings.Count(script.gets, "\n")))
		if got := s.Run(`squeue -h -t RUNNING -O 'NumNodes: ,NumCPUs: ,tres-alloc:' | sed 's/cpu=.*mem=//; s/,.*//'`); got != script.gets {
			s.t.Errorf("%s gets %q, want %q", script.options, got, script.gets)
		}
		s.cancelJobs()
	}
}

// isWideJobOvertaken reports whether a later job starts, although it will delay a job for all workers. The options are
// those of the job that runs first, and of the later one.
func (s referenceSlurm) isWideJobOvertaken(first, later string) bool {
	s.t.Helper()
	defer s.cancelJobs()
	s.Run(sbatch("-J first " + first))
	s.Await("squeue -h -n first -o %T", "RUNNING")
	s.Run(sbatch(fmt.Sprintf("-J wide --exclusive --time=7-0 --nodes=%d", refsite.Workers)))
	s.Run(sbatch("-J later " + later))
	// It fits into the gap. When it runs, the backfill scheduler has decided about the job before it.
	s.Run(sbatch("-J short --time=60"))
	s.Await("squeue -h -n short -o %T", "RUNNING")
	return s.Run("squeue -h -n later -o %T") == "RUNNING"
}

// wantLongQueueToBePlanned fills the cluster, and submits more jobs than one round plans. All have different limits.
func (s referenceSlurm) wantLongQueueToBePlanned() {
	s.t.Helper()
	defer s.cancelJobs()
	s.Run(sbatch(fmt.Sprintf("--exclusive --time=7-0 --nodes=%d", refsite.Workers)))
	s.Run(`for i in $(seq 550); do sbatch -Q -o /dev/null --exclusive -N $((1 + i % 3)) -t $((60 + i * 37 % 600)) --wrap true; done`)
	s.Await(`squeue -h --start -o %S | grep -vc N/A | awk '{ print ($1 >= 490 ? "planned" : $1) }'`, "planned")
	s.t.Log(s.Run("sdiag | sed -n '/^Backfilling/,/^Latency/p' | grep -E 'cycle|table size'"))
}

// TestReferenceSiteRunsTheJobsOfAComputingCentre shares the files of Slurm among its parts, because they take long to unpack.
func TestReferenceSiteRunsTheJobsOfAComputingCentre(t *testing.T) {
	root := realslurm.Unpack(t)
	t.Run("default workers", func(t *testing.T) {
		s := startReferenceSlurm(t, root, "slurm", referenceWorker)
		s.wantScriptsToRun(scriptsForAnyWorker)
		s.wantScriptsToRun(scriptsForDefaultWorkers)
		for first, later := range map[string]string{"--time=2-0": "--time=7-0", "--time=7-0": "", "--time=29-0": "--time=30-0"} {
			if s.isWideJobOvertaken(first, later) {
				t.Errorf("a job with %q delays a wide job that waits for one with %s", later, first)
			}
		}
		s.wantLongQueueToBePlanned()
		// This is the manual's advice for slots that are longer than Slurm can plan.
		s.Run("scontrol update PartitionName=all DefaultTime=7-0")
		if s.isWideJobOvertaken("", "") {
			t.Error("with a DefaultTime, jobs without a limit delay a wide job")
		}
	})
	t.Run("dedicated workers", func(t *testing.T) {
		dedicated := referenceWorker
		dedicated.Topology = Topology{Sockets: refsite.Sockets, Cores: refsite.WorkerCPUs / refsite.Sockets / refsite.ThreadsPerCore, Threads: refsite.ThreadsPerCore}
		s := startReferenceSlurm(t, root, "slurm", dedicated)
		s.wantScriptsToRun(scriptsForAnyWorker)
		s.wantScriptsToRun(scriptsForDedicatedWorkers)
	})
	t.Run("the roll of 0.5 fails these checks", func(t *testing.T) {
		s := startReferenceSlurm(t, root, "slurm@1.5", referenceWorker)
		if !s.isWideJobOvertaken("--time=2-0", "--time=7-0") {
			t.Error("the wide job is not delayed")
		}
		for _, options := range []string{"--mem=850G", "--nodes=1 --ntasks=2 --ntasks-per-socket=2", "--cores-per-socket=8"} {
			if said := s.Run(sbatch(options) + " || :"); !strings.Contains(said, "node configuration is not available") {
				t.Errorf("%s: sbatch says %q", options, said)
			}
		}
	})
}
