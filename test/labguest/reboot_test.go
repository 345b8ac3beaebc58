//go:build labguest && labreboot

package labguest

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
)

// TestLabReboot reboots a server twice under one cluster: by systemctl, and by vcnctl.
func TestLabReboot(t *testing.T) {
	b := newRebootBed(t)
	b.checkPackageSettings(t)
	l := b.newLogin(t)
	b.placeOnServer(t, "reserve", cluster, "--project", "lab", "--os", api.OSDebian12, "--rolls", "slurm", "--for", "8h", "--home", "256MiB",
		"--storage", "standard", "--user", "alice", "--key", l.key+".pub")
	l.at(t, b.awaitActive(t, cluster))
	b.awaitNodesOn(t, serverName, api.FrontendName, worker)
	b.restartAsStorageHost(t)
	b.rebootBySystemctl(t, l)
	b.newJobOnEachWorker(t, l, worker)
	b.rebootByVcnctl(t, l)
	b.newJobOnEachWorker(t, l, worker, "compute-1")
}

// newJobOnEachWorker follows each reboot. Workers may be ready, and still take no jobs.
func (b *bed) newJobOnEachWorker(t *testing.T, l *login, workers ...string) {
	t.Helper()
	script := fmt.Sprintf("srun -Q -N%d hostname </dev/null | sort\n", len(workers))
	if got := b.run(t, l, shellMax, api.FrontendName, script); got != strings.Join(workers, "\n") {
		t.Fatalf("a new job has run on %q, want %q", got, workers)
	}
}

// checkPackageSettings checks what the package has set up for upgrades of a running host.
func (b *bed) checkPackageSettings(t *testing.T) {
	t.Helper()
	b.sh(t, b.b, "findmnt /run/qemu")
	// As after an upgrade, the programs of both services are replaced. needrestart restarts what it may.
	const upgrade = `for program in /usr/bin/vcnd /usr/sbin/cron; do cp -p $program $program.new; mv $program.new $program; done
needrestart -l -r a`
	said := b.sh(t, b.b, upgrade)
	restarted, deferred, _ := strings.Cut(said, "deferred")
	if !strings.Contains(restarted, "cron.service") || !strings.Contains(deferred, "vcnd.service") {
		t.Errorf("want needrestart to restart cron and not vcnd; it says:\n%s", said)
	}
}

// restartAsStorageHost gives the server the class storage. The restart of its services must leave the guests alone.
func (b *bed) restartAsStorageHost(t *testing.T) {
	t.Helper()
	const guests = "pgrep -f 'guest=vc[n]-'"
	before := b.sh(t, b.b, guests)
	b.sh(t, b.b, `sed -i 's/classes: \[/&storage, /' /etc/vcn/vcnd.yaml; systemctl restart vcnd-target vcnd`)
	b.awaitServer(t, api.ClassStorage)
	if now := b.sh(t, b.b, guests); now != before {
		t.Fatalf("the guests were the processes %q, and are %q after a restart of vcnd", before, now)
	}
	b.say("a restart of vcnd has left the guests alone")
}

// lastWords has a worker write to the homes while it powers off. That needs its network, and the frontend.
const lastWords = `sudo systemd-run -q --uid alice -p RemainAfterExit=yes -p After=multi-user.target -p RequiresMountsFor=/home \
	-p ExecStop='/bin/cp /etc/hostname /home/alice/last-words' true
`

// rebootBySystemctl reboots the server while it runs the frontend and the worker.
func (b *bed) rebootBySystemctl(t *testing.T, l *login) {
	t.Helper()
	b.run(t, l, shellMax, worker, lastWords)
	if err := l.reconnect(); err != nil {
		t.Fatal(err)
	}
	boot := b.sh(t, b.b, readBootID)
	if out, err := b.try(bounded(t, askMax), b.b, "systemctl reboot"); err != nil {
		t.Logf("the lab's agent may have been stopped before its answer: %v: %s", err, out)
	}
	b.awaitNodesOn(t, spareName, api.FrontendName, worker)
	b.awaitNextBoot(t, boot)
	b.checkLastShutdown(t,
		`the host shuts down`,
		`msg="shut down node: done" .*/`+worker,
		`msg="shut down node: done" .*/`+api.FrontendName,
		`all nodes are off`,
		`Stopped vcnd.service`,
		`Stopping libvirt-guests.service`,
		`Stopping vcnd-target.service`)
	if got := b.run(t, l, shellMax, api.FrontendName, "cat last-words || true\n"); got != worker {
		t.Errorf("what the worker wrote at its power-off reads as %q", got)
	}
	events := b.ctl(t, "events", "--last", "200")
	if !strings.Contains(events, "reservation.host_shutting_down") {
		t.Errorf("the owner is not told of the shutdown:\n%s", events)
	}
	b.sh(t, b.b, "findmnt /run/qemu")
}

// jobs starts two jobs. That on the server ends when Slurm has been told of the drain. The other writes numbers
// to a disk of the server until it is told to end, and then adds them up.
const jobs = `sudo install -d -o alice /data/alice
sbatch -Q --no-requeue -w compute-1 -o drained --wrap 'echo begun; until sinfo -ho %T | grep -q drain; do sleep 10; done; echo ended'
sbatch -Q --no-requeue -w compute-0 -o counted <<'JOB'
#!/bin/bash -e
write() { echo $((++i)) >>/data/alice/numbers; sync /data/alice/numbers; }
until ls | grep -q enough; do write; sleep 5; done
write
awk '{sum += $1} END {print NR, sum}' /data/alice/numbers
JOB
until [ -s drained ] && [ -s /data/alice/numbers ]; do sleep 2; done
`

// rebootByVcnctl reboots the server while it has a busy worker, and the disk to which another worker's job writes.
func (b *bed) rebootByVcnctl(t *testing.T, l *login) {
	t.Helper()
	const second = "compute-1"
	b.placeOnServer(t, "change", cluster, "--workers", "2")
	b.ctl(t, "volume", "create", "data", "--project", "lab", "--size", "256MiB", "--storage", "server")
	b.ctl(t, "change", cluster, "--add-volume", "data:/data")
	b.awaitNodesOn(t, serverName, second)
	b.run(t, l, shellMax, worker, "until mountpoint -q /data; do sleep 2; done\n")
	b.run(t, l, shellMax, api.FrontendName, jobs)

	boot := b.sh(t, b.b, readBootID)
	b.say("both jobs run")
	// The worker cannot migrate to an emulating host. Without a deadline the server would wait for the end of the slot.
	by := time.Now().Add(2 * time.Hour).Format(time.RFC3339)
	out, err := b.vcnctl(bounded(t, rebootMax), "host", "reboot", serverName, "--by", by, "--start", "now", "--disks", "pause", "--wait")
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	b.say("%s", out)
	if b.sh(t, b.b, readBootID) == boot {
		t.Fatal("the command has ended, and the server has not rebooted")
	}
	b.checkLastShutdown(t,
		`waiting for other hosts to close their disks`,
		`disks are still in use from`,
		`Stopping vcnd-target.service`)
	b.awaitNodesOn(t, spareName, api.FrontendName, worker, second)
	b.checkJobs(t, l)
}

// checkJobs ends the job that writes, and compares its result with what is on the disk.
func (b *bed) checkJobs(t *testing.T, l *login) {
	t.Helper()
	const results = `: >enough
while [ -n "$(squeue -h)" ]; do sleep 2; done
sync; echo 3 | sudo tee /proc/sys/vm/drop_caches >/dev/null
wc -l </data/alice/numbers; cat counted drained
seq "$(tail -1 /data/alice/numbers)" | cmp - /data/alice/numbers
`
	got := b.run(t, l, shellMax, api.FrontendName, results)
	var n int
	if _, err := fmt.Sscan(got, &n); err != nil || got != fmt.Sprintf("%d\n%[1]d %d\nbegun\nended", n, n*(n+1)/2) {
		t.Fatalf("want the count of numbers, the job's count and sum, and the other job's two lines; got:\n%s", got)
	}
	b.say("both jobs have ended well; one has written %d records", n)
}

// placeOnServer runs vcnctl while only the server takes new nodes.
func (b *bed) placeOnServer(t *testing.T, args ...string) {
	t.Helper()
	b.ctl(t, "host", "cordon", spareName, "--reason", "the next nodes are for the server")
	b.ctl(t, args...)
	b.ctl(t, "host", "uncordon", spareName)
}

// awaitNodesOn waits until these nodes of the cluster are ready on a host.
func (b *bed) awaitNodesOn(t *testing.T, host string, nodes ...string) {
	t.Helper()
	b.await(t, activeMax, fmt.Sprint(nodes, " to be ready on ", host), func(ctx context.Context) (bool, string) {
		r, err := query[api.Reservation](ctx, b, "show", cluster)
		ready := 0
		for _, n := range r.Nodes {
			if slices.Contains(nodes, n.Name) && n.Host == host && n.State == "ready" {
				ready++
			}
		}
		return ready == len(nodes), fmt.Sprintf("%v %+v", err, r.Nodes)
	})
	b.say("ready on %s: %v", host, nodes)
}

// checkLastShutdown wants lines with these patterns, in this order, in the journal of the server's previous boot.
func (b *bed) checkLastShutdown(t *testing.T, patterns ...string) {
	t.Helper()
	journal := b.sh(t, b.b, "journalctl -b -1 -o short-precise -u vcnd -u vcnd-target -u libvirt-guests | sed -n '/the host shuts down/,$p'")
	t.Logf("the server's shutdown:\n%s", journal)
	for _, pattern := range patterns {
		at := regexp.MustCompile(pattern).FindStringIndex(journal)
		if at == nil {
			t.Errorf("the shutdown lacks %q, or has it too early", pattern)
			continue
		}
		journal = journal[at[1]:]
	}
}
