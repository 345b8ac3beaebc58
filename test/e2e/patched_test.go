//go:build rooted && scenarios

package e2e

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
)

const (
	patchedName = "queue"
	// A frontend restarts a quarter of this before the deadline. On a busy machine its emulated renewal takes three minutes.
	patchWithin = 16 * time.Minute

	// endlessArray keeps both workers busy. Each task holds a lock in the homes, and fails if one of its writes does.
	endlessArray = `sbatch --array=1-1000 --time=10 --no-requeue -o array.log <<'JOB'
#!/bin/bash -e
exec 9>task.$SLURM_ARRAY_TASK_ID
flock 9
for n in 1 2 3 4 5; do echo $n >&9; sync task.$SLURM_ARRAY_TASK_ID; sleep 5; done
JOB
until [ -s task.1 ]; do sleep 1; done
`
	// ownersWork installs a package and edits a file, which a new disk drops. It also writes a file that the specification keeps.
	ownersWork = `set -e
until sudo apt-get -qq update && sudo apt-get -qq -y install hello </dev/null >/dev/null; do sleep 5; done
echo '# mine' | sudo tee -a /etc/ssh/ssh_config /etc/sudoers.d/mine >/dev/null
logger -t owner before the updates
`
	// staleServices prints the services of the cluster that do not run, or still use a replaced library.
	staleServices = `for unit in ssh munge slurmctld slurmdbd vcn-slurm-db nfs-mountd nfsdcld dnsmasq; do
	pid=$(systemctl show -P MainPID $unit.service)
	if [ $pid = 0 ] || sudo grep -q ' /usr/.* (deleted)$' /proc/$pid/maps; then echo $unit; fi
done
`
	mendedSSH = "Mended-" // see testdata/make-mirror
)

// patching is what the steps of TestClustersStayPatched share.
type patching struct {
	login
	mirror    *mirror
	cluster   api.Reservation
	firstBoot string // of the frontend
	published time.Time
}

// TestClustersStayPatched gives the site's mirror a newer OpenSSH and kernel while an array runs. From then on nobody gives a command.
func TestClustersStayPatched(t *testing.T) {
	p := &patching{login: newLogin(t), mirror: newMirror(t, []string{"accounting"}, "hello")}
	startBareHosts(t, p.mirror.asOnlySource)
	p.mirror.serve(t, net.JoinHostPort(bed.PublicAddress(), "80"))
	need(t, "the cluster runs an array", p.startArray)
	need(t, "the frontend takes updates in place", p.updateInPlace)
	need(t, "all nodes get the kernel by the deadline", p.awaitKernel)
	step(t, "the announcement names the owner's changes", p.checkMail)
	step(t, "no job has failed", p.checkJobs)
	step(t, "the frontend has its journal and the owner's paths", p.checkHandover)
	step(t, "logs rotate and /tmp is cleaned", p.checkUpkeep)
}

func (p *patching) onFrontend(t *testing.T, script string) string {
	t.Helper()
	return p.run(t, convergeMax, patchedName, api.FrontendName, script)
}

func (p *patching) startArray(t *testing.T) {
	ctl(t, "policy", "set", "--patch-within", api.FormatDuration(patchWithin))
	ctl(t, "reserve", patchedName, "--project", "e2e", "--for", "4h", "--rolls", "slurm,accounting", "--workers", "2",
		"--user", "alice", "--admin", "--key", p.key+".pub", "--mail", ownerMail)
	p.cluster = awaitState(t, patchedName, api.StateActive, provisionMax)
	ctl(t, "change", patchedName, "--keep-paths", "/etc/sudoers.d")
	p.firstBoot = p.onFrontend(t, "cat /proc/sys/kernel/random/boot_id\n")
	p.onFrontend(t, ownersWork+endlessArray)
	for node, has := range p.versions(t) {
		if strings.Contains(has, p.mirror.newKernel) || strings.Contains(has, mendedSSH) {
			t.Fatalf("%s has an update that is not out yet: %s", node, has)
		}
	}
}

// versions returns each node's running kernel, and the version that its ssh server announces.
func (p *patching) versions(t *testing.T) map[string]string {
	t.Helper()
	return p.each(t, convergeMax, patchedName, namesOf(p.cluster), "uname -r; head -n 1 </dev/tcp/127.0.0.1/22")
}

func (p *patching) updateInPlace(t *testing.T) {
	session := p.shell(bounded(t, provisionMax), patchedName, api.FrontendName, "")
	session.Stdin = nil
	keys, _ := session.StdinPipe()
	screen, _ := session.StdoutPipe()
	if err := session.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _, _ = keys.Close(), session.Wait() }()
	wantBoot := func() {
		_, _ = io.WriteString(keys, "cat /proc/sys/kernel/random/boot_id\n")
		if got, err := bufio.NewReader(screen).ReadString('\n'); got != p.firstBoot {
			t.Fatalf("the session says %q, %v; want the frontend's first boot", got, err)
		}
	}
	wantBoot()

	p.mirror.updated.Store(true)
	p.published = time.Now()
	const script = "until dpkg-query -W libc6 | grep -q mended; do sleep 5; done\nsudo flock /run/vcn-update/run.lock true\n"
	p.run(t, provisionMax, patchedName, api.FrontendName, script)
	t.Logf("updated after %v:\n%s", time.Since(p.published).Round(time.Second), p.onFrontend(t, "sudo journalctl -u vcn-update | grep -E ': (installed|restarting) |former|complete'\n"))

	wantBoot()
	if stale := p.onFrontend(t, staleServices); stale != "" {
		t.Errorf("these services do not run with the new library:\n%s", stale)
	}
	if has := p.versions(t)[api.FrontendName]; !strings.Contains(has, mendedSSH) {
		t.Errorf("the frontend has %s", has)
	}
	const additions = "package hello\n/etc/ssh/ssh_config (edited)\n"
	if got := p.onFrontend(t, "sudo /usr/lib/vcn/inventory list\n"); strings.Count(got, "\n") != strings.Count(additions, "\n") {
		t.Errorf("these count as the owner's:\n%swant only\n%s", got, additions)
	}
	const stays = "hello; tail -n 1 /etc/ssh/ssh_config; ls /lib/modules | wc -l; systemctl is-enabled apt-daily.timer rpcbind.service fsidd.service || :\n"
	if got := p.onFrontend(t, stays); got != "Hello, world!\n# mine\n1\nmasked\nmasked\nmasked\n" {
		t.Errorf("want the owner's package and edit, one kernel and vcn's masks, and got:\n%s", got)
	}
}

// awaitKernel only reads. The deadline counts from the image that has the updates, which hosts build soon after they are out.
func (p *patching) awaitKernel(t *testing.T) {
	var known time.Time
	var said string
	until(t, provisionMax, "all nodes to run an image with the updates", func(ctx context.Context) (bool, string) {
		time.Sleep(5 * time.Second) // each question takes the processor from the nodes
		updates, err := query[api.ClusterUpdates](ctx, "image", "updates", patchedName)
		r, showErr := query[api.Reservation](ctx, "show", patchedName)
		if err := errors.Join(err, showErr); err != nil {
			return false, err.Error()
		}
		renewed := 0
		for _, group := range updates.Groups {
			if built := group.Updates.Built; built.After(p.published) {
				renewed += len(group.Nodes)
				if known.IsZero() || built.Before(known) {
					known = built
				}
			}
		}
		if now := fmt.Sprintf("%d nodes are renewed: %s", renewed, nodeStates(r)); now != said {
			said = now
			t.Log(said)
		}
		return renewed == len(r.Nodes), said
	})
	awaitWhole(t, patchedName)
	var done time.Time
	for _, e := range events(t, patchedName) {
		if e.Kind == "node.ready" {
			done = e.Time
		}
	}
	t.Logf("the first image had the updates after %v, and the last node %v later", known.Sub(p.published).Round(time.Second), done.Sub(known).Round(time.Second))
	if known.Sub(p.published) > patchWithin/2 || done.Sub(known) > patchWithin {
		t.Errorf("that is too late for a policy of %v", patchWithin)
	}
	for node, has := range p.versions(t) {
		if !strings.HasPrefix(has, p.mirror.newKernel+"\n") || !strings.Contains(has, mendedSSH) {
			t.Errorf("%s has %s", node, has)
		}
	}
}

// checkMail wants the announcement to name what the owner loses, and nothing that an update has changed or that is kept.
func (p *patching) checkMail(t *testing.T) {
	all, err := os.ReadFile(mailsPath())
	if err != nil {
		t.Fatal(err)
	}
	kinds := mailed()
	if !slices.Contains(kinds, "reservation.patch.announced") || slices.Contains(kinds, "reservation.patch.drops") {
		t.Errorf("the owner's mails are %v", kinds)
	}
	const want = "of frontend:\n  package hello\n  /etc/ssh/ssh_config (edited)\nTo keep"
	if _, announcement, _ := strings.Cut(string(all), "X-Vcn-Event: reservation.patch.announced"); !strings.Contains(announcement, want) {
		t.Errorf("want an announcement with %q:\n%s", want, all)
	}
}

func (p *patching) checkJobs(t *testing.T) {
	const script = `scancel --state=PENDING --user=alice
while [ -n "$(squeue -h)" ]; do sleep 2; done
until ! sacct -nX -S now-1days -o state | grep -q RUNNING; do sleep 2; done
sacct -nXPD -S now-1days -o state,nodelist | grep -v 'None assigned' | cut -d '|' -f 1 | sort | uniq -c
cat array.log
`
	var completed int
	got := p.onFrontend(t, script)
	if _, err := fmt.Sscanf(got, "%d COMPLETED\n", &completed); err != nil || strings.Count(got, "\n") != 1 {
		t.Errorf("sacct and the jobs' output:\n%s", got)
	}
	t.Logf("%d jobs have completed", completed)
	p.newJobOnEachWorker(t, patchedName)
}

func (p *patching) checkHandover(t *testing.T) {
	const script = `until systemctl -q is-active vcn-late.service; do sleep 1; done
sudo journalctl -b -1 -t owner -o cat
sudo journalctl -k | grep -q 'Linux version' && echo with the kernel
sudo cat /etc/sudoers.d/mine
sudo sh -c 'cd /var/backups/vcn/*Z && tar -xOf etc.tar.gz etc/ssh/ssh_config | tail -n 1 && grep -c ^hello packages'
ls /var/backups/vcn 2>&1 | grep -c denied
`
	if got := p.onFrontend(t, script); got != "before the updates\nwith the kernel\n# mine\n# mine\n1\n1\n" {
		t.Errorf("the frontend says:\n%s", got)
	}
}

// checkUpkeep lets the timers' services run now. A file's ctime cannot be set, so the rule for /tmp gets a short age.
func (p *patching) checkUpkeep(t *testing.T) {
	const script = `until systemctl -q is-active vcn-late.service; do sleep 1; done
systemctl is-active logrotate.timer systemd-tmpfiles-clean.timer
log=$(sudo sh -c 'ls /var/log/slurm/slurmctld.log /var/log/slurm/slurmd.log 2>/dev/null')
echo 'q /tmp 1777 root root 2s' | sudo tee /etc/tmpfiles.d/tmp.conf >/tmp/old
sudo truncate -s 6M $log
sleep 3
sudo systemctl start logrotate.service systemd-tmpfiles-clean.service
sudo test -s $log.1 -a -e $log && echo rotated
[ -e /tmp/old ] || echo cleaned`
	for node, got := range p.each(t, convergeMax, patchedName, namesOf(p.cluster)[:2], script) {
		if got != "active\nactive\nrotated\ncleaned\n" {
			t.Errorf("%s says:\n%s", node, got)
		}
	}
}
