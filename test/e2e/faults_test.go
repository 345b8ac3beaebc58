//go:build rooted

package e2e

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"maps"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"vcn/api"
	"vcn/test/testbed"
)

// killLeader kills the leader's vcnd and asks another host for a change until
// it is made, in at most limit. It returns the host and the time from the kill
// to the answer.
func killLeader(t *testing.T, limit time.Duration) (*testbed.Host, time.Duration) {
	t.Helper()
	victim := host(t, must[api.Status](t, "status").Leader)
	var other *testbed.Host
	for _, h := range bed.Hosts {
		if h != victim {
			other = h
		}
	}
	began := time.Now()
	if err := victim.Kill(); err != nil {
		t.Fatal(err)
	}
	answered := false
	defer func() {
		if !answered { // what comes next needs all hosts
			t.Log("start it again:", victim.Start(context.Background()))
		}
	}()
	until(t, limit, "a change to be made without "+victim.Name, func(ctx context.Context) (bool, string) {
		ctx, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		_, err := query[api.Token](ctx, "token", "create", "--kind", "project", "--project", "e2e", "--for", "1m", "--host", "https://"+other.API())
		return err == nil, fmt.Sprint(err)
	})
	answered = true
	took := time.Since(began)
	if took > limit {
		t.Errorf("without %s a change took %v, want at most %v", victim.Name, took, limit)
	}
	if st := must[api.Status](t, "status"); st.Leader == "" || st.Leader == victim.Name {
		t.Errorf("%q leads after %s was killed", st.Leader, victim.Name)
	}
	return victim, took
}

// sameGuests fails if a guest's process or boot is another than before.
func (l *life) sameGuests(t *testing.T, r api.Reservation, pids map[string]int, boots map[string]string) {
	t.Helper()
	if now := guestsOf(t, r); !maps.Equal(now, pids) {
		t.Errorf("guests are %v, before %v", now, pids)
	}
	if now := l.bootIDs(t, r); !maps.Equal(now, boots) {
		t.Errorf("a guest of %s has booted again: %v, before %v", r.Name, now, boots)
	}
}

func (l *life) leaderWhileActive(t *testing.T) {
	const file = "/var/tmp/kept"
	const away = 5 * time.Second // less than the lease of its nodes' network
	l.each(t, askMax, "alpha", namesOf(l.alpha), "echo alpha $(hostname) > "+file+" && sync "+file)
	pids, boots := guestsOf(t, l.alpha), l.bootIDs(t, l.alpha)
	syscall.Sync() // an election waits for its disk, and the clones of volumes are still on their way to it
	victim, took := killLeader(t, answerMax)
	t.Logf("killed %s; another host answered a change after %v", victim.Name, took)
	back := make(chan error, 1)
	time.AfterFunc(away, func() { back <- victim.Start(context.WithoutCancel(t.Context())) }) // logins may take longer
	for name, got := range l.each(t, askMax, "alpha", namesOf(l.alpha), "cat "+file+" && echo more >> "+file+" && sync "+file) {
		if got != "alpha "+name+"\n" {
			t.Errorf("%s of %s reads %q", file, name, got)
		}
	}
	if err := <-back; err != nil {
		t.Fatal(err)
	}
	awaitHosts(t)
	l.newJobOnEachWorker(t, "alpha")
	l.sameGuests(t, l.alpha, pids, boots)
}

// guestsOf is the processes of one cluster's guests.
func guestsOf(t *testing.T, r api.Reservation) map[string]int {
	t.Helper()
	mine := allGuests(t)
	for name := range mine {
		_, domain, _ := strings.Cut(name, "/")
		if !strings.HasPrefix(domain, domainName(r, "")) {
			delete(mine, name)
		}
	}
	if len(mine) != len(r.Nodes) {
		t.Errorf("%s has the guests %v, want %d", r.Name, mine, len(r.Nodes))
	}
	return mine
}

// writes is a script that writes 24 MiB to the disk in synchronous pieces, says
// when each MiB is down, and then reads all of it back from the disk.
const writes = `set -eu
dd if=/dev/urandom of=/dev/shm/src bs=1M count=24 status=none
for i in $(seq 0 23); do
  dd if=/dev/shm/src of=/var/tmp/dst bs=64k count=16 skip=$((i*16)) seek=$((i*16)) oflag=dsync conv=notrunc status=none
  echo wrote $i
done
sync; echo 3 | sudo tee /proc/sys/vm/drop_caches > /dev/null
sha256sum < /dev/shm/src; sha256sum < /var/tmp/dst
echo errors $(sudo dmesg | grep -ciE 'i/o error|remounting|aborting journal' || true)
rm /dev/shm/src /var/tmp/dst
`

func (l *life) targetDuringIO(t *testing.T) {
	var node api.Node
	for _, n := range l.alpha.Nodes {
		if n.Role == api.RoleWorker && n.Storage != n.Host {
			node = n
		}
	}
	if node.Name == "" {
		t.Fatalf("no worker of alpha has its disk on another host: %+v", l.alpha.Nodes)
	}
	storage := host(t, node.Storage)
	before, pids, old := lookAround(t), guestsOf(t, l.alpha), targetPID(t, storage)
	if old == 0 {
		t.Fatalf("%s has no target process", storage.Name)
	}
	out, longest := l.killWhileWriting(t, node.Name, func() {
		if err := syscall.Kill(old, syscall.SIGKILL); err != nil {
			t.Fatal(err)
		}
	})
	sums := strings.Fields(out)
	if len(sums) != 6 || sums[0] != sums[2] || len(sums[0]) != 64 || sums[4] != "errors" || sums[5] != "0" {
		t.Errorf("after the target of %s was killed, %s read back: %s", storage.Name, node.Name, out)
	}
	if now := targetPID(t, storage); now == 0 || now == old {
		t.Errorf("the target process of %s is %d, before %d", storage.Name, now, old)
	}
	if now := guestsOf(t, l.alpha); !maps.Equal(now, pids) {
		t.Errorf("guests are %v, before %v", now, pids)
	}
	t.Logf("target of %s killed under %s: the longest MiB took %v, all data there", storage.Name, node.Name, longest)
	l.newJobOnEachWorker(t, "alpha")
	same(t, before)
}

// killWhileWriting runs the script writes on a worker, and hurt when a third is
// written. It returns what came after the writing, and the longest pause in it.
func (l *life) killWhileWriting(t *testing.T, node string, hurt func()) (rest string, longest time.Duration) {
	t.Helper()
	cmd := l.shell(bounded(t, convergeMax), "alpha", node, writes)
	var errb bytes.Buffer
	cmd.Stderr = &errb
	pipe, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	lines := bufio.NewScanner(pipe)
	last := time.Now()
	for i := 0; i < 24; i++ {
		if !lines.Scan() || lines.Text() != "wrote "+strconv.Itoa(i) {
			t.Fatalf("the writer said %q at MiB %d: %v\n%s", lines.Text(), i, cmd.Wait(), errb.String())
		}
		if i > 0 {
			longest = max(longest, time.Since(last))
		}
		last = time.Now()
		if i == 7 {
			hurt()
		}
	}
	for lines.Scan() {
		rest += lines.Text() + "\n"
	}
	if err := cmd.Wait(); err != nil {
		t.Fatalf("the writer failed: %v\n%s\n%s", err, rest, errb.String())
	}
	return rest, longest.Round(time.Millisecond)
}

// everyDaemon kills and restarts each host's vcnd while a job runs that ends
// only after the last.
func (l *life) everyDaemon(t *testing.T) {
	pids, boots := guestsOf(t, l.alpha), l.bootIDs(t, l.alpha)
	before := lookAround(t)
	targets := map[string]int{}
	for _, h := range bed.Hosts {
		targets[h.Name] = targetPID(t, h)
	}
	job := l.shell(bounded(t, 20*time.Minute), "alpha", api.FrontendName,
		"srun -N2 "+waits("/run/lock/runs")+"; echo srun $?\n")
	var out bytes.Buffer
	job.Stdout, job.Stderr = &out, &out
	if err := job.Start(); err != nil {
		t.Fatal(err)
	}
	done := make(chan error, 1)
	go func() { done <- job.Wait() }()
	workers := []string{"compute-0", "compute-1"}
	l.each(t, convergeMax, "alpha", workers, "until test -p /run/lock/runs; do sleep 0.5; done")
	for _, h := range bed.Hosts {
		began := time.Now()
		if err := h.Kill(); err != nil {
			t.Fatal(err)
		}
		if err := h.Start(t.Context()); err != nil {
			t.Fatal(err)
		}
		awaitHosts(t)
		t.Logf("%s killed and back within %v", h.Name, time.Since(began).Round(time.Millisecond))
	}
	select {
	case err := <-done:
		t.Fatalf("the job ended before it was told to: %v\n%s", err, out.String())
	default:
	}
	l.each(t, askMax, "alpha", workers, "echo >/run/lock/runs")
	if err := <-done; err != nil {
		t.Fatalf("the job's login: %v\n%s", err, out.String())
	}
	if got := out.String(); !strings.Contains(got, "compute-0\n") || !strings.Contains(got, "compute-1\n") || !strings.HasSuffix(got, "srun 0\n") {
		t.Errorf("the job said:\n%s", got)
	}
	l.newJobOnEachWorker(t, "alpha")
	l.sameGuests(t, l.alpha, pids, boots)
	exactly(t, l.alpha)
	same(t, before)
	for _, h := range bed.Hosts {
		if now := targetPID(t, h); now != targets[h.Name] {
			t.Errorf("the target process of %s is %d, before %d: restarting vcnd stopped disks", h.Name, now, targets[h.Name])
		}
	}
}

func hasRaft(list []api.Host, name, raft string) bool {
	for _, h := range list {
		if h.Name == name {
			return h.Raft == raft
		}
	}
	return false
}
