package world

import (
	"slices"
	"time"

	"vcn/fsm"
	"vcn/fsm/model"
)

// A world with an upgrade among its faults begins with the log format of the previous release. All hosts run
// the code of this commit. An old one says that it reads only that format, and stops at a newer entry.

// formatRetains is the first log format in which scheduled copies have a guaranteed retention.
const formatRetains = 10

// firstFormat returns the log format that all hosts read when a world begins.
func firstFormat(faults []fault) byte {
	if slices.ContainsFunc(faults, func(f fault) bool { return f.kind == "upgrade" }) {
		return fsm.FormatPrevious
	}
	return fsm.FormatReads
}

// upgradeHalfWay upgrades some hosts, from h on, and returns a function that upgrades the rest.
func (h *host) upgradeHalfWay() (rest func()) {
	w := h.w
	order := slices.Concat(w.hosts[h.n:], w.hosts[:h.n])
	w.upgradeInTurn(order[:1+w.rng.IntN(len(order)-1)])
	return func() { w.upgradeInTurn(order) }
}

func (w *World) upgradeInTurn(hosts []*host) {
	if len(hosts) > 0 {
		hosts[0].upgrade()
		w.sched.after(w.some(time.Minute), "the upgrade goes on", func() { w.upgradeInTurn(hosts[1:]) })
	}
}

// upgrade installs the new program and restarts vcnd.
func (h *host) upgrade() {
	if h.reads == fsm.FormatReads {
		return
	}
	h.w.note("upgrade " + h.id)
	h.w.stir()
	restart := h.stopCleanly()
	h.reads = fsm.FormatReads
	h.w.sched.after(h.w.some(5*time.Second), "start "+h.id, restart)
}

// outdated reports whether the log has entries that the host cannot read.
func (h *host) outdated() bool { return h.reads < h.w.log.format }

// stopOutdated ends vcnd on hosts that were away while the log's format was raised.
func (w *World) stopOutdated() {
	for _, h := range w.hosts {
		if h.proc != nil && h.outdated() {
			w.stir()
			h.crash()
		}
	}
}

// checkFormat is told the format of each entry that a leader proposes. A new format must not stop a host
// that the leader knows as alive.
func (w *World) checkFormat(format byte) {
	if format <= w.log.format {
		return
	}
	for _, known := range w.log.view.Hosts() {
		if h := w.host(known.ID); known.Status == model.HostAlive && h.reads < format {
			w.fail("the leader writes log format %d, and %s is alive and reads %d", format, h.id, h.reads)
		}
	}
	w.registerAgain()
}

// registerAgain stands for vcnd's registration of each minute. An older log format has left out parts of the hosts' records.
func (w *World) registerAgain() {
	for _, h := range w.hosts {
		if p := h.proc; p != nil {
			w.sched.spawn(p.ctx, p.life, time.Minute, "register "+h.id, p.register)
		}
	}
}
