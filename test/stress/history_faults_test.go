//go:build rooted && scenarios

package stress

import (
	"math/rand/v2"
	"syscall"
	"time"
)

// fault is something that happens to the hosts for a while.
type fault struct {
	name              string
	shortest, longest time.Duration
	begin, end        action
}

var killOne = fault{"kill", time.Second, 3 * time.Second, kill, start}

var faults = []fault{
	killOne,
	{"pause", 4 * time.Second, 7 * time.Second, signal(syscall.SIGSTOP), signal(syscall.SIGCONT)},
	// A host needs up to 15 s to give up on the leader, and answers from its own state only then.
	{"cut", 16 * time.Second, 20 * time.Second, cut, mend},
	{"power cut", time.Second, 3 * time.Second, powerOff, powerOn},
	// The third host holds requests for five seconds, and then answers without a leader.
	{"kill of two hosts", 7 * time.Second, 9 * time.Second, onHosts(2, kill), onHosts(2, start)},
	{"power cut of all hosts", time.Second, 3 * time.Second, onHosts(hostCount, powerOff), onHosts(hostCount, powerOn)},
}

// action does something to the host with this index.
type action func(s *site, host int) error

func kill(s *site, i int) error     { return s.Hosts[i].Kill() }
func start(s *site, i int) error    { return s.Hosts[i].Start(s.t.Context()) }
func cut(s *site, i int) error      { return s.Cut(s.t.Context(), i) }
func mend(s *site, i int) error     { return s.Mend(s.t.Context(), i) }
func powerOff(s *site, i int) error { return s.PowerOff(s.t.Context(), i) }
func powerOn(s *site, i int) error  { return s.PowerOn(s.t.Context(), i) }

func signal(sig syscall.Signal) action {
	return func(s *site, i int) error {
		pid, err := s.Hosts[i].PID()
		if err != nil {
			return err
		}
		return syscall.Kill(pid, sig)
	}
}

// onHosts returns an action on count hosts at once: the given one, and those that follow it in a ring.
func onHosts(count int, do action) action {
	return func(s *site, first int) error {
		return atOnce(count, func(i int) error { return do(s, (first+i)%hostCount) })
	}
}

// blow is a fault in a schedule. It hits the host that leads then, or a follower.
type blow struct {
	fault
	atFollower bool
}

// inflict waits until the site has recovered and the clients have worked for a while. Then it begins a fault, and ends it.
func (r *recorder) inflict(b blow, random *rand.Rand) {
	r.awaitLeader()
	time.Sleep(between(random, 3*time.Second, 5*time.Second))
	leader := r.awaitLeader()
	host := leader
	if b.atFollower {
		host = (leader + 1 + random.IntN(hostCount-1)) % hostCount
	}
	must(r.t, r.amidRequests(func() error { return b.begin(r.site, host) }))
	began := r.now()
	time.Sleep(between(random, b.shortest, b.longest))
	must(r.t, b.end(r.site, host))
	r.t.Logf("%.3fs-%.3fs %s at %s; %s led", began.Seconds(), r.now().Seconds(), b.name, r.Hosts[host].Name, r.Hosts[leader].Name)
}
