package rolls

import (
	"fmt"
	"regexp"
	"testing"

	"vcn/test/refsite"
)

// nfsSettings returns what the seeds of a cluster's frontend and of one worker set of NFS.
func nfsSettings(t *testing.T, frontend, worker Node, workers int) map[string]string {
	t.Helper()
	c, err := Builtin()
	if err != nil {
		t.Fatal(err)
	}
	front, work := mustResolve(t, c, ApplianceFrontend, "home"), mustResolve(t, c, ApplianceWorker, "home")
	cl := testCluster(t, front, work)
	cl.Nodes = cl.Nodes[:2]
	cl.Nodes[0].CPUs, cl.Nodes[0].MemoryMiB = frontend.CPUs, frontend.MemoryMiB
	cl.Nodes[1].CPUs, cl.Nodes[1].MemoryMiB = worker.CPUs, worker.MemoryMiB
	for i := 1; i < workers; i++ {
		n := cl.Nodes[1]
		n.Name, n.Private.MAC, n.Private.Address = fmt.Sprint("more-", i), fmt.Sprintf("52:54:00:02:%02x:%02x", i/250, i%250), fmt.Sprintf("10.1.%d.%d/16", 1+i/250, 1+i%250)
		cl.Nodes = append(cl.Nodes, n)
	}
	if cl.Secrets, err = MakeSecrets([]Recipe{front, work}, nodeNames(cl.Nodes), []string{"alice", "bob"}, &counter{}); err != nil {
		t.Fatal(err)
	}
	var text []byte
	for i, part := range []struct {
		recipe Recipe
		other  string
	}{{front, "etc/systemd/system/nfs-server.service.d/vcn.conf"}, {work, "etc/nfsmount.conf.d/vcn.conf"}} {
		seed, err := Render(cl, cl.Nodes[i].Name, part.recipe, testManifest(part.recipe))
		if err != nil {
			t.Fatal(err)
		}
		text = append(append(text, member(t, seed, "etc/nfs.conf.d/vcn.conf")...), member(t, seed, part.other)...)
	}
	got := map[string]string{}
	for _, m := range regexp.MustCompile(`(?m)^(threads|nconnect|default)=(\d+)$`).FindAllSubmatch(text, -1) {
		got[string(m[1])] = string(m[2])
	}
	for _, m := range regexp.MustCompile(`echo (\d+) >/proc/fs/nfsd/(\w+)`).FindAllSubmatch(text, -1) {
		got[string(m[2])] = string(m[1])
	}
	return got
}

func TestReferenceSiteAndOthersGetNFSForTheirSizes(t *testing.T) {
	small, large := Node{CPUs: 1, MemoryMiB: 512}, Node{CPUs: 8, MemoryMiB: 16 << 10}
	server := Node{CPUs: refsite.WorkerCPUs, MemoryMiB: int(refsite.WorkerMemoryBytes >> 20)}
	for name, c := range map[string]struct {
		frontend, worker Node
		workers          int
		want             string
	}{
		"small nodes":          {small, small, 30, "map[default:4096 max_block_size:1048576 max_connections:16384 threads:8]"},
		"little memory a core": {small, Node{CPUs: 2, MemoryMiB: 256}, 2, "map[default:1024 max_block_size:1048576 max_connections:16384 threads:8]"},
		"the reference site":   {large, server, refsite.Workers, "map[default:4096 max_block_size:1048576 max_connections:16384 nconnect:8 threads:160]"},
		"a small frontend":     {small, server, refsite.Workers, "map[default:4096 max_block_size:1048576 max_connections:16384 threads:16]"},
		"a thousand workers":   {large, server, 1000, "map[default:4096 max_block_size:1048576 max_connections:16384 nconnect:2 threads:256]"},
	} {
		if got := fmt.Sprint(nfsSettings(t, c.frontend, c.worker, c.workers)); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}
