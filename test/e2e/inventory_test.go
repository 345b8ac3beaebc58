//go:build rooted && scenarios

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"vcn/api"
)

const inventorySpec = `name: kept
project: e2e
slot: {start: asap, for: 4h}
frontend: {memory: 2GiB, disk: 8GiB}
workers: [{name: compute, count: 1, cpus: 1, memory: 1GiB, disk: 8GiB}]
rolls: [slurm, accounting, jupyter, files]
users: [{name: alice, admin: true, keys: [%q]}]
`

// TestOwnersAdditions asks real nodes what a new disk would drop: after vcn's own work, and after an owner's.
func TestOwnersAdditions(t *testing.T) {
	startHosts(t)
	alice, spec := newLogin(t), filepath.Join(t.TempDir(), "spec.yaml")
	if err := os.WriteFile(spec, fmt.Appendf(nil, inventorySpec, alice.pub), 0o600); err != nil {
		t.Fatal(err)
	}
	ctl(t, "reserve", "-f", spec)
	releaseLater(t, "kept")
	awaitState(t, "kept", api.StateActive, 2*provisionMax) // with the build of its images
	on := func(t *testing.T, node, script string) {
		t.Helper()
		t.Log(alice.run(t, convergeMax, "kept", node, "set -e; {\n"+script+"\n}\n"))
	}
	t.Run("untouched", func(t *testing.T) {
		wantAdditions(t, "", "")
		on(t, api.FrontendName, "srun hostname </dev/null; time sudo /usr/lib/vcn/inventory report")
	})
	t.Run("changed by vcn", func(t *testing.T) {
		ctl(t, "user", "add", "kept", "bob", "--key", newLogin(t).key+".pub", "--wait")
		ctl(t, "extend", "kept", "1h", "--wait")
		on(t, api.FrontendName, "echo listed | sudo tee /etc/listed; sudo vcn-files add /etc/listed; sudo vcn-files push")
		wantAdditions(t, "", "")
	})
	t.Run("changed by the owner", func(t *testing.T) {
		on(t, api.FrontendName, `mkdir -p mine/DEBIAN; chmod 755 mine/DEBIAN
printf 'Package: mine\nVersion: 1\nArchitecture: all\nMaintainer: nobody\nDescription: for a test\n' >mine/DEBIAN/control
dpkg-deb -Znone -b mine
sudo sh -ec 'dpkg -i mine.deb; echo rsync hold | dpkg --set-selections
echo "# mine" | tee -a /etc/slurm/slurm.conf >>/etc/ssh/sshd_config
mkdir -p /opt/tool/bin; : >/opt/tool/bin/run; echo data >/var/lib/misc/results; rm /etc/issue.net'`)
		on(t, "compute-0", "sudo touch /usr/local/bin/mine")
		const ofFrontend = "package mine, the hold on package rsync, /etc/slurm/slurm.conf (edited), /etc/ssh/sshd_config (edited), /var/lib/misc/ (edited), /opt/tool/ (added), /etc/issue.net (deleted)"
		wantAdditions(t, ofFrontend, "/usr/local/bin/mine (added)")
		if question := ctl(t, "node", "reinstall", "kept", "frontend", "--allow-data-loss", "kept", "--dry-run"); !strings.Contains(question, ofFrontend) {
			t.Errorf("the dry run says:\n%s", question)
		}
		t.Log(ctl(t, "show", "kept"), ctl(t, "image", "updates", "kept"))
	})
	t.Run("bill of materials", func(t *testing.T) {
		bill := ctl(t, "image", "packages", "kept", "--cyclonedx")
		for _, source := range []string{"glibc", "linux", "openssh", "pam", "slurm-wlm"} {
			if !strings.Contains(bill, "upstream="+source+"%40") {
				t.Errorf("no package has the source %s", source)
			}
		}
	})
}

// wantAdditions asks the frontend and the worker.
func wantAdditions(t *testing.T, frontend, worker string) {
	t.Helper()
	began := time.Now()
	all := must[api.ClusterUpdates](t, "image", "updates", "kept", "--ask")
	for all.Pending() && time.Since(began) < convergeMax {
		t.Log("waiting for the answers of the nodes")
		all = must[api.ClusterUpdates](t, "image", "updates", "kept", "--ask")
	}
	t.Logf("the nodes have answered after %s", time.Since(began).Round(100*time.Millisecond))
	for node, want := range map[string]string{api.FrontendName: frontend, "compute-0": worker} {
		got := all.Of([]string{node}).Groups[0].Additions
		if got.Summary(100) != want || !got.Known {
			t.Errorf("%s reports %q, want %q; %+v", node, got.Summary(100), want, got)
		}
	}
}
