package world

import (
	"math/rand/v2"
	"time"

	"vcn/internal/vitals"
)

// shutdownMax is how long vcnd may take at its host's shutdown.
const shutdownMax = 4 * time.Minute

// planShutdowns plans plain reboots of hosts for some worlds. It has chance of its own, and so changes no other fault.
func planShutdowns(seed uint64) (out []fault) {
	rng := rand.New(rand.NewPCG(seed, 104))
	if rng.IntN(8) != 0 {
		return nil
	}
	for range 1 + rng.IntN(3) {
		longest := []time.Duration{time.Minute, 20 * time.Minute}[rng.IntN(2)]
		out = append(out, fault{kind: "shutdown", host: rng.IntN(4), step: rng.IntN(stepsPlanned), lasts: time.Duration(rng.Int64N(int64(longest)))})
	}
	return out
}

// shutDown is a plain poweroff of the host. It returns what switches the host on again; that cuts a slow shutdown short.
func (h *host) shutDown() (end func()) {
	p := h.proc
	if p == nil || p.over || p.shutsDown {
		return nil
	}
	p.shutsDown = true
	p.gossipShutdown(vitals.StoppingNodes)
	p.awaitNodesOff(p.agent.BeginShutdown(), time.Now().Add(shutdownMax))
	h.poke(0)
	return func() {
		p.finishShutdown()
		h.powerOn(false)
	}
}

// awaitNodesOff ends the shutdown some time after the agent has stopped all nodes. The target serves meanwhile.
func (p *process) awaitNodesOff(off <-chan struct{}, deadline time.Time) {
	h, w := p.h, p.h.w
	if p.over {
		return
	}
	w.stir()
	select {
	case <-off:
		for d := range h.machine.Active {
			w.fail("%s says that its nodes are off, and %s of %s is %s", h.id, d.Node, d.Reservation, d.State)
		}
		p.gossipShutdown(vitals.NodesStopped)
		w.sched.after(2*time.Second+w.some(30*time.Second), h.id+" has shut down", p.finishShutdown)
	default:
		if time.Now().After(deadline) {
			p.finishShutdown()
			return
		}
		w.sched.after(time.Second, h.id+" stops its nodes", func() { p.awaitNodesOff(off, deadline) })
	}
}

// finishShutdown powers the host off, if this process is in a shutdown. p may be nil.
func (p *process) finishShutdown() {
	if p != nil && p.shutsDown && p.h.proc == p {
		p.h.w.stir()
		p.h.powerOff()
	}
}

// gossipShutdown tells the other hosts. They believe it until they hear of the next process, which may be late.
func (p *process) gossipShutdown(phase vitals.Shutdown) {
	if !p.h.mute {
		p.h.shutdown = phase
		p.h.w.duties.gossip()
	}
}

// forgetShutdown is called when gossip hears of the host.
func (h *host) forgetShutdown() {
	restarted := h.proc != nil && !h.proc.shutsDown
	if h.shutdown != "" && restarted {
		h.w.stir()
		h.shutdown = ""
		h.w.duties.gossip()
	}
}
