//go:build rooted && scenarios

package images

import (
	"bytes"
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"vcn/rolls"
)

const (
	manyWorkers = 1000
	manyClients = 300
)

// thousand returns the workers of the largest cluster.
func thousand() (nodes []rolls.Node) {
	for i := range manyWorkers {
		nodes = append(nodes, rolls.Node{Name: fmt.Sprint("compute-", i), Role: "worker", Group: "compute", CPUs: 1, MemoryMiB: 512,
			Private: rolls.NIC{MAC: fmt.Sprintf("52:54:00:02:%02x:%02x", i/250, i%250), Address: fmt.Sprintf("10.1.%d.%d/16", 1+i/250, 1+i%250)}})
	}
	return nodes
}

// nfsClients has so many clients mount the homes, each from a network namespace and under a name of its own. They
// stay for six leases, and then each writes a file. It prints the numbers of files, and of connections that were made.
const nfsClients = `set -e
modprobe -a bridge veth nfsv4
ip link add clients type bridge
ip address add 10.1.200.1/21 dev clients
ip link set clients up
nft flush ruleset
install -d -m 777 /home/many
accepted() { awk '/^Tcp: [0-9]/ { print $7 }' /proc/net/snmp; }
for i in $(seq %[1]d); do echo "netns add c$i
link add v$i master clients up type veth peer eth0 netns c$i"; done | ip -batch -
before=$(accepted)
for i in $(seq %[1]d); do
	mkdir /run/m$i
	nsenter --net=/run/netns/c$i unshare --uts sh -ec "echo c$i >/proc/sys/kernel/hostname
		printf 'address add 10.1.$((201 + i / 250)).$((1 + i %% 250))/21 dev eth0\nlink set eth0 up\n' | ip -batch -
		exec mount.nfs4 10.1.200.1:/home /run/m$i -n -o rw,vers=4.2,noatime,hard,retry=0"
done
sleep 60
for i in $(seq %[1]d); do echo $i >/run/m$i/many/$i; done
echo $(ls /home/many | wc -l) $(ls /proc/fs/nfsd/clients | wc -l) $(($(accepted) - before)) $(cat /proc/fs/nfsd/threads)
`

func TestNFSOfAThousandKeepsHundredsOfClients(t *testing.T) {
	runtime.LockOSThread() // see boot
	defer runtime.UnlockOSThread()
	ctx, cancel := context.WithTimeout(t.Context(), 40*time.Minute)
	defer cancel()
	b := newBed(ctx, t)
	if err := os.WriteFile(b.data, make([]byte, 64<<20), 0o600); err != nil {
		t.Fatal(err)
	}
	b.workers, b.memoryMiB = thousand(), 2048
	f := b.boot(ctx, "alice")
	f.says(ctx, "vcn: phase home")
	f.ssh(ctx, "alice", "sudo systemctl stop vcn-ready slurmctld") // they would look for the workers all the time
	f.want(ctx, "alice", "sudo sh <<'END'\n"+fmt.Sprintf(nfsClients, manyClients)+"END", fmt.Sprintf("%d %[1]d %[1]d 64", manyClients))
}

// slurmWorkers runs in a tree with the software of both appliances and the frontend's seed. It starts the controller,
// and so many workers in namespaces of their own. They must not touch this machine's control groups.
const slurmWorkers = `set -e
mount -t proc proc /proc
mount -t tmpfs tmpfs /run
mount -t tmpfs tmpfs /sys
hostname frontend
ulimit -n "$(ulimit -Hn)"
sed -i 's/^ProctrackType=.*/ProctrackType=proctrack\/linuxproc/; s/^TaskPlugin=.*/TaskPlugin=task\/none/' /etc/slurm/slurm.conf
sed -i '/^PrologFlags=X11$/d' /etc/slurm/slurm.conf # it needs control groups
: >/etc/slurm/temporary.conf # a job's own /tmp needs that flag
sed -i '/^SlurmdPidFile=/d; $a SlurmdPidFile=/var/spool/slurmd/pid' /etc/slurm/slurm.conf # each worker has that directory for itself
echo CgroupPlugin=cgroup/v1 >/etc/slurm/cgroup.conf
ip link set lo up
ip link add nodes up type bridge
ip address add 10.1.0.1/16 dev nodes
install -d -o munge /run/munge /run/vcn-slurmctld
setpriv --reuid munge --regid munge --init-groups munged
slurmctld
for i in $(seq 0 $((%[1]d - 1))); do
	ip netns add c$i
	ip link add v$i master nodes up type veth peer eth0 netns c$i
	nsenter --net=/run/netns/c$i unshare --uts --mount sh -ec "hostname compute-$i; mount -t tmpfs tmpfs /var/spool/slurmd
		ip address add $(getent hosts compute-$i | cut -d ' ' -f 1)/16 dev eth0; ip link set eth0 up; ip link set lo up
		mount -t tmpfs tmpfs /var/log/slurm; slurmd -D >>/tmp/slurmd.log 2>&1 &"
done
idle() { sinfo -h -t idle -o %%D; }
n=0
until [ "$(idle)" = %[1]d ]; do [ $((n += 1)) -lt 300 ] || { tail /tmp/slurmd.log /var/log/slurm/slurmctld.log; exit 1; }; sleep 1; done
srun -Q --mpi=none -N%[1]d hostname </dev/null | sort -u | wc -l
mkdir /tmp/frames
sbatch -Q --array=100001-101440 -o /dev/null --wrap ': >/tmp/frames/$SLURM_ARRAY_TASK_ID'
while [ -n "$(squeue -h)" ]; do sleep 2; done
ls /tmp/frames | wc -l
idle
`

// The daemons run on this machine's own processor: hundreds of them would take an emulated one an hour.
func TestSlurmOfAThousandRunsJobsOnHundreds(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Minute)
	defer cancel()
	_, recipes, ims := builtImages(ctx, t)
	root, err := os.MkdirTemp("/var/tmp", "vcn-slurm-")
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(root)
	run := func(cmd *exec.Cmd) string {
		t.Helper()
		var said bytes.Buffer
		cmd.Stderr = &said
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("%s: %v\n%s%.4000s", cmd.Args[0], err, out, &said)
		}
		return string(out)
	}
	worker := filepath.Join(root, "worker")
	run(exec.CommandContext(ctx, "sh", "-ec", `debugfs -R "rdump / $1" "$2"; mkdir "$3"; debugfs -R "rdump /usr /etc/alternatives $3" "$4"
cp -anl "$3/usr" "$1" || :; cp -anl "$3/alternatives" "$1/etc" || :; mkdir -p "$1/var/spool/slurmd"; chmod 755 "$1"; chmod 1777 "$1/tmp"`,
		"sh", root, ims[rolls.ApplianceFrontend].Root, worker, ims[rolls.ApplianceWorker].Root))
	c := rolls.Cluster{ID: "test", Name: "lab", Project: "studio", Subnet: "10.1.0.0/16", Nodes: append([]rolls.Node{{Name: "frontend", Role: "frontend", CPUs: 8, MemoryMiB: 16384,
		Private: rolls.NIC{MAC: "52:54:00:01:01:01", Address: "10.1.0.1/16"}}}, thousand()...)}
	recipe := recipes[rolls.ApplianceFrontend]
	if c.Secrets, err = rolls.MakeSecrets([]rolls.Recipe{recipe}, namesOf(c.Nodes), nil, rand.Reader); err != nil {
		t.Fatal(err)
	}
	seed, err := rolls.Render(c, "frontend", recipe, ims[rolls.ApplianceFrontend].Manifest)
	if err != nil {
		t.Fatal(err)
	}
	untar := exec.CommandContext(ctx, "tar", "-xp", "--numeric-owner", "-C", root)
	untar.Stdin = bytes.NewReader(seed)
	run(untar)
	cmd := exec.CommandContext(ctx, "sh", "-ec", `mount --make-rprivate /; mount --bind "$1" "$1"; mount --rbind /dev "$1/dev"; exec chroot "$1" sh -c "$2"`, "sh", root, fmt.Sprintf(slurmWorkers, manyClients))
	cmd.Env = []string{"PATH=/usr/sbin:/usr/bin:/sbin:/bin"}
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNS | syscall.CLONE_NEWPID | syscall.CLONE_NEWNET | syscall.CLONE_NEWUTS | syscall.CLONE_NEWIPC}
	if got, want := strings.Fields(run(cmd)), fmt.Sprintf("[%d 1440 %[1]d]", manyClients); fmt.Sprint(got) != want {
		t.Errorf("workers of one job, tasks of an array, and idle workers afterwards: %v, want %s", got, want)
	}
}
