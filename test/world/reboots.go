package world

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/internal/hostlist"
)

// bootTime is how long a sound host stays off at most when it reboots.
const bootTime = 4 * time.Minute

// bootState is what a machine knows of its boots.
type bootState struct {
	count    int
	order    string        // the last one in an assignment
	followed string        // the last order that took it down
	down     bool          // by that order, or on its way
	takes    time.Duration // for a script: how long it stays off
	fails    error         // for a script: what its rebootCommand returns
	ranGuest bool          // a test guest has run since the last order
	oldVcnd  bool          // for a script: its vcnd knows no test guests
}

func (h *host) bootID() string { return fmt.Sprint("boot-", h.boot.count) }

// votes reports whether the host is among the first three that are not gone for good.
func (h *host) votes() bool {
	before := 0
	for _, other := range h.w.hosts[:h.n] {
		if !other.gone {
			before++
		}
	}
	return !h.gone && before < 3
}

// beginPatchDays has operators reboot hosts, in one world of nine, and on full sites.
func (w *World) beginPatchDays() {
	if w.seed%9 != 7 && !bookedUp(w.seed) {
		return
	}
	for at := w.some(2 * time.Hour); at < busyFor; at += time.Duration(w.rng.Int64N(int64(2 * time.Hour))) {
		w.sched.after(at, "patch day", w.planReboots)
	}
}

// planReboots has an operator plan some reboots. Soon after, the plan may be cancelled, or the leader may change.
func (w *World) planReboots() {
	if w.healed {
		return
	}
	req := api.RebootRequest{All: w.rng.IntN(3) > 0, Disks: []api.RebootDisks{api.RebootDisksMove, api.RebootDisksPause}[w.rng.IntN(2)]}
	if !req.All {
		req.Hosts = []string{w.hosts[w.rng.IntN(len(w.hosts))].id}
	}
	if w.rng.IntN(2) == 0 {
		req.Deadline = deadlineIn(time.Duration(30+w.rng.IntN(90)) * time.Minute)
	}
	w.operator("plan reboots", func(ctx context.Context, c *control.Control) error {
		_, err := c.PlanReboots(ctx, operator(), req, false)
		return err
	})
	switch soon := w.some(5 * time.Minute); w.rng.IntN(5) {
	case 0:
		w.sched.after(soon, "cancel the reboots", w.cancelReboots)
	case 1:
		w.sched.after(soon, "end the term in the reboots", func() {
			w.stir()
			w.loseLeader()
		})
	}
}

func deadlineIn(d time.Duration) string { return time.Now().Add(d).UTC().Format(time.RFC3339) }

func (w *World) cancelReboots() {
	w.operator("cancel the reboots", func(ctx context.Context, c *control.Control) error { return c.CancelReboots(ctx, operator()) })
}

// reboot is the host's rebootCommand. It returns before the host goes down.
func (p *process) reboot(ctx context.Context) error {
	h, w := p.h, p.h.w
	actorOf(ctx).wait(h.takes(), "reboot "+h.id)
	switch {
	case p.over || h.troubled:
		return errDriver
	case h.boot.down || h.boot.fails != nil:
		return h.boot.fails
	}
	w.must("an order to reboot", h.checkReboot())
	h.boot.down, h.boot.followed = true, h.boot.order
	h.boot.ranGuest = false
	takes, count := h.boot.takes, h.boot.count
	if takes == 0 {
		takes = w.some(bootTime)
		if w.healed { // a longer boot is a fault
			takes = min(takes, bootTime)
		}
	}
	w.sched.after(w.some(time.Second), "shut down "+h.id, func() {
		if h.boot.count != count { // a fault was quicker
			return
		}
		w.stir()
		if h.shutDown() == nil { // vcnd has ended meanwhile
			h.powerOff()
		}
		w.sched.after(takes, "boot "+h.id, func() {
			w.stir()
			if h.boot.count == count { // its shutdown is not over
				h.powerOff()
			}
			h.powerOn(false)
		})
	})
	return nil
}

func (h *host) testsGuests() bool {
	return !h.boot.oldVcnd && (h.has(api.ClassCompute) || h.has(api.ClassGateway))
}

type testGuests struct {
	hostops.TestGuests
	p *process
}

func (g testGuests) RunTestGuest(ctx context.Context) error {
	return g.p.do(ctx, "run test guest", func() error {
		err := g.TestGuests.RunTestGuest(ctx)
		if err == nil {
			g.p.h.boot.ranGuest = true
		}
		return err
	})
}

// checkReboot returns an error if the host must not go down now.
func (h *host) checkReboot() error {
	if h.boot.followed == h.boot.order {
		return fmt.Errorf("%s reboots a second time for one order", h.id)
	}
	for d := range h.machine.Active {
		return fmt.Errorf("%s reboots under %s", h.id, d.Node)
	}
	for _, other := range h.w.log.view.RebootHosts() {
		if boot := h.w.host(other.ID).boot; boot.down && boot.followed == other.Reboot.ID {
			return fmt.Errorf("%s reboots while %s is down by the same plan", h.id, other.ID)
		}
	}
	return nil
}

// checkReboots returns an error if an entry takes a step of a reboot too early.
func (w *World) checkReboots(before, v *fsm.View) error {
	for _, h := range v.RebootHosts() {
		old, _ := before.Host(h.ID)
		switch state := h.Reboot.State; {
		case state == api.RebootDraining:
			if err := cmp.Or(w.checkJobsKept(before, v, h.ID), checkRestartsTold(before, v, &h)); err != nil {
				return err
			}
		case state == api.RebootDone && old.RebootState() != state:
			if err := w.host(h.ID).checkRebootDone(h.Reboot.BootID); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkRebootDone returns an error if the plan must not go on from this host, which had a boot at its order.
func (h *host) checkRebootDone(bootID string) error {
	if h.bootID() == bootID {
		return fmt.Errorf("%s is done, and has not rebooted", h.id)
	}
	if h.testsGuests() && !h.boot.ranGuest {
		return fmt.Errorf("%s is done, and has run no guest since its reboot", h.id)
	}
	return nil
}

// checkJobsKept returns an error if a host's drain has just shut down a worker on which a job runs.
func (w *World) checkJobsKept(before, v *fsm.View, host string) error {
	for r, was := range before.NodesUsing(host) {
		if was.Power.Off || !w.queues.runsOn(r.ID, was.Name) {
			continue
		}
		now, _ := v.Reservation(r.ID)
		for _, n := range now.Nodes {
			if n.Name == was.Name && n.Host == host && n.Power.OffCause() == model.OffEvicted {
				return fmt.Errorf("%s of %s is shut down under a job, for the reboot of %s", n.Name, r.Name, host)
			}
		}
	}
	return nil
}

// restartNotice matches the mail that announces restarts, with their time and their nodes.
var restartNotice = regexp.MustCompile(`are powered off for the reboot of their host on (\S+) or later, unless they can migrate then\. This affects (.*?)\. `)

// checkRestartsTold returns an error if a host's reboot has just shut down a node whose owner has not read of it, or has
// read of a later time.
func checkRestartsTold(before, v *fsm.View, h *model.Host) error {
	othersDrain := slices.ContainsFunc(h.AllCordons(), func(c model.Cordon) bool { return c.Drains && c.Owner != api.CordonByReboot })
	if othersDrain {
		return nil
	}
	for r, was := range before.NodesUsing(h.ID) {
		now, _ := v.Reservation(r.ID)
		stops := func(n model.Node) bool {
			return n.Name == was.Name && n.Host == h.ID && n.Power.OffCause() == model.OffEvicted
		}
		if was.Power.Off || !slices.ContainsFunc(now.Nodes, stops) {
			continue
		}
		told := v.LastEvents(1, func(e *model.Event) bool {
			return e.Reservation == r.ID && e.Host == h.ID && restartNotice.MatchString(e.Message())
		})
		if len(told) == 0 {
			return fmt.Errorf("%s of %s is shut down for the reboot of %s without notice", was.Name, r.Name, h.ID)
		}
		read := restartNotice.FindStringSubmatch(told[0].Message())
		at, err := time.Parse(time.RFC3339, read[1])
		names, _ := hostlist.Expand(read[2], model.NodesMax)
		if err != nil || at.After(v.Clock()) || !slices.Contains(names, was.Name) {
			return fmt.Errorf("%s of %s is shut down at %s, and its owner has read: %s", was.Name, r.Name, v.Clock(), told[0].Message())
		}
	}
	return nil
}

// rebootsLeft returns an error until the plan has ended by itself. An operator then dismisses a failure.
func (w *World) rebootsLeft() error {
	for _, h := range w.log.view.RebootHosts() {
		switch state := h.Reboot.State; {
		case state.Pending():
			return fmt.Errorf("the reboot of %s is %s", h.ID, state)
		case slices.ContainsFunc(h.AllCordons(), func(c model.Cordon) bool { return c.Reason == "the host reboots" }):
			return fmt.Errorf("the reboot of %s is %s, and its cordon stays", h.ID, state)
		case state == api.RebootFailed:
			w.cancelReboots()
		}
	}
	return nil
}
