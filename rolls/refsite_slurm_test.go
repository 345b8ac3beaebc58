package rolls

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"vcn/internal/jobqueue"
	"vcn/test/refsite"
)

// referenceWorker is a worker of the reference site that is not dedicated.
var referenceWorker = Node{Role: "worker", Group: "compute", CPUs: refsite.WorkerCPUs, MemoryMiB: int(refsite.WorkerMemoryBytes >> 20), DiskMiB: 200 << 10}

// renderedCluster is the largest cluster of the reference site with some rolls.
type renderedCluster struct {
	Cluster
	t                *testing.T
	frontend, worker Recipe
}

func newRenderedCluster(t *testing.T, worker Node, rolls ...string) *renderedCluster {
	t.Helper()
	catalog, err := Builtin()
	if err != nil {
		t.Fatal(err)
	}
	c := &renderedCluster{t: t}
	c.frontend = mustResolve(t, catalog, ApplianceFrontend, rolls...).On(Debian13)
	c.worker = mustResolve(t, catalog, ApplianceWorker, rolls...).On(Debian13)
	c.Cluster = testCluster(t)
	c.Nodes, c.End = c.Nodes[:1], time.Now().Add(refsite.SlotTime)
	for i := range refsite.Workers {
		worker.Name = fmt.Sprint("compute-", i)
		worker.Private = NIC{MAC: fmt.Sprintf("52:54:00:00:02:%02x", i), Address: fmt.Sprintf("10.1.1.%d/16", i+1), Gateway: "10.1.0.1"}
		c.Nodes = append(c.Nodes, worker)
	}
	if c.Secrets, err = MakeSecrets([]Recipe{c.frontend, c.worker}, nodeNames(c.Nodes), []string{"alice", "bob"}, &counter{}); err != nil {
		t.Fatal(err)
	}
	return c
}

// addSpare gives the cluster an extra worker that has not come yet.
func (c *renderedCluster) addSpare(group string, cpus, memoryMiB int) {
	c.Spare = append(c.Spare, Node{Name: group + "-0", Role: "worker", Group: group, CPUs: cpus, MemoryMiB: memoryMiB})
}

func (c *renderedCluster) file(node, path string) string {
	c.t.Helper()
	recipe := c.worker
	if node == ApplianceFrontend {
		recipe = c.frontend
	}
	seed, err := Render(c.Cluster, node, recipe, trialManifest(recipe))
	if err != nil {
		c.t.Fatal(err)
	}
	return string(member(c.t, seed, strings.TrimPrefix(path, "/")))
}

func (c *renderedCluster) wantInFile(node, path string, parts ...string) {
	c.t.Helper()
	text := c.file(node, path)
	for _, part := range parts {
		if !strings.Contains(text, part) {
			c.t.Errorf("%s of %s lacks %q:\n%s", path, node, part, text)
		}
	}
}

func TestReferenceSiteTellsSchedulersTheSizeOfItsWorkers(t *testing.T) {
	c := newRenderedCluster(t, referenceWorker, "slurm")
	c.addSpare("extra", 16, 64<<10)
	c.wantInFile("frontend", "/etc/slurm/nodes.conf", "\nDefMemPerCPU=3904\n",
		"CPUs=128 RealMemory=891776 TmpDisk=204800 Sockets=1 CoresPerSocket=128 ThreadsPerCore=1 State=UNKNOWN\n",
		"CPUs=16 RealMemory=62464 TmpDisk=0 Sockets=1 CoresPerSocket=16 ThreadsPerCore=1 State=FUTURE\n")

	c = newRenderedCluster(t, referenceWorker, "htcondor")
	c.wantInFile("compute-0", "/etc/condor/config.d/20-worker.config", "\nMEMORY = 891776\n")
	c.wantInFile("frontend", "/etc/condor/config.d/30-cluster.config", "= 6967 * RequestCpus\n", "RequestMemory <= 891776\n")
}

// vcn compares the hook's figure with the whole memory of workers. It must then fit where the job fits, and as often.
func TestReferenceSiteGetsExtraWorkersThatItsJobsFit(t *testing.T) {
	c := newRenderedCluster(t, referenceWorker, "slurm")
	const smallMiB = 8192
	c.addSpare("small", 1, smallMiB)
	s := newShell(t)
	s.write("etc/slurm/worker-memory", c.file("frontend", "/etc/slurm/worker-memory"))
	s.stubSlurmCluster("NodeName=compute-0 CPUEfctv=128 RealMemory=891776 State=FUTURE Partitions=all")
	for mem, want := range map[string][2]int{ // how many such jobs a small and a large worker take
		"7168M": {1, 112}, "7169M": {0, 112}, "100G": {0, 8}, "445888M": {0, 2}, "850G": {0, 1}, "891776M": {0, 1}, "891777M": {0, 0},
	} {
		s.stub("squeue", "echo '"+requestLine(t, "7", mem)+"'")
		out, _ := s.run(nil, "builtin/slurm/queue")
		jobs := jobqueue.Parse(out).Jobs
		if len(jobs) != 1 || jobs[0].MemoryMiB == 0 {
			t.Fatalf("--mem=%s: the hook says %q", mem, out)
		}
		if got := [2]int{smallMiB / jobs[0].MemoryMiB, referenceWorker.MemoryMiB / jobs[0].MemoryMiB}; got != want {
			t.Errorf("--mem=%s: by %q the workers take %v jobs, want %v", mem, out, got, want)
		}
	}
}

func TestOpenMPIChoosesItsTransportIfEachWorkerHasACard(t *testing.T) {
	card, gpu := []Device{{Pool: "ib", Card: true}}, []Device{{Pool: "a100"}}
	for name, e := range map[string]struct {
		first, others []Device
		forcesTCP     bool
	}{
		"no devices": {nil, nil, true}, "GPUs": {gpu, gpu, true}, "cards": {card, card, false}, "one has no card": {gpu, card, true},
	} {
		worker := referenceWorker
		worker.Devices = e.others
		c := newRenderedCluster(t, worker, "openmpi")
		c.Nodes[1].Devices = e.first
		for _, node := range []string{"frontend", "compute-0", "compute-1"} {
			if text := c.file(node, "/etc/openmpi/openmpi-mca-params.conf"); strings.Contains(text, "\npml = ob1\n") != e.forcesTCP {
				t.Errorf("%s: %s has\n%s", name, node, text)
			}
		}
	}
}
