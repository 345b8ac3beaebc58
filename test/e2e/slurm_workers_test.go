//go:build rooted && scenarios

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"vcn/api"
)

const slurmWorkersSpec = `name: lab
project: e2e
slot: {start: asap, for: 2h}
workers:
  - {name: small, count: 1, cpus: 2, memory: 512MiB}
  - {name: large, count: 1, cpus: 1, memory: 1GiB}
rolls: [slurm]
packages: [libpam-systemd]
users: [{name: alice, admin: true, keys: [%q]}]
`

// TestSlurmWorkersConfineTheirJobs checks what only a worker's own kernel can show of the roll's settings.
func TestSlurmWorkersConfineTheirJobs(t *testing.T) {
	startBareHosts(t)
	alice, spec := newLogin(t), filepath.Join(t.TempDir(), "lab.yaml")
	if err := os.WriteFile(spec, fmt.Appendf(nil, slurmWorkersSpec, alice.pub), 0o600); err != nil {
		t.Fatal(err)
	}
	r := must[api.Reservation](t, "reserve", "-f", spec)
	releaseLater(t, r.ID)
	awaitState(t, r.ID, api.StateActive, imagesMax+provisionMax)
	does := func(name, script, says string) {
		t.Run(name, func(t *testing.T) { rollUse{script, says}.check(t, alice, "lab", api.FrontendName) })
	}

	does("Slurm and the guest see the same processors",
		`sinfo -h -n small-0 -o %z
srun -w small-0 lscpu -p=socket,core | grep -v '#'`, "1:2:1\n0,0\n0,1\n")
	does("each task is bound to its core",
		`srun -w small-0 --cores-per-socket=2 -n2 -l awk '/Cpus_allowed_list/ { print $2 }' /proc/self/status | sort`, "0: 0\n1: 1\n")
	does("what a job starts by ssh ends with it",
		`srun -w large-0 sh -ec 'grep -o pam_systemd /etc/pam.d/common-session
ssh large-0 "grep -o /job_ /proc/self/cgroup; sleep 4242 >/dev/null 2>&1 &"'
srun -w large-0 sh -c 'pgrep -cfx "sleep 4242" || :'`, "pam_systemd\n/job_\n0\n")
	for worker, fits := range map[string]string{"small-0": "370M", "large-0": "820M"} {
		does("a job that takes all memory of "+worker+" harms only itself", fmt.Sprintf(`w=%s
srun -w $w --mem=0 dd if=/dev/zero of=/dev/null bs=%s count=1 status=none
srun -w $w --mem=0 tail /dev/zero 2>&1 | grep -o 'Out Of Memory' | uniq
ssh $w sudo dmesg | sed -n 's/.*Killed process [0-9]* (\(.*\)) total.*/\1/p' | sort -u
srun -w $w hostname`, worker, fits), "Out Of Memory\ntail\n"+worker+"\n")
	}
}
