//go:build rooted && scenarios

package agent

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/test/realslurm"
)

// labWorkers are the groups of a standing queue. Jobs can ask for 1792 MiB of a small worker, and 14 848 MiB of a large one.
var labWorkers = []api.WorkerGroup{
	{Name: "small", UpTo: 3, NodeShape: api.NodeShape{CPUs: 2, Memory: 2 * api.GiB, Disk: 10 * api.GiB}},
	{Name: "large", UpTo: 2, NodeShape: api.NodeShape{CPUs: 8, Memory: 16 * api.GiB, Disk: 100 * api.GiB}},
	{Name: "gpu", UpTo: 2, Devices: "a100=1", NodeShape: api.NodeShape{CPUs: 4, Memory: 8 * api.GiB, Disk: 10 * api.GiB}},
}

const labSettings = `Licenses=solver:1
NodeName=large-1 Features=fast
NodeName=small-2 Features=fast,old
PartitionName=second Nodes=ALL
PartitionName=big Nodes=large-[0-1]
PartitionName=last Nodes=small-2
PartitionName=debug Nodes=ALL MaxTime=10 MaxNodes=1
PartitionName=whole Nodes=small-[0-2] OverSubscribe=EXCLUSIVE
PartitionName=closed Nodes=ALL State=DOWN
`

// request is what a user submits. In its script, "job" is sbatch with a program that runs for long.
type request struct {
	script  string
	workers int    // that its jobs need
	reason  string // matches why the jobs that cannot start wait; empty if all can start
}

var requests = []request{
	{script: "job", workers: 1},
	{script: "job -t 5", workers: 1},
	{script: "job -t 5 -N 3", workers: 3},
	{script: "job -t 5 -N 2-3", workers: 2},
	{script: "job -t 5 -n 2", workers: 1},
	{script: "job -t 5 -n 5 -p whole", workers: 3},
	{script: "job -t 5 -n 2 -c 8", workers: 2},
	{script: "job -t 5 -n 3 -c 2 -p whole", workers: 3},
	{script: "job -t 5 -n 2 --ntasks-per-node=1", workers: 2},
	{script: "job -t 5 -N 1 --ntasks-per-node=6", workers: 1},
	{script: "job -t 5 --mincpus=6", workers: 1},
	{script: "job -t 5 --cores-per-socket=8", workers: 1},
	{script: "job -t 5 -N 1 -n 6 --overcommit", workers: 1},
	{script: "job -t 5 --mem=1792", workers: 1},
	{script: "job -t 5 --mem=10G", workers: 1},
	{script: "job -t 5 --mem=0", workers: 1},
	{script: "job -t 5 -n 12 --mem=10G", workers: 2},
	{script: "job -t 5 -n 2 --mem-per-cpu=9G", workers: 2},
	{script: "job -t 5 --tmp=50G", workers: 1},
	{script: "job -t 5 --exclusive; job -t 5 --exclusive", workers: 2},
	{script: "job -t 5 -p whole; job -t 5 -p whole", workers: 2},
	{script: "job -t 5; job -t 5", workers: 1},
	{script: "job -t 5 --array=1-4 -p whole -c 2", workers: 3, reason: "grows to 3 workers|other jobs"},
	{script: "job -t 5 --array=1-100%2 --exclusive", workers: 2, reason: "array"},
	{script: "job -t 5 --gres=gpu:1", workers: 1},
	{script: "job -t 5 --gpus=a100:2", workers: 2},
	{script: "job -t 5 -n 2 --gpus-per-task=1", workers: 2},
	{script: "job -t 5 --gpus=1 --cpus-per-gpu=4", workers: 1},
	{script: "job -t 5 --exclude=small-0", workers: 1},
	{script: "job -t 5 --exclude=small-[0-2]", workers: 1},
	{script: "job -t 5 -N 2 --exclude=small-1", workers: 2},
	{script: "job -t 5 --nodelist=small-2", workers: 1},
	{script: "job -t 5 -N 2 --nodelist=large-1", workers: 2},
	{script: "job -t 5 -C fast -c 8", workers: 1},
	{script: "job -t 5 -C 'fast&old'", workers: 1},
	{script: "job -t 5 -N 2 -C fast", workers: 2},
	{script: "job -p all,second", workers: 1},
	{script: "job -t 5 -p big", workers: 1},
	{script: "job -t 5 -p last", workers: 1},
	{script: "job -t 5 -p closed,big", workers: 1},
	{script: "job -t 30 -p debug,big", workers: 1},
	{script: "job -p debug", workers: 1},
	{script: "job -t 5 -n 1 : -t 5 -n 1", workers: 2},
	{script: "job -t 5 -c 8 : -t 5 --gres=gpu:1", workers: 2},
	{script: "job -t 5 -N 2 -p whole : -t 5 -p big", workers: 3},
	{script: "job -t 5 -p last : -t 5 -p last", reason: "more workers|cannot|too few|at most"},
	{script: "job -t 5 -L solver", workers: 1},
	{script: "for _ in 1 2 3; do job -t 5 -L solver --exclusive; done", workers: 1, reason: "licen[cs]e"},
	{script: "job -t 5 -J 'a|b' --comment='c|d\ne'", workers: 1},
	{script: "job -t 5 --hold", reason: "held"},
	{script: "job -t 5 --begin=now+2hours", reason: "time to begin"},
	{script: "job -t 5 --exclusive -d afterok:$(job -t 5 --parsable --exclusive 2>/dev/null)", workers: 1, reason: "another job"},
	{script: "job -t 5 -J one -d singleton --exclusive; job -t 5 -J one -d singleton --exclusive", workers: 1, reason: "another job"},
	{script: "job -t 5 -p closed", reason: "partition"},
	{script: "job -t 30 -p debug", reason: "partition"},
	{script: "job -t 5 -N 2 -p debug", reason: "partition"},
	{script: "job -t 3-0", reason: "extraFor"},
	{script: "job -t 40-0", reason: "more time than the cluster has left"},
	{script: "job -t 3-0; job -t 5", workers: 1, reason: "extraFor"},
	{script: "job -t 5 -p last --exclusive; job -t 5 -p last --exclusive", workers: 1, reason: "other jobs|no worker has room"},
}

// TestEachRequestStartsOrHasATrueReason submits requests to an empty standing queue, and adds the workers that vcn plans.
func TestEachRequestStartsOrHasATrueReason(t *testing.T) {
	root, recipe := installFrontend(t, labSettings)
	for i, r := range requests {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			c := startSlurmCluster(t, root, recipe, labWorkers)
			said := realslurm.Output(t, c.asAlice(`job() { sbatch "$@" --wrap 'exec sleep 1000'; }; `+r.script))
			if fault := c.settle(r); fault != "" {
				t.Errorf("%s: %s\nsbatch: %s\nworkers: %v\nqueue: %s\n%s", r.script, fault, said, c.workers(), c.queue.text,
					c.Run("squeue -o '%i %T %N %r'"))
			}
		})
	}
}

// settle follows the queue until the outcome is right and stays so. Otherwise it returns what is wrong.
func (c *slurmCluster) settle(r request) (fault string) {
	fault = "the queue does not come to rest"
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); {
		if c.follow() {
			continue
		}
		if fault = c.judge(r); fault == "" && !c.follow() {
			return ""
		}
		if len(c.workers()) > r.workers {
			break
		}
	}
	return fault
}

// judge returns what is wrong with the outcome of a request, or "".
func (c *slurmCluster) judge(r request) string {
	var reasons []string
	for _, j := range c.waitingJobs() {
		if r.reason == "" || !regexp.MustCompile(r.reason).MatchString(j.Reason) {
			return fmt.Sprintf("job %s waits with the reason %q", j.ID, j.Reason)
		}
		reasons = append(reasons, j.Reason)
	}
	if r.reason != "" && len(reasons) == 0 {
		return "no job waits"
	}
	if idle := c.workersWithoutAJob(); len(idle) > 0 {
		return "started in vain: " + strings.Join(idle, " ")
	}
	if got := len(c.workers()); got != r.workers {
		return fmt.Sprintf("it has %d workers, want %d", got, r.workers)
	}
	return ""
}
