package rolls

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
)

func TestDataNodesKeepScratchInsteadOfWorkersAndRunNoJobs(t *testing.T) {
	cl, file, _ := loginCluster(t)
	shares := func(node string) bool {
		return !strings.Contains(file(node, "/etc/systemd/system/vcn-scratch-disk.service.d/vcn.conf"), "Condition")
	}
	if !shares("compute-1") {
		t.Error("without data nodes a worker does not share its disk")
	}
	cl.Nodes[3].Appliance = ApplianceData
	if shares("compute-1") || !shares("compute-2") {
		t.Errorf("the worker shares its disk: %v; the data node: %v", shares("compute-1"), shares("compute-2"))
	}
	if conf := file("frontend", "/etc/slurm/nodes.conf"); !strings.Contains(conf, "NodeName=compute-1 ") {
		t.Errorf("nodes.conf names other nodes than the worker:\n%s", conf)
	}
}

func TestOnlyHooksOfStorageAreAskedAboutDataNodes(t *testing.T) {
	s := newShell(t)
	s.env = append(s.env, "VCN_SCHEDULERS="+s.bin)
	s.write("etc/vcn/data-nodes", "d-0 d-1\n")
	s.stub("batch", `shift 2; for w; do echo "$w busy jobs"; done`)
	s.stub("disks.storage", `shift 2; for w; do echo "$w idle empty"; done`)
	if out, code := s.run(nil, "builtin/base/drain", "sync", "vcn: leaves", "d-1", "w-0"); out != "d-1 idle empty\nw-0 busy jobs; empty\n" || code != 0 {
		t.Errorf("%q, %d", out, code)
	}
}

func TestWorkerBesideDataNodesHandsNothingOver(t *testing.T) {
	s, _ := leavingScratch(t)
	s.write("etc/vcn/data-nodes", "w-1 w-2\n")
	got := s.leave("leaves the cluster", "w-0", "w-1")
	if got != "w-0 idle\nw-1 busy it is to hand over its part of /scratch\n" || !slices.Equal(s.told(), []string{"w-1"}) {
		t.Errorf("%q, told %v", got, s.told())
	}
}

func TestFrontendServesImagesAndNoOtherDisks(t *testing.T) {
	s := newShell(t)
	for disk, serial := range map[string]string{"vda": "", "vdb": "v-homes", "vdc": "image-1"} {
		s.write("sys/block/"+disk+"/serial", serial)
		s.write("dev/"+disk, "all of "+disk)
	}
	for ask, want := range map[string]string{
		"image-1": "ok\nall of vdc", "post-install": "ok\n", "image-2": "the frontend does not have", "v-homes": "want", "": "want",
	} {
		cmd := exec.Command("bash", "builtin/netboot/serve")
		cmd.Env, cmd.Stdin = s.env, strings.NewReader(ask+"\n")
		if out, err := cmd.Output(); err != nil || !strings.HasPrefix(string(out), want) {
			t.Errorf("%q: %q, %v, want %q", ask, out, err, want)
		}
	}
}
