//go:build labguest && labdevices

package labguest

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"vcn/api"
	"vcn/hostops/images"
	"vcn/rolls"
	"vcn/test/lab"
	"vcn/test/testbed"
)

const confGPUHost = `classes: [compute]
storage: {dir: ` + imagesDir + `/.volumes}
network: {driver: vxlan}
images: {dir: ` + imagesDir + `}
raft: {neverPeer: true}
workerDelay: 0s
devices: [{name: flash, match: "` + lab.NVMeID + `"}]
`

// TestLabGPUBlueprint boots the catalogue's entry for GPUs, and starts its notebook in a job that has a device.
// Only the worker runs nested: JupyterHub does not start in time there.
func TestLabGPUBlueprint(t *testing.T) {
	sources, err := images.Sources(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	b, store := newEmptyBed(t), cacheDir("labguest", "gpu-images")
	for _, line := range sources {
		b.sources = append(b.sources, line+" contrib non-free non-free-firmware")
	}
	b.buildImages(t, store, rolls.Debian13, "slurm", "accounting", "python", "devel", "nvidia", "jupyter")
	site := b.startTestbed(t, store, testbed.HostConfig{Classes: []api.Class{api.ClassGateway, api.ClassStorage}, CPUs: 2, Memory: 4 * api.GiB})
	b.b = labHost(b.startDeviceMachine(t, "host-b", store))
	b.sh(t, b.b, "modprobe kvm_amd")
	b.joinSecond(t, site.Hosts[0].Address, besideTestbed, confGPUHost)
	b.await(t, bedMax, "a host to offer devices", func(ctx context.Context) (bool, string) {
		hosts, err := query[api.List[api.Host]](ctx, b, "host", "list")
		return slices.ContainsFunc(hosts.Items, func(h api.Host) bool { return h.Status == "alive" && len(h.Devices) > 0 }), fmt.Sprint(hosts, err)
	})
	l := b.newLogin(t)
	b.ctl(t, "reserve", "--blueprint", "gpu", "--project", "lab", "--device", "flash=1", "--user", "alice", "--key", l.key+".pub",
		"--frontend-disk", "4GiB", "--home", "256MiB", "--cpus", "1", "--memory", "1GiB", "--disk", "6GiB", "--disks", "local")
	l.at(t, b.awaitActive(t, "gpu"))
	b.await(t, activeMax, "the notebook to be ready", func(ctx context.Context) (bool, string) {
		job, err := query[api.Job](ctx, b, "job", "start", "gpu", "jupyter-job", "--gpus", "1")
		return job.Ready, fmt.Sprint(job, err)
	})
	const probe = `ssh -n compute-0 'grep -z ^CUDA_VISIBLE /proc/$(pgrep -o jupyter-lab)/environ'` + "\n"
	if got := b.run(t, l, shellMax, api.FrontendName, probe); !strings.Contains(got, "CUDA_VISIBLE_DEVICES=0") {
		t.Errorf("JupyterLab has %q", got)
	}
}
