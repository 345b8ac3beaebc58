//go:build rooted && scenarios

package compare

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"vcn/rolls/guestapi"
	"vcn/test/realslurm"
)

// controllerLoop does what the roll has systemd do. A reconfigured controller is another process, so it waits for the name.
const controllerLoop = `set +e
while :; do
	/usr/lib/vcn/slurm-slot start; /usr/lib/vcn/slurm-settings start; /usr/lib/vcn/job-ids start
	echo >>/run/starts
	slurmctld -D
	while pgrep -r D,R,S ^slurmctld >/dev/null; do sleep 0.2; done
	SERVICE_RESULT=success /usr/lib/vcn/job-ids stop
	[ ! -e /run/next-cluster ] || rm -r /run/next-cluster /var/lib/slurm/slurmctld/*
done`

const settingsConf = `ClusterName=cluster
SlurmctldHost=localhost(127.0.0.1)
StateSaveLocation=/var/lib/slurm/slurmctld
SlurmctldLogFile=/var/log/slurm/slurmctld.log
Include /etc/slurm/job-ids.conf
Include /etc/slurm/merged.conf
`

func TestOwnersSettingsWithRealSlurm(t *testing.T) {
	s := &slurm{t: t, root: realslurm.Unpack(t)}
	build := exec.Command("go", "build", "-o", s.root+guestapi.Dir+guestapi.ProgramName, "vcn/rolls/vcnguest")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	realslurm.Output(t, build)
	for _, ability := range []guestapi.Ability{guestapi.JobIDs, guestapi.SlurmSettings} {
		realslurm.Output(t, exec.Command("ln", "-sf", guestapi.ProgramName, s.root+ability.Path()))
	}
	realslurm.Output(t, exec.Command("install", currentRoll+"/scontrol", s.root+"/usr/local/sbin/"))
	for name, text := range map[string]string{
		"etc/slurm/slurm.conf": settingsConf, "etc/slurm/nodes.conf": "NodeName=compute-[0-3] NodeAddr=127.0.0.[3-6] State=FUTURE\n",
		"etc/slurm/cluster-id": "first\n", "etc/slurm/slot-end": fmt.Sprintln(time.Now().Add(slot).Unix()), "etc/hosts": "127.0.0.1 localhost\n",
		"etc/vcn/volumes": "serial home /home\n", "home/.vcn/job-id": "41 earlier\n",
		"var/lib/slurm/slurmctld/vcn-edited.conf": "PartitionName=old Nodes=ALL\n",
	} {
		realslurm.Output(t, exec.Command("mkdir", "-p", filepath.Dir(filepath.Join(s.root, name))))
		if err := os.WriteFile(filepath.Join(s.root, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	s.Slurm = realslurm.Start(t, s.root, controllerLoop)
	const queue = "squeue -h -S i -o '%i %P' | xargs"
	const reconfigure = "/usr/local/sbin/scontrol reconfigure"
	restart := func() {
		t.Helper()
		s.Run(": >/run/starts; scontrol shutdown slurmctld")
		s.Await("[ -s /run/starts ] && scontrol ping >/dev/null && echo up", "up")
	}
	wantNotice := func(part string) {
		t.Helper()
		if notice := s.compare().Notice; !strings.Contains(notice, part) {
			t.Errorf("the notice is %q, want %q in it", notice, part)
		}
	}
	s.Await("sinfo -h -o %R | sort | xargs", "all old")
	wantNotice("former.conf")

	s.Run(`printf 'Licenses=solver:1\nPartitionName=all MaxTime=60\nPartitionName=debug Nodes=compute-[2-9]\n' >/etc/slurm/local.conf
` + reconfigure + `
sbatch -p debug --wrap true; sbatch -L solver --wrap true; sbatch -p old --wrap true`)
	s.Await("scontrol show partition all | grep -o 'MaxTime=[^ ]*'", "MaxTime=01:00:00")

	s.Run("echo PriorityType=priority/nope >>/etc/slurm/local.conf; if " + reconfigure + "; then exit 1; fi")
	s.Await(queue, "41 debug 42 all 43 old")
	s.Run("rm /run/vcn-slurm-settings/state") // as after a boot
	restart()
	s.Await(queue, "41 debug 42 all 43 old")
	wantNotice("Slurm has the earlier settings: slurmctld says: failed to initialize priority plugin")

	s.Run(": >/etc/slurm/local.conf; rm /etc/slurm/former.conf; " + reconfigure)
	restart()
	s.Await(queue, "41 debug 42 all 43 old")
	wantNotice("partition debug is not in")

	s.Run(": >/run/next-cluster")
	restart()
	s.Await("sbatch --parsable --wrap true", "44")
}
