package world

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/internal/caller"
)

// fault is something that befalls a host, or all of them, for a while. It begins between two steps
// of the world: so most happen while something is under way.
type fault struct {
	step  int
	lasts time.Duration
	kind  string
	host  int
	size  time.Duration // of a jump of a clock
}

func (f fault) String() string {
	return fmt.Sprintf("%s of host-%d at step %d for %s", f.kind, f.host, f.step, f.lasts.Round(time.Second))
}

func (f fault) restores() bool { return f.kind == "restore" || f.kind == "late restore" }

var kinds = []string{"crash", "crash", "stop", "power", "power", "wipe", "old", "cut", "deaf", "mute", "storage", "slow", "full",
	"trouble", "clock", "term", "term", "guest", "stray", "gone", "link", "brittle", "copy", "address"}

// planFaults says what goes wrong in a world. It has chance of its own, so that the rest stays as alike
// as it can when some of it is left out. A world has few kinds of faults, so that each kind often
// comes again while the last one is being mended.
func planFaults(seed uint64, only ...string) []fault {
	rng := rand.New(rand.NewPCG(seed, 2))
	few := make([]string, 1+rng.IntN(4))
	for i := range few {
		few[i] = kinds[rng.IntN(len(kinds))]
	}
	if len(only) > 0 {
		few = only
	}
	out := make([]fault, rng.IntN(10))
	for i := range out {
		longest := []time.Duration{2 * time.Second, 20 * time.Second, 5 * time.Minute, 30 * time.Minute}[rng.IntN(4)]
		out[i] = fault{kind: few[rng.IntN(len(few))], host: rng.IntN(4), step: rng.IntN(stepsPlanned),
			lasts: time.Duration(rng.Int64N(int64(longest))), size: time.Duration(rng.Int64N(int64(24*time.Hour))) - 12*time.Hour}
	}
	if rng.IntN(8) == 0 {
		out = append(out, fault{kind: "upgrade", host: rng.IntN(4), step: rng.IntN(stepsPlanned / 2), lasts: time.Duration(rng.Int64N(int64(2 * time.Hour)))})
	}
	if risky(seed) { // these come last, so that they change no other fault
		for range rng.IntN(4) {
			longest := []time.Duration{time.Minute, 20 * time.Minute, time.Hour}[rng.IntN(3)]
			out = append(out, fault{kind: []string{"restore", "restore", "fill"}[rng.IntN(3)], host: rng.IntN(4), step: rng.IntN(2 * stepsPlanned), lasts: time.Duration(rng.Int64N(int64(longest)))})
		}
	}
	if rng.IntN(6) == 0 && len(only) == 0 {
		longest := []time.Duration{time.Minute, time.Hour, oneDay, 60 * oneDay}[rng.IntN(4)]
		out = append(out, fault{kind: "blackout", step: rng.IntN(2 * stepsPlanned), lasts: time.Duration(rng.Int64N(int64(longest)))})
	}
	if risky(seed) && rng.IntN(8) == 0 {
		out = append(out, planRestore(rng, "late restore", 7*oneDay))
	}
	if len(only) == 0 {
		out = slices.Concat(out, planShutdowns(seed), planPowerLosses(seed))
	}
	slices.SortStableFunc(out, compareSteps)
	return out
}

func compareSteps(a, b fault) int { return a.step - b.step }

// planRestore plans a snapshot, and its restore within a time.
func planRestore(rng *rand.Rand, kind string, within time.Duration) fault {
	return fault{kind: kind, host: rng.IntN(4), step: rng.IntN(stepsPlanned), lasts: time.Duration(rng.Int64N(int64(within)))}
}

// withRestore adds a restore to faults that have none.
func withRestore(seed uint64, faults []fault) []fault {
	if slices.ContainsFunc(faults, fault.restores) {
		return faults
	}
	rng := rand.New(rand.NewPCG(seed, 3))
	f := planRestore(rng, "restore", []time.Duration{time.Minute, 20 * time.Minute, 3 * time.Hour}[rng.IntN(3)])
	if rng.IntN(8) == 0 {
		f = planRestore(rng, "late restore", 7*oneDay)
	}
	return slices.SortedStableFunc(slices.Values(append(faults, f)), compareSteps)
}

// stepsPlanned is how many steps most worlds have before their faults are over.
const stepsPlanned = 1500

// befall begins the faults that are due.
func (w *World) befall() {
	for len(w.faults) > 0 && w.faults[0].step <= w.sched.steps {
		f := w.faults[0]
		w.faults = w.faults[1:]
		w.befallen++
		w.note("fault: " + f.String())
		w.stir()
		if end := w.hosts[f.host%len(w.hosts)].suffer(f); end != nil {
			w.suffering++
			w.sched.after(f.lasts, "over: "+f.String(), func() {
				w.stir()
				w.suffering--
				end()
			})
		}
	}
}

// suffer begins a fault and returns what ends it.
func (h *host) suffer(f fault) (end func()) {
	w := h.w
	switch f.kind {
	case "crash":
		h.crash()
		return h.start
	case "stop":
		return h.stopCleanly()
	case "shutdown":
		return h.shutDown()
	case "blackout":
		w.cutPower(f.lasts)
	case "power", "wipe":
		h.losePower()
		return func() { h.powerOn(f.kind == "wipe") }
	case "copy":
		return h.clone(f)
	case "address":
		return h.renumber()
	case "gone":
		h.lose()
	case "old":
		return h.turnBack(f)
	case "cut", "deaf", "mute":
		h.deaf, h.mute = f.kind != "mute", f.kind != "deaf"
		h.heard()
		return func() {
			h.deaf, h.mute = false, false
			h.heard()
		}
	case "link": // gossip goes round it, so both hosts count as alive
		h.unheardBy = w.hosts[(h.n+1+f.step%(len(w.hosts)-1))%len(w.hosts)]
		return func() { h.unheardBy = nil }
	case "brittle":
		h.brittle = true
	case "upgrade":
		return h.upgradeHalfWay()
	case "storage":
		h.machine.CutStorage(true)
		return func() { h.machine.CutStorage(false) }
	case "slow":
		h.slow = 50
		return func() { h.slow = 0 }
	case "full":
		h.full = true
		return func() { h.full = false }
	case "fill":
		return h.fill()
	case "restore":
		return h.saveState(f)
	case "late restore":
		w.gaps.lateRestore, w.gaps.lateBy = h.saveState(f), f.lasts
	case "trouble":
		h.troubled = true
		return func() { h.troubled = false }
	case "clock":
		return h.skewClock(f)
	case "term":
		w.loseLeader()
	case "guest":
		h.guestFails()
	case "stray":
		w.stray = 3
		return func() { w.stray = 0 }
	}
	return nil
}

// skewClock sets the clock of the host, or of the leader, wrong.
func (h *host) skewClock(f fault) (end func()) {
	w := h.w
	if w.leader != nil && f.step%2 == 0 {
		h = w.leader
	}
	// Two clocks that are wrong alike can be a majority, which vcn has to believe.
	if f.size > early && slices.ContainsFunc(w.hosts, func(o *host) bool { return o != h && (o.skew-f.size).Abs() <= time.Minute }) {
		return nil
	}
	h.skew = f.size
	w.duties.wake(time.Minute) // as their real loops do
	return func() {
		h.skew = 0
		w.duties.wake(time.Minute)
	}
}

func (h *host) powerOff() {
	h.crash()
	if h.dark {
		return
	}
	h.dark, h.served = true, h.machine.Inventory().Exports
	h.darkSince = time.Now()
	h.boot.count++
	h.machine.Reboot()
	h.w.pokeAll()
}

// lose loses the host with its disks for good. An operator says so some time later. A world loses one at
// most: the others have to lead.
func (h *host) lose() {
	w := h.w
	if slices.ContainsFunc(w.hosts, func(o *host) bool { return o.gone }) {
		return
	}
	h.powerOff()
	h.gone = true
	for _, d := range w.log.view.DataVolumes("") {
		if d.Location().On(h.id) {
			w.disks.lost[d.ID] = true
		}
	}
	w.sched.after(w.some(20*time.Minute), "forget "+h.id, w.forgetGone)
}

// forgetGone has an operator forget the host that is gone, until that is done.
func (w *World) forgetGone() {
	i := slices.IndexFunc(w.hosts, func(h *host) bool { return h.gone })
	if i < 0 {
		return
	}
	id := w.hosts[i].id
	if _, done := w.log.view.ForgottenHost(id); done {
		return
	}
	if w.leader != nil {
		if !w.forgetsKindly {
			w.forgetsKindly = true
			w.sched.after(10*time.Minute, "choose for lost volumes", w.chooseForLost)
		}
		req := api.ForgetRequest{Reason: "burnt", Restore: w.forgetsKindly && w.seed%3 > 0}
		w.sched.begin(w.people.life.ctx, w.people.life, "forget "+id, func(ctx context.Context) {
			_, err := w.leader.proc.control.Forget(ctx, caller.Caller{Token: "op", Name: "operator"}, id, req)
			w.people.hears("forget "+id, nil, err)
		})
	}
	w.sched.after(w.some(time.Minute), "forget "+id, w.forgetGone)
}

// powerOn lets the machine start. Its target process serves at once what it served before.
func (h *host) powerOn(wiped bool) {
	if !h.dark || h.gone {
		return
	}
	h.dark, h.boot.down = false, false
	h.w.forgetReplacedWorkers(h)
	h.applyUpdates()
	ctx := context.Background()
	if wiped {
		if h.w.rng.IntN(2) == 0 { // the files of the agent were on that disk, too
			h.files = &tree{data: map[string][]byte{}}
		}
		for _, id := range h.machine.Inventory().Volumes {
			h.w.disks.lost[id] = true
			_ = h.machine.Volumes().Remove(ctx, id)
		}
	} else {
		for _, e := range h.served {
			_ = h.machine.Targets().Publish(ctx, e)
		}
	}
	h.start()
}

// turnBack notes what is on the host's disks, and some time later has the host restart with that.
func (h *host) turnBack(f fault) func() {
	files := h.files.clone()
	old := h.machine.Inventory().Volumes
	return func() {
		h.powerOff()
		now := h.machine.Inventory().Volumes
		ctx := context.Background()
		for _, id := range now {
			if !slices.Contains(old, id) {
				h.w.disks.lost[id] = true
				_ = h.machine.Volumes().Remove(ctx, id)
			}
		}
		for _, id := range old {
			if !slices.Contains(now, id) {
				_, _ = h.machine.Volumes().Ensure(ctx, hostops.VolumeSpec{ID: id, SizeBytes: 1 << 30})
			}
		}
		h.served = slices.DeleteFunc(h.served, func(e hostops.Export) bool { return !slices.Contains(old, e.Volume) })
		h.files = files
		h.powerOn(false)
	}
}

// guestFails has one guest of the host stop by itself.
func (h *host) guestFails() {
	all := h.machine.Inventory().Domains
	if len(all) == 0 {
		return
	}
	d := all[h.w.rng.IntN(len(all))]
	switch h.w.rng.IntN(3) {
	case 0:
		h.machine.Crash(d.Reservation, d.Node)
	case 1:
		h.w.guests = slices.DeleteFunc(h.w.guests, func(g guest) bool { return g.Reservation == d.Reservation })
		h.machine.PowerOff(d.Reservation, d.Node)
	case 2:
		h.machine.Silence(d.Reservation, d.Node, true)
		h.w.sched.after(time.Minute, "guest speaks again", func() { h.machine.Silence(d.Reservation, d.Node, false) })
	}
	h.poke(0)
}

// heard has gossip learn, some seconds later, whether the host answers.
func (h *host) heard() {
	w := h.w
	w.sched.after(w.some(10*time.Second), "gossip about "+h.id, func() {
		h.forgetShutdown()
		status := model.HostAlive
		if h.proc == nil || h.deaf || h.mute {
			status = model.HostDead
		}
		if h.gossip == status {
			return
		}
		w.stir()
		h.gossip = status
		if w.tamper.buries && status == model.HostDead {
			w.bury(h)
		}
		if w.leader == h && status != model.HostAlive {
			w.loseLeader()
		}
		w.checkMissingHost(h)
		w.duties.gossip()
	})
}

// heal ends all faults.
func (w *World) heal() {
	w.stray, w.faults, w.healed = 0, nil, true
	for _, h := range w.keepers() {
		h.filled = false
	}
	for _, h := range w.hosts {
		h.deaf, h.mute, h.slow, h.full, h.troubled, h.skew = false, false, 0, false, false, 0
		h.unheardBy, h.brittle = nil, false
		h.proc.finishShutdown()
		h.upgrade()
		h.machine.CutStorage(false)
		h.powerOn(false)
		h.start()
		h.heard()
	}
	w.forgetGone() // its time may be long after
}
