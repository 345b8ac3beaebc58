//go:build rooted && scenarios

package e2e

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"vcn/api"
)

const mixedSpec = `name: mixed
project: e2e
slot: {start: asap, for: 2h}
frontend: {memory: 1GiB}
workers:
  - {name: compute, count: 1}
  - {name: render, count: 1, memory: 768MiB, appliance: render, boot: network}
scratch: {size: 20GiB, over: 2}
rolls: [slurm, render]
users: [{name: alice, admin: true, keys: [%q]}]
`

var installedLine = regexp.MustCompile(`installed from the frontend in .* s`)

// mixed is a cluster with two kinds of workers, of which one installs itself, and with data nodes.
type mixed struct{ alice login }

func TestAppliances(t *testing.T) {
	startHosts(t)
	m, spec := mixed{newLogin(t)}, filepath.Join(t.TempDir(), "mixed.yaml")
	if err := os.WriteFile(spec, fmt.Appendf(nil, mixedSpec, m.alice.pub), 0o600); err != nil {
		t.Fatal(err)
	}
	roll, err := filepath.Abs(filepath.Join("testdata", "render"))
	if err != nil {
		t.Fatal(err)
	}
	ctl(t, "roll", "add", roll)
	ctl(t, "reserve", "-f", spec)
	releaseLater(t, "mixed")
	awaitState(t, "mixed", api.StateActive, provisionMax)
	t.Log(ctl(t, "show", "mixed"))

	t.Run("jobs run on both kinds of workers and not on data nodes", m.jobs)
	t.Run("scratch has its size on two storage hosts", m.scratch)
	t.Run("a restart boots the installed disk", m.restart)
	t.Run("reinstalling installs again and scratch keeps its files", m.reinstall)
}

func (m mixed) says(t *testing.T, node, script, want string) {
	t.Helper()
	if got := m.alice.run(t, convergeMax, "mixed", node, script+"\n"); got != want {
		t.Errorf("%s on %s says:\n%swant:\n%s", script, node, got, want)
	}
}

// installs checks how often the console of render-0 tells of an installation.
func (mixed) installs(t *testing.T, want int) {
	t.Helper()
	lines := installedLine.FindAllString(ctl(t, "node", "console", "mixed", "render-0", "--lines", "1000"), -1)
	if t.Log(lines); len(lines) != want {
		t.Errorf("render-0 has installed itself %d times, want %d", len(lines), want)
	}
}

func (m mixed) jobs(t *testing.T) {
	m.says(t, api.FrontendName, `sinfo -hN -o '%N %m'
srun -N2 sh -c 'echo $(hostname) $(ls /opt)' </dev/null | sort`, "compute-0 448\nrender-0 672\ncompute-0\nrender-0 render\n")
}

func (m mixed) scratch(t *testing.T) {
	r := must[api.Reservation](t, "show", "mixed")
	if a, b := nodeOf(t, r, "scratch-0"), nodeOf(t, r, "scratch-1"); a.Storage == b.Storage {
		t.Errorf("both disks of scratch are on %s", a.Storage)
	}
	// File systems grow to their disks a little after their nodes are ready.
	until(t, convergeMax, "/scratch to have its size", func(context.Context) (bool, string) {
		free := strings.TrimSpace(m.alice.run(t, askMax, "mixed", api.FrontendName, "df -m --output=avail /scratch | tail -n 1\n"))
		mib, _ := strconv.Atoi(free)
		return mib >= 20<<10, free + " MiB are free"
	})
	m.says(t, api.FrontendName, `set -e
srun -N2 sh -c 'for i in 1 2 3 4 5 6 7 8; do head -c 1M /dev/urandom >/scratch/$(hostname).$i; done; md5sum /scratch/$(hostname).*' </dev/null >sums
md5sum -c sums | grep -c OK
for a in $(mfsfileinfo /scratch/* | awk '/copy/ { sub(/:.*/, "", $3); print $3 }' | sort -u); do getent hosts $a | awk '{ print $2 }'; done | sort`,
		"16\nscratch-0\nscratch-1\n")
}

func (m mixed) restart(t *testing.T) {
	m.says(t, "render-0", "echo kept | sudo tee /opt/render/mine", "kept\n")
	ctl(t, "node", "restart", "mixed", "render-0", "--wait")
	m.says(t, "render-0", "cat /opt/render/mine", "kept\n")
	m.installs(t, 1)
}

func (m mixed) reinstall(t *testing.T) {
	m.says(t, api.FrontendName, "echo 'touch /opt/render/post' | sudo tee -a /etc/vcn/post-install >/dev/null", "")
	if _, err := bed.Vcnctl(bounded(t, provisionMax), "node", "reinstall", "mixed", "render-0", "scratch-1", "--wait"); err != nil {
		t.Fatal(err)
	}
	m.installs(t, 2)
	m.says(t, api.FrontendName, "srun -w render-0 sh -c 'ls /opt/render; md5sum -c sums | grep -c OK' </dev/null", "post\n16\n")
}
