//go:build rooted

package e2e

import (
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/hostops"
	"vcn/hostops/hosttest"
	"vcn/hostops/libvirt"
	"vcn/hostops/qcow2"
	"vcn/test/tutorial"
)

// What the rolls promise beside the scheduler: a script for the frontend, and what it prints. Its
// function worker runs a command on compute-0.
const (
	promised = `echo between workers: $(worker ssh compute-1 hostname)
echo home: $(worker findmnt -no FSTYPE /home) $(stat -c %U:%G:%a ~) skeleton $(ls -a ~ | grep -c bashrc)
echo key: $(sudo stat -c %U:%G:%a /etc/munge/munge.key)
for i in $(seq 60); do test $(df -k --output=size / | tail -1) -gt 4500000 && break; sleep 1; done
test $(df -k --output=size / | tail -1) -gt 4500000 && echo the disk has grown
test $(cat /etc/machine-id) != $(worker cat /etc/machine-id) && echo machines differ
echo failed: $(systemctl --failed --no-legend --plain; worker systemctl --failed --no-legend --plain)
echo masquerade: $(sudo nft list ruleset | grep -c masquerade)
echo ping: $(ping -qc1 localhost | grep -o '1 received') files: $(srun sh -c 'ulimit -n' </dev/null) $(ulimit -n)
echo limits: $(cat /proc/sys/net/ipv4/neigh/default/gc_thresh3) $(sudo cat /proc/fs/nfsd/max_connections)
`
	promisedSays = `between workers: compute-1
home: nfs4 alice:alice:700 skeleton 1
key: munge:munge:400
the disk has grown
machines differ
failed:
masquerade: 1
ping: 1 received files: 131072 65536
limits: 8192 16384
`
)

// missingPrograms returns a script that names what the manual expects of some rolls, and the frontend lacks.
func missingPrograms(rolls ...string) string {
	var all []string
	for _, roll := range rolls {
		all = append(all, tutorial.Programs[roll])
	}
	return "bash -lc 'PATH=$PATH:/usr/sbin; for p; do command -v $p >/dev/null || echo no $p; done' - " + strings.Join(all, " ") + "\n"
}

func (l *life) promised(t *testing.T) {
	script := "worker() { " + l.ssh() + ` -n compute-0 "$@"; }` + "\n" + promised + missingPrograms("base", "home", "slurm")
	if got := l.run(t, convergeMax, "alpha", api.FrontendName, script); got != promisedSays {
		t.Errorf("alpha says:\n%swant:\n%s", got, promisedSays)
	}
}

// What people expect of any cluster, and what it prints. The test's login has sent a Mac's locale.
const (
	habits = `locale charmap; perl -e 1 2>&1
echo $(command -v rsync xauth) $(man -w sbatch)
for size in -N40 -c8 --tmp=100M --begin=now+30days; do sbatch -H -J large -o /dev/null $size --wrap true 2>&1 >/dev/null | cut -d: -f2; done
scancel -n large
for option in --array=1-20000 --tmp=1T -pgpu; do sbatch $option --wrap true 2>&1 | grep -o 'MaxJobCount\|has 4096 MiB\|one of: all'; done
export XAUTHORITY=$(mktemp) DISPLAY=localhost:77.0
xauth add frontend/unix:77 . $(mcookie)
perl -MIO::Socket::INET -e '$l = IO::Socket::INET->new(Listen => 1, LocalPort => 6077); exit if fork; alarm 120; $x = $l->accept; print $x "a window\n"; <$x>' </dev/null >/dev/null 2>&1
srun -Q --x11 bash -c 'n=${DISPLAY#*:}; head -n 1 </dev/tcp/127.0.0.1/$((6000 + ${n%.*}))' </dev/null
`
	habitsSay = `UTF-8
/usr/bin/rsync /usr/bin/xauth /usr/share/man/man1/sbatch.1.gz
 this job cannot start until the cluster grows
 this job cannot start
 this job waits until the slot is extended
MaxJobCount
has 4096 MiB
one of: all
a window
`
	// fullHome fills the disk of the homes from a worker. The file takes no room on the host, because it is never written.
	fullHome = `trap 'rm -f big' EXIT
worker 'fallocate -l 10G big' 2>/dev/null
echo free: $(($(df --output=avail /home | tail -1) > 1000)) system: $(($(df --output=avail / | tail -1) > 1000000))
sbatch -H -J full -o /dev/null --wrap true | cut -d ' ' -f 1; scancel -n full
`
	fullHomeSays = "free: 0 system: 1\nSubmitted\n"
	overQuota    = `trap 'rm -f big' EXIT
worker 'fallocate -l 100M big' 2>&1 | sed 's/.*: //'
worker quota --no-wrap | awk '/^ *.dev/ { print $4 }'
`
	overQuotaSays = "Disk quota exceeded\n65536\n"
)

func (l *life) habits(t *testing.T) {
	cmd := l.anew().shell(bounded(t, convergeMax), "alpha", api.FrontendName, habits)
	cmd.Args = slices.Insert(cmd.Args, 3, "-o", "SetEnv=LC_CTYPE=UTF-8 LC_ALL=de_DE.UTF-8")
	if got, err := cmd.CombinedOutput(); string(got) != habitsSay {
		t.Errorf("alpha says (%v):\n%swant:\n%s", err, got, habitsSay)
	}
	script := "worker() { " + l.ssh() + ` -n compute-0 "$@"; }` + "\n" + fullHome
	if got := l.run(t, convergeMax, "alpha", api.FrontendName, script); got != fullHomeSays {
		t.Errorf("with a full home alpha says:\n%swant:\n%s", got, fullHomeSays)
	}
}

// homeQuota gives the accounts of a cluster that runs a quota, and takes it away again.
func (l *life) homeQuota(t *testing.T) {
	ctl(t, "change", "alpha", "--home-quota", "64MiB")
	defer ctl(t, "change", "alpha", "--home-quota", "0")
	script := "worker() { " + l.ssh() + ` -n compute-0 "$@"; }` + "\n" + overQuota
	if got := l.run(t, convergeMax, "alpha", api.FrontendName, script); got != overQuotaSays {
		t.Errorf("with a quota alpha says:\n%swant:\n%s", got, overQuotaSays)
	}
}

// randomAddresses waits for ASLR, which an emulated node gets only after its boot.
func (l *life) randomAddresses(t *testing.T) {
	l.each(t, convergeMax, "alpha", namesOf(l.alpha), "until read -r now </proc/sys/kernel/randomize_va_space && [ $now = 2 ]; do sleep 1; done")
}

// addressesStayFixed looks at the frontend after a boot. The roll no-aslr has put a file into its /etc/sysctl.d.
func (l *life) addressesStayFixed(t *testing.T) {
	const script = "sudo systemctl start vcn-late.service; cat /proc/sys/kernel/randomize_va_space\n"
	if got := l.run(t, convergeMax, "alpha", api.FrontendName, script); got != "0\n" {
		t.Errorf("the owner has set kernel.randomize_va_space to 0, and it is %q", got)
	}
}

// frames is an array job, each part of which writes a file. (sbatch --wait looks too seldom.)
const frames = `mkdir frames
sbatch --array=1-4 -o /dev/null --wrap 'echo frame $SLURM_ARRAY_TASK_ID >frames/$SLURM_ARRAY_TASK_ID.txt'
until [ "$(cat frames/* 2>/dev/null | wc -l)" = 4 ]; do sleep 0.5; done
`

// renderFrames runs that job, and copies the files to here.
func renderFrames(t *testing.T, l login, cluster string) {
	t.Helper()
	here := t.TempDir()
	l.run(t, convergeMax, cluster, api.FrontendName, frames)
	ctl(t, "cp", "-i", l.key, cluster+":frames", here)
	for i := range 4 {
		name := filepath.Join(here, "frames", fmt.Sprintf("%d.txt", i+1))
		if got, err := os.ReadFile(name); err != nil || string(got) != fmt.Sprintf("frame %d\n", i+1) {
			t.Errorf("of the results %s is %q: %v", name, got, err)
		}
	}
}

// ownersMark is the owner's change of a file that the seed has.
const ownersMark = "echo '#owner' | sudo tee -a /etc/ssh/ssh_known_hosts >/dev/null; sync\n"

// reboots has the owner reboot the frontend: the seed is not applied again over what
// was changed since, and the workers find it again. See power about a worker.
func (l *life) reboots(t *testing.T) {
	pids, boots := guestsOf(t, l.alpha), l.bootIDs(t, l.alpha)
	began := time.Now()
	_ = l.shell(bounded(t, askMax), "alpha", api.FrontendName, ownersMark+"sudo systemctl reboot\n").Run() // the connection may end before the answer
	l.hangUp(t)
	until(t, convergeMax, "the frontend to have rebooted", func(ctx context.Context) (bool, string) {
		ctx, cancel := context.WithTimeout(ctx, askMax)
		defer cancel()
		out, err := l.anew().shell(ctx, "alpha", api.FrontendName, "cat /proc/sys/kernel/random/boot_id; tail -n 1 /etc/ssh/ssh_known_hosts\n").Output()
		id, rest, _ := strings.Cut(string(out), "\n")
		if err == nil && id != boots[api.FrontendName] && rest != "#owner\n" {
			t.Fatalf("after the reboot the owner's change is gone: %q", rest)
		}
		return err == nil && id != boots[api.FrontendName], fmt.Sprint(err, id)
	})
	awaitWhole(t, "alpha")
	t.Logf("it is back after %v", time.Since(began).Round(time.Millisecond))
	if now := guestsOf(t, l.alpha); !maps.Equal(now, pids) {
		t.Errorf("guests are %v, before %v", now, pids)
	}
	l.srun(t, l.alpha)
}

// power restarts a worker, stops it and starts it again, and reads its console. Its disk
// stays, with what the owner has changed; while it is stopped, it stays off though its host's vcnd restarts.
func (l *life) power(t *testing.T) {
	const worker = "compute-1"
	node := func(verb string) {
		t.Helper()
		if _, err := bed.Vcnctl(bounded(t, askMax+convergeMax), "node", verb, "alpha", worker, "--wait"); err != nil {
			t.Fatal(err)
		}
		l.hangUp(t)
	}
	// vcn-init says this once in each boot.
	boots := func() int {
		t.Helper()
		return strings.Count(ctl(t, "node", "console", "alpha", worker, "--lines", "10000"), "vcn-init: done")
	}
	degraded := func() int { t.Helper(); return count(events(t, "alpha"), "reservation.degraded") }
	h := host(t, nodeOf(t, l.alpha, worker).Host)
	l.run(t, askMax, "alpha", worker, ownersMark)
	booted, missed, pid := boots(), degraded(), guests(t, h)[domainName(l.alpha, worker)]

	node("restart")
	if now := guests(t, h)[domainName(l.alpha, worker)]; now == 0 || now == pid {
		t.Errorf("after a restart its guest is process %d, before %d", now, pid)
	}
	if now := boots(); now != booted+1 {
		t.Errorf("after a restart its console shows %d boots, before %d", now, booted)
	}
	if now := degraded(); now != missed {
		t.Errorf("a restart counts as a failure: alpha was degraded %d times, before %d", now, missed)
	}
	if got := l.run(t, askMax, "alpha", worker, "tail -n 1 /etc/ssh/ssh_known_hosts\n"); got != "#owner\n" {
		t.Errorf("after a restart the owner's change is gone: %q", got)
	}

	node("stop")
	if err := h.Stop(); err != nil {
		t.Fatal(err)
	}
	if err := h.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	awaitHosts(t)
	until(t, convergeMax, "alpha to miss "+worker+" alone", func(ctx context.Context) (bool, string) {
		r, err := query[api.Reservation](ctx, "show", "alpha")
		missed := ""
		for _, c := range r.Conditions {
			missed += c.Message
		}
		return err == nil && strings.HasPrefix(missed, worker+" was stopped by ") && !strings.Contains(missed, ";"), fmt.Sprint(err, r.Conditions, nodeStates(r))
	})
	if pid := guests(t, h)[domainName(l.alpha, worker)]; pid != 0 {
		t.Errorf("it was stopped, and runs as process %d since its host's vcnd has restarted", pid)
	}
	damage(t, worker)
	began := time.Now()
	node("start")
	t.Logf("a plain start took %v", time.Since(began).Round(time.Millisecond))
	if out := ctl(t, "node", "console", "alpha", worker, "--lines", "10000"); !strings.Contains(out, "errors, check forced") {
		t.Errorf("the damaged disk of %s was not checked at its start", worker)
	}
	awaitWhole(t, "alpha")
	l.srun(t, l.alpha)
}

// damage notes errors in the root file system of a node that is off, as ext4 does itself.
func damage(t *testing.T, node string) {
	t.Helper()
	run := func(name string, args ...string) {
		if out, err := exec.CommandContext(t.Context(), name, args...).CombinedOutput(); err != nil {
			t.Fatalf("%s %q: %v: %s", name, args, err, out)
		}
	}
	volumes, scratch := filepath.Join(places.run, "h*", "data", "volumes"), filepath.Join(t.TempDir(), "disk")
	for _, disk := range slices.Concat(files(t, filepath.Join(volumes, "*.raw")), files(t, filepath.Join(volumes, "*"+qcow2.Suffix))) {
		raw := disk
		if qcow2.Is(disk) { // debugfs reads no overlay
			raw = scratch
			run("qemu-img", "convert", "-U", "-f", "qcow2", "-O", "raw", disk, raw)
		}
		name, err := exec.CommandContext(t.Context(), "/sbin/debugfs", "-R", "cat /etc/hostname", raw).Output()
		if err != nil || strings.TrimSpace(string(name)) != node {
			continue
		}
		run("/sbin/debugfs", "-w", "-R", "set_super_value state 3", raw)
		if raw != disk { // the superblock is in the first 4 KiB
			run("qemu-io", "-f", "qcow2", "-c", "write -s "+raw+" 0 4k", disk)
		}
		return
	}
	t.Fatalf("no disk of %s is found", node)
}

// What the hook that drains workers does with the real scheduler: it says idle only when
// that is certain, and leaves alone what a person has drained.
const (
	drainHook = `drain() { sudo /usr/lib/vcn/drain sync 'vcn: leaves the cluster' "$@"; }
state() { sinfo -h -n $on -o "$1"; }
until_state() { for i in $(seq 120); do [ "$(state %T)" = $1 ] && return; sleep 1; done; echo "not $1 but $(state %T)"; }
job=$(sbatch --parsable -N1 -o /dev/null --wrap 'sleep 900')
for i in $(seq 120); do [ "$(squeue -h -j $job -o %T)" = RUNNING ] && break; sleep 1; done
on=$(squeue -h -j $job -o %N)
drain $on | sed "s/^$on/ON/; s/$job/JOB/"
state '%T %E'
drain $on compute-7 | grep compute-7
drain
until_state allocated # the controller marks a node with a star until its daemon has answered again
sudo scontrol update NodeName=$on State=DRAIN Reason=mine
drain $on >/dev/null; drain
state '%T %E'
sudo scontrol update NodeName=$on State=RESUME
sudo systemctl stop slurmctld
drain $on | cut -d' ' -f2
sudo systemctl start slurmctld
for i in $(seq 120); do scontrol ping >/dev/null && break; sleep 1; done
scancel $job
for i in $(seq 120); do drain $on | grep -x "$on idle *" >/dev/null && echo idle && break; sleep 2; done
drain
until_state idle
`
	drainHookSays = `ON busy jobs JOB
draining vcn: leaves the cluster
compute-7 unknown slurmctld does not know it
draining mine
unknown
idle
`
)

func (l *life) drainHook(t *testing.T) {
	if got := l.run(t, convergeMax, "alpha", api.FrontendName, drainHook); got != drainHookSays {
		t.Errorf("the hook says:\n%swant:\n%s", got, drainHookSays)
	}
	l.srun(t, l.alpha)
}

// notices are shown at login, and not any more once they are taken away.
func (l *life) notices(t *testing.T) {
	const script = `echo "end-1h $(printf 'it ends soon' | base64)" | sudo /usr/lib/vcn/notices sync
cat /etc/motd.d/vcn
sudo /usr/lib/vcn/notices sync </dev/null
test -e /etc/motd.d/vcn || echo gone
`
	if got := l.run(t, askMax, "alpha", api.FrontendName, script); got != "* it ends soon\ngone\n" {
		t.Errorf("the notices are %q", got)
	}
}

// agentConforms runs the suite for guests' agents against a worker of alpha. The vcnd of
// the worker's host is down meanwhile. The suite ends with the worker off, and vcnd starts
// it again. Nobody needs the worker after that.
func (l *life) agentConforms(t *testing.T) {
	n := l.alpha.Nodes[len(l.alpha.Nodes)-1]
	worker := n.Name
	h := host(t, n.Host)
	cluster := must[api.Status](t, "status").ClusterID
	if err := h.Stop(); err != nil {
		t.Fatal(err)
	}
	d, err := libvirt.New(libvirt.Config{Socket: h.Libvirt(), Cluster: cluster})
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	sh := func(script string) []string { return []string{"/bin/sh", "-c", script} }
	env := hosttest.GuestsEnv{
		Guests: d, Domains: d, Node: hostops.DomainSpec{Reservation: l.alpha.ID, Node: worker, Generation: n.Generation},
		Cat: []string{"/bin/cat"}, Fails: sh("echo out; echo err >&2; exit 3"), Killed: sh("kill -9 $$"),
		Long: sh("sleep 100000"), Floods: sh("head -c 2500000 /dev/zero"),
		Silence: func(t *testing.T) {
			l.run(t, askMax, "alpha", worker, "sudo systemctl stop vcn-ready.service\n")
		},
		Reopen: func(t *testing.T) {
			l.run(t, askMax, "alpha", worker, "sudo systemctl start vcn-ready.service\n")
			until(t, askMax, "the agent to answer", func(ctx context.Context) (bool, string) {
				_, err := d.Run(ctx, l.alpha.ID, worker, n.Generation, hostops.GuestCommand{Args: []string{"/bin/true"}})
				return err == nil, fmt.Sprint(err)
			})
		},
	}
	hosttest.TestGuests(t, func(*testing.T) hosttest.GuestsEnv { return env })
	if err := h.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	awaitHosts(t)
	until(t, convergeMax, worker+" to run again", func(context.Context) (bool, string) {
		return guests(t, h)[domainName(l.alpha, worker)] != 0, "it does not run at " + h.Name
	})
}
