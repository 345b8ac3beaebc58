//go:build rooted && scenarios

package agent

import (
	"archive/tar"
	"bytes"
	"context"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi/present"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
	"vcn/internal/jobqueue"
	"vcn/rolls"
	"vcn/rolls/guestapi"
	"vcn/test/realslurm"
)

// systemctlStandIn starts the controller again as its unit does, but with a backfill round each second.
// It ignores all other commands.
const systemctlStandIn = `#!/bin/sh -e
[ "$1" = restart ] || exit 0
pkill -x slurmctld || :
while pgrep -r D,R,S -x slurmctld >/dev/null; do sleep 0.05; done
sed -i 's/^SchedulerParameters=.*/&,bf_interval=1/' /etc/slurm/slurm.conf
/usr/lib/vcn/slurm-slot start
/usr/lib/vcn/slurm-settings start
slurmctld
`

// bootFrontend leaves no state of an earlier test. The namespace's first process only reaps others.
const bootFrontend = `ip route add local 10.64.0.0/12 dev lo
hostname frontend
rm -rf /var/lib/slurm/slurmctld/* /var/lib/slurm/settings /var/spool/slurmd/* /var/lib/vcn/*
mkdir /run/vcn-slurmctld
touch /run/booted
while :; do sleep 1000 & wait; done
`

// startWorkers starts the daemons of the workers in its arguments, each at its own address. They have no control groups here.
const startWorkers = `cd /etc/slurm
pkill -x slurmd || :
while pgrep -r D,R,S -x slurmd >/dev/null; do sleep 0.05; done
grep -Ev '^(ProctrackType|TaskPlugin|PrologFlags|Slurmd(SpoolDir|PidFile)|Include .*temporary)' slurm.conf >slurmd.conf
printf '%s\n' ProctrackType=proctrack/pgid SlurmdSpoolDir=/var/spool/slurmd/%n SlurmdPidFile=/run/%n.pid CommunicationParameters=NoInAddrAny >>slurmd.conf
for node; do unshare --uts sh -c "hostname $node; slurmd -f /etc/slurm/slurmd.conf"; done
`

// installFrontend returns a root directory with Slurm, and with the programs of today's roll.
func installFrontend(t *testing.T, ownersSettings string) (root string, recipe rolls.Recipe) {
	root = realslurm.Unpack(t)
	catalog, err := rolls.Builtin()
	if err == nil {
		recipe, err = catalog.Resolve([]string{"slurm"}, rolls.ApplianceFrontend)
	}
	if err != nil {
		t.Fatal(err)
	}
	recipe = recipe.On(rolls.Debian13)
	for _, f := range recipe.Files() {
		if !f.Dir && (f.Roll.Name == "slurm" || f.Path == guestapi.QueueProgram) {
			writeInRoot(t, root, f.Path, string(f.Content()))
		}
	}
	build := exec.Command("go", "build", "-o", root+guestapi.Dir+guestapi.ProgramName, "vcn/rolls/vcnguest")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	realslurm.Output(t, build)
	for _, ability := range guestapi.Abilities() {
		realslurm.Output(t, exec.Command("ln", "-sf", guestapi.ProgramName, root+ability.Path()))
	}
	writeInRoot(t, root, "/usr/local/bin/systemctl", systemctlStandIn)
	writeInRoot(t, root, "/usr/local/bin/start-workers", "#!/bin/sh -e\n"+startWorkers)
	writeInRoot(t, root, "/etc/slurm/cgroup.conf", "CgroupPlugin=disabled\n")
	writeInRoot(t, root, "/etc/slurm/gres.conf", "NodeName=gpu-[0-1] Name=gpu Type=a100 File=/dev/null\n")
	writeInRoot(t, root, "/etc/slurm/local.conf", ownersSettings)
	realslurm.Output(t, exec.Command("chroot", root, "useradd", "-m", "-u", "2001", "alice"))
	return root, recipe
}

func writeInRoot(t *testing.T, root, path, text string) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(root, path), []byte(text), 0o755); err != nil {
		t.Fatal(err)
	}
}

// slurmCluster joins a real leader to a real Slurm. Its hosts are simulated, and their workers are ready at once.
type slurmCluster struct {
	*realslurm.Slurm
	t      *testing.T
	site   *controltest.Rig
	id     string
	root   string
	recipe rolls.Recipe
	queue  queueState
	live   []byte // the live files that the frontend has
}

func startSlurmCluster(t *testing.T, root string, recipe rolls.Recipe, workers []api.WorkerGroup) *slurmCluster {
	c := &slurmCluster{t: t, root: root, recipe: recipe}
	var booked atomic.Bool
	now := func() time.Time { // the cluster is booked a minute ago, so that nobody waits for its start
		if booked.Load() {
			return time.Now()
		}
		return time.Now().Add(-time.Minute)
	}
	c.site = controltest.New(t, controltest.Options{Now: now, EditHost: func(_ int, h *model.Host) {
		h.Devices = []model.Device{{Pool: "a100", Address: "0000:01:00.0"}}
	}})
	meta, _ := c.site.FSM.View().Meta()
	policy := meta.Policy.OrDefault()
	policy.ExtraFor = 48 * time.Hour
	c.site.Apply(fsm.PolicySet{Policy: policy})

	spec := controltest.Spec("lab", 0)
	spec.Slot.For, spec.Workers = "30d", workers
	r, err := c.site.Control.Reserve(t.Context(), caller.Caller{Token: "op"}, spec)
	if err != nil {
		t.Fatal(err)
	}
	c.id = r.ID
	c.site.Settle()
	booked.Store(true)

	ctx, endTerm := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() { c.site.Control.RunLeader(ctx); close(ended) }()
	t.Cleanup(func() { endTerm(); <-ended })
	for deadline := time.Now().Add(time.Minute); c.reservation().State != api.StateActive; c.report() {
		if time.Now().After(deadline) {
			t.Fatalf("the cluster is %s", c.reservation().State)
		}
	}
	c.Slurm = realslurm.Start(t, root, bootFrontend)
	c.Await("ls /run/booted", "/run/booted")
	c.updateFrontend()
	return c
}

func (c *slurmCluster) reservation() model.Reservation {
	r, _ := c.site.FSM.View().Reservation(c.id)
	return r
}

func (c *slurmCluster) work() model.ClusterWork {
	return c.site.FSM.View().AssignmentFor(c.reservation().Nodes[0].Host).Clusters[c.id]
}

func (c *slurmCluster) workers() (names []string) {
	for _, n := range c.reservation().Nodes[1:] {
		names = append(names, n.Name)
	}
	return names
}

// report lets all hosts report, and gives the leader time for a round.
func (c *slurmCluster) report() {
	c.site.ReportNodes(func(o *model.Object) {
		if o.Node == api.FrontendName {
			o.Queue = c.queue.text
		}
	})
	time.Sleep(100 * time.Millisecond)
}

// follow does what the frontend's host does after a change of the queue. It reports whether that has changed anything.
func (c *slurmCluster) follow() (changed bool) {
	before, modified := c.queue.text, c.reservation().Modified
	c.queue = c.queue.with(jobqueue.Parse(c.Run(guestapi.QueueProgram)), c.work(), time.Now())
	for range 6 {
		c.report()
	}
	return c.updateFrontend() || c.queue.text != before || c.reservation().Modified != modified
}

// updateFrontend writes Slurm's files and reloads it, if the cluster has changed. It reports whether it has.
func (c *slurmCluster) updateFrontend() bool {
	data, err := clusterData(c.work(), rolls.Site{})
	if err != nil {
		c.t.Fatal(err)
	}
	seed, live, err := rolls.RenderBoth(data, api.FrontendName, c.recipe, manifestFor(c.recipe))
	if err != nil {
		c.t.Fatal(err)
	}
	if bytes.Equal(live, c.live) {
		return false
	}
	c.live = live
	files := tar.NewReader(bytes.NewReader(seed))
	for header, err := files.Next(); err == nil; header, err = files.Next() {
		if header.Typeflag == tar.TypeReg && (header.Name == "etc/hosts" || strings.HasPrefix(header.Name, "etc/slurm/")) {
			text, _ := io.ReadAll(files) // the tar is in memory
			writeInRoot(c.t, c.root, header.Name, string(text))
		}
	}
	c.Run("/usr/lib/vcn/slurm-reload; start-workers " + strings.Join(c.workers(), " "))
	return true
}

// manifestFor returns a manifest that knows the owners of a recipe's files.
func manifestFor(r rolls.Recipe) rolls.Manifest {
	m := rolls.Manifest{Recipe: r.Digest(), Appliance: r.Appliance, Users: map[string]rolls.ID{}, Groups: map[string]int{}}
	for _, f := range r.Seed() {
		if f.ForEach == "" {
			user, group := f.UserGroup()
			m.Users[user], m.Groups[group] = rolls.ID{}, 0
		}
	}
	return m
}

// asAlice returns a command of the cluster's user.
func (c *slurmCluster) asAlice(script string) *exec.Cmd {
	return c.Command("setpriv", "--reuid=alice", "--regid=alice", "--clear-groups", "env", "HOME=/home/alice", "sh", "-ec", "cd; "+script)
}

// waitingJobs returns the jobs that wait, as "vcnctl job list" shows them.
func (c *slurmCluster) waitingJobs() (jobs []api.Job) {
	var answer guestapi.JobsAnswer
	lines := strings.Split(realslurm.Output(c.t, c.asAlice("echo {} | "+guestapi.UserJobs.Path()+" ask")), "\n")
	if err := json.Unmarshal([]byte(lines[len(lines)-1]), &answer); err != nil || answer.Refusal != "" {
		c.t.Fatalf("the list of jobs is %q: %v", lines, err)
	}
	r := c.reservation()
	for _, j := range answer.Jobs {
		jobs = append(jobs, present.Job(j, present.ReasonsOf(c.site.FSM.View(), &r)))
	}
	return slices.DeleteFunc(jobs, func(j api.Job) bool { return j.State != api.JobWaiting })
}

// workersWithoutAJob returns the workers that vcn has started in vain.
func (c *slurmCluster) workersWithoutAJob() []string {
	used := strings.Fields(c.Run(`for nodes in $(squeue -h -t RUNNING -o %N); do scontrol show hostnames "$nodes"; done`))
	return slices.DeleteFunc(c.workers(), func(name string) bool { return slices.Contains(used, name) })
}
