//go:build rooted

package e2e

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/hostops/qcow2"
)

// changeMax bounds a change of a running cluster: a worker's boot, or its
// draining, and telling the others.
const changeMax = 15 * time.Minute

// settled waits until nothing of a change is pending, and all nodes have it. Workers restart slurmd when others come
// or go. On a busy machine that takes longer than the ten seconds for which srun tries to reach them.
func settled(t *testing.T, name string) (r api.Reservation) {
	t.Helper()
	until(t, changeMax, name+" to be changed", func(ctx context.Context) (bool, string) {
		var err error
		r, err = query[api.Reservation](ctx, "show", name)
		if i := slices.IndexFunc(r.Nodes, api.Node.Behind); i >= 0 {
			return false, r.Nodes[i].Name + " lacks the change: " + r.Nodes[i].ConfigMessage
		}
		return err == nil && r.State == api.StateActive && r.Change == nil, fmt.Sprintf("%v %s %+v %s", err, r.State, r.Change, nodeStates(r))
	})
	return r
}

// onTerm starts a program that notes in the home when it gets SIGTERM.
const onTerm = `sudo systemd-run --quiet --uid=alice -p After=vcn-home.service -p KillMode=mixed \
	sh -c 'trap "echo TERM >/home/alice/signal; exit" TERM; sleep 9000 & wait'
`

// growAndShrink adds a group of one worker to alpha while a job runs, runs a job on it, and
// takes it away again: not before that job has ended.
func (l *life) growAndShrink(t *testing.T) {
	pids, boots := guestsOf(t, l.alpha), l.bootIDs(t, l.alpha)
	long := l.job(t, "srun -N2 "+waits("/run/lock/long")+"; echo srun $?\n")
	workers := []string{"compute-0", "compute-1"}
	l.each(t, convergeMax, "alpha", workers, "until test -p /run/lock/long; do sleep 0.5; done")
	l.run(t, askMax, "alpha", api.FrontendName, "echo '# mine' | sudo tee -a /etc/slurm/nodes.conf >/dev/null\n")
	began := time.Now()
	plan := must[api.ChangePlan](t, "change", "alpha", "--workers", "3", "--dry-run")
	if len(plan.Nodes) != 4 || plan.LosesData {
		t.Errorf("the plan is %+v", plan)
	}
	ctl(t, "change", "alpha", "--add-group", "extra:cpus=1,memory=512MiB,disk=4GiB,disks=local")
	grown := settled(t, "alpha")
	if len(grown.Nodes) != 4 || grown.Nodes[3].Name != "extra-0" || grown.Nodes[3].State != "ready" {
		t.Fatalf("alpha has %s", nodeStates(grown))
	}
	t.Logf("a worker has joined %v after it was asked for", time.Since(began).Round(time.Millisecond))
	if m := grown.Nodes[0].Message; !strings.Contains(m, "kept as /etc/slurm/nodes.conf.vcn-saved") {
		t.Errorf("the frontend's message is %q", m)
	}
	if s := l.run(t, askMax, "alpha", api.FrontendName, "tail -n 1 /etc/slurm/nodes.conf.vcn-saved\n"); s != "# mine\n" {
		t.Errorf("the owner's nodes.conf was replaced, and its copy ends with %q", s)
	}
	// The scheduler gives it a job while the others are busy.
	on := l.run(t, convergeMax, "alpha", api.FrontendName, "srun -N1 hostname\n")
	if strings.TrimSpace(on) != "extra-0" {
		t.Errorf("with the others busy a job ran on %q", on)
	}
	busy := l.job(t, "srun -w extra-0 "+waits("/run/lock/busy")+"; echo srun $?\n")
	l.run(t, convergeMax, "alpha", "extra-0", "until test -p /run/lock/busy; do sleep 0.5; done\n")
	l.run(t, askMax, "alpha", "extra-0", onTerm)
	ctl(t, "shrink", "alpha", "--remove", "extra-0")
	until(t, changeMax, "extra-0 to be drained", func(ctx context.Context) (bool, string) {
		r, err := query[api.Reservation](ctx, "show", "alpha")
		n := nodeOf(t, r, "extra-0")
		return err == nil && n.State == "draining" && strings.HasPrefix(n.Message, "it is in use: jobs"), fmt.Sprint(err, n.State, " ", n.Message)
	})
	if s := l.run(t, askMax, "alpha", api.FrontendName, "sinfo -h -N -n extra-0 -o '%T %E'\n"); !strings.Contains(s, "drain") || !strings.Contains(s, "vcn: ") {
		t.Errorf("the scheduler says of extra-0: %s", s)
	}
	l.run(t, askMax, "alpha", "extra-0", "echo >/run/lock/busy\n")
	busy.good(t)
	l.alpha = settled(t, "alpha")
	if len(l.alpha.Nodes) != 3 {
		t.Fatalf("alpha has %s", nodeStates(l.alpha))
	}
	if s := l.run(t, askMax, "alpha", api.FrontendName, "cat ~/signal\n"); s != "TERM\n" {
		t.Errorf("a program on the worker that has left got %q", s)
	}
	l.each(t, askMax, "alpha", workers, "echo >/run/lock/long")
	long.good(t) // it has run through all of it
	l.sameGuests(t, l.alpha, pids, boots)
	if s := l.run(t, askMax, "alpha", api.FrontendName, "sinfo -h -N -o %N\n"); s != "compute-0\ncompute-1\n" {
		t.Errorf("the scheduler knows %q, want extra-0 forgotten", s)
	}
	l.srun(t, l.alpha)
	same(t, l.alphaAlone)
	exactly(t, l.alpha)
}

// requeued has the job that ran when alpha was parked run again, from its beginning. The
// output of its first run stays.
func (l *life) requeued(t *testing.T) {
	const script = `for i in $(seq 240); do grep -q '^compute-[0-9]* 1' ~/runs && break; sleep 1; done
sed -n 's/^compute-[0-9]* *//p' ~/runs | head -n 2; squeue -h -t R | wc -l
`
	if s := l.run(t, convergeMax, "alpha", api.FrontendName, script); s != "\n1\n0\n" {
		t.Errorf("the job has run as %q, want twice", s)
	}
}

// replaceWorkers gives alpha one worker with more memory and two processors for the two that it has.
func (l *life) replaceWorkers(t *testing.T) {
	began := time.Now()
	ctl(t, "change", "alpha", "--workers", "1", "--memory", "640MiB", "--cpus", "2")
	l.alpha = settled(t, "alpha")
	t.Logf("the worker is another %v after it was asked for", time.Since(began).Round(time.Millisecond))
	if got := nodeStates(l.alpha); len(l.alpha.Nodes) != 2 || l.alpha.Nodes[1].Name != "compute-2" {
		t.Fatalf("alpha has %s", got)
	}
	if s := l.run(t, askMax, "alpha", "compute-2", "nproc\n"+oneProcessor); s != "2\n" {
		t.Errorf("the worker has %q processors, want 2", s)
	}
	// Of so small a worker, seven eighths of the memory are for jobs.
	const want = "compute-2 560\n"
	if s := l.run(t, askMax, "alpha", api.FrontendName, "sinfo -h -N -o '%N %m'\n"); s != want {
		t.Errorf("the scheduler knows %q, want %q", s, want)
	}
	l.srun(t, l.alpha)
	exactly(t, l.alpha)
}

// oneProcessor turns off the second one: on a busy machine two emulated processors mostly wait for each other.
const oneProcessor = "echo 0 | sudo tee /sys/devices/system/cpu/cpu1/online >/dev/null\n"

// running is a login that runs something.
type running struct {
	out  bytes.Buffer
	done chan error
}

// waits is a program that waits for a line in a pipe that it makes, and so takes no processor
// from others.
func waits(pipe string) string { return "sh -c 'mkfifo " + pipe + "; read _ <" + pipe + "; hostname'" }

// job runs a script on alpha's frontend beside the test.
func (l *life) job(t *testing.T, script string) *running {
	t.Helper()
	r := &running{done: make(chan error, 1)}
	cmd := l.shell(bounded(t, 15*time.Minute), "alpha", api.FrontendName, script)
	cmd.Stdout, cmd.Stderr = &r.out, &r.out
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	go func() { r.done <- cmd.Wait() }()
	return r
}

func (r *running) good(t *testing.T) {
	t.Helper()
	if err := <-r.done; err != nil || !strings.HasSuffix(r.out.String(), "srun 0\n") {
		t.Fatalf("the job: %v\n%s", err, r.out.String())
	}
}

// What an owner leaves on a frontend before his cluster is parked, and what is there of
// it when the cluster is back with other addresses. A file that names addresses is made
// anew and the owner's is kept beside it; all others stay his.
const (
	ownerLeaves = `echo kept >~/kept
sbatch --parsable --hold -o held --wrap hostname >~/job
sbatch -o runs --wrap 'echo $(hostname) $SLURM_RESTART_COUNT; [ -n "$SLURM_RESTART_COUNT" ] || sleep 900'
for i in $(seq 120); do test -s ~/runs && break; sleep 0.5; done
sudo sh -c 'echo mine >/etc/mine; echo "# mine" >>/etc/slurm/slurm.conf; echo "# mine" >>/etc/exports
echo "# mine" >>/etc/ssh/authorized_keys.d/alice; usermod -s /bin/sh alice; sync'
`
	ownerFinds = `cat ~/kept /etc/mine
tail -n 1 /etc/slurm/slurm.conf; tail -n 1 /etc/exports.vcn-saved; tail -n 1 /etc/ssh/authorized_keys.d/alice
grep -c mine /etc/exports
getent passwd alice | cut -d: -f7
scontrol release $(cat ~/job)
for i in $(seq 90); do test -s ~/held && break; sleep 1; done
sed 's/-.*//' ~/held
`
	ownerFindsSays = "kept\nmine\n# mine\n# mine\n# mine\n0\n/bin/sh\ncompute\n"
)

// parkAndResume keeps alpha's disks only, and brings it back.
func (l *life) parkAndResume(t *testing.T) {
	l.run(t, askMax, "alpha", api.FrontendName, ownerLeaves)
	l.run(t, askMax, "alpha", "compute-1", "sudo sh -c 'echo mine > /etc/mine'\n") // not flushed: a clean stop does that
	before := l.alpha
	ctl(t, "park", "alpha", "--for", "2h")
	parked := awaitState(t, "alpha", api.StateParked, releaseMax)
	l.hangUp(t)
	if parked.ParkedUntil == nil || parked.VLAN != 0 {
		t.Errorf("alpha is parked until %v and holds VLAN %d", parked.ParkedUntil, parked.VLAN)
	}
	volumes := 0
	for name, h := range lookAround(t) {
		if len(h.Domains)+len(h.Guests)+len(h.Exports)+len(h.Nodes)+len(h.Secrets) != len(l.empty[name].Domains)+len(l.empty[name].Guests)+len(l.empty[name].Exports)+len(l.empty[name].Nodes)+len(l.empty[name].Secrets) {
			t.Errorf("with alpha parked %s holds %+v", name, h)
		}
		disks := slices.DeleteFunc(h.Volumes, func(file string) bool {
			return strings.HasSuffix(file, qcow2.BaseSuffix) || strings.HasSuffix(file, ".label")
		})
		volumes += len(disks) - len(l.empty[name].Volumes)
	}
	if volumes != 4 {
		t.Errorf("%d volumes are kept, want those of 3 nodes and of the homes", volumes)
	}
	if list := mustList[api.Lease](t, "lease", "list"); len(list) != 0 {
		t.Errorf("a parked cluster holds %+v", list)
	}
	began := time.Now()
	ctl(t, "resume", "alpha", "--for", "2h")
	l.alpha = awaitState(t, "alpha", api.StateActive, provisionMax)
	t.Logf("alpha is back %v after it was asked for", time.Since(began).Round(time.Millisecond))
	if l.alpha.ID != before.ID || len(l.alpha.Nodes) != 3 || l.alpha.Frontend.HostKey != before.Frontend.HostKey {
		t.Errorf("what came back is %+v", l.alpha)
	}
	if l.alpha.Subnet == before.Subnet {
		t.Errorf("alpha is back with the subnet that it had: nothing is seen of files that name addresses")
	}
	if s := l.run(t, convergeMax, "alpha", api.FrontendName, ownerFinds); s != ownerFindsSays {
		t.Errorf("the frontend has %q, want %q", s, ownerFindsSays)
	}
	if s := l.run(t, askMax, "alpha", "compute-1", "cat ~/kept /etc/mine\n"); s != "kept\nmine\n" {
		t.Errorf("compute-1 has %q", s)
	}
	l.srun(t, l.alpha)
	exactly(t, l.alpha)
}

// calendar asks, waits and changes without anything being provisioned.
func (l *life) calendar(t *testing.T) {
	before := lookAround(t)
	tomorrow := time.Now().Add(30 * time.Hour).UTC().Truncate(time.Minute)
	at := func(d time.Duration) string { return tomorrow.Add(d).Format(time.RFC3339) }
	// With other rolls the hosts would build images, which takes their processors for a minute.
	key := []string{"--project", "e2e", "--user", "alice", "--key", l.pub, "--rolls", "slurm"}
	args := func(a ...string) []string { return append(a, key...) }

	offers := must[api.OfferList](t, args("when", "asked", "--workers", "1", "--start", at(0), "--for", "1h")...)
	if len(offers.Items) != 1 || offers.Items[0].Kind != api.OfferExact || offers.Items[0].ID == "" {
		t.Fatalf("offers %+v", offers)
	}
	must[api.Reservation](t, args("reserve", "other", "--workers", "1", "--start", at(0), "--for", "1h")...)
	// Two clusters at once are all that there are VLANs for: one is held, one is booked.
	_, err := bed.Vcnctl(bounded(t, askMax), args("reserve", "third", "--workers", "1", "--start", at(0), "--for", "1h")...)
	if exitOf(err) != 3 {
		t.Errorf("beside a hold and a reservation there was room for a third: %v", err)
	}
	taken := must[api.Reservation](t, "reserve", "--offer", offers.Items[0].ID)
	if taken.Name != "asked" || !taken.Start.Equal(tomorrow) {
		t.Errorf("the offer became %+v", taken)
	}
	owner := newOwner(t, "e2e")
	waiting := must[api.Reservation](t, args("reserve", "third", "--workers", "1", "--start", at(0), "--for", "1h", "--wait-for", "30m",
		"--webhook", owner.url, "--mail", ownerMail)...)
	if waiting.State != api.StateWaitlisted || waiting.Wait == nil || waiting.Wait.Position != 1 {
		t.Fatalf("the third is %+v", waiting)
	}
	_, err = bed.Vcnctl(bounded(t, askMax), "extend", "asked", "24h", "-o", "json")
	if err != nil {
		t.Errorf("asked, which has a VLAN beside one other, cannot be extended: %v", err)
	}
	ctl(t, "release", "other")
	until(t, convergeMax, "the third to be booked", func(ctx context.Context) (bool, string) {
		r, err := query[api.Reservation](ctx, "show", "third")
		return err == nil && r.State == api.StateBooked, fmt.Sprint(err, r.State)
	})
	text := ctl(t, "calendar", "--days", "3")
	for _, want := range []string{"alpha", "asked", "third"} {
		if !strings.Contains(text, want) {
			t.Errorf("the calendar does not show %s:\n%s", want, text)
		}
	}
	if e := must[api.Explanation](t, "explain", "asked"); len(e.Nodes) != 2 || !slices.ContainsFunc(e.Nodes, func(n api.NodeWhy) bool { return n.Why != "" }) {
		t.Errorf("the explanation is %+v", e)
	}
	if text := ctl(t, "simulate", "--scale", "2"); !strings.Contains(text, "accepted") {
		t.Errorf("the calendar replayed on twice as many hosts: %s", text)
	}
	for _, name := range []string{"asked", "third"} {
		ctl(t, "release", name)
	}
	owner.heard(t, "reservation.waitlisted", "reservation.booked", "reservation.cancelled")
	same(t, before)
}
