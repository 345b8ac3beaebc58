//go:build labguest && labdevices

package labguest

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"vcn/api"
	"vcn/hostops/images"
	"vcn/rolls"
	"vcn/test/lab"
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
	b.startDeviceSite(t, store, confGPUHost)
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
