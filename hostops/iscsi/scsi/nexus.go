package scsi

import gotgt "github.com/gostor/gotgt/pkg/scsi"

const (
	maxAttentions = 8   // queued for one initiator
	maxPorts      = 256 // initiators that a unit remembers
)

// port is what the unit remembers of one initiator name. An initiator that lost
// its connection may come back with another ISID; its name says that it is the
// same one, and that unit attentions wait for it.
type port struct {
	sessions  int
	attention []gotgt.SCSISubError // pending, oldest first
}

// Attach begins a session (nexus) of an initiator. The initiator's first session
// since the unit was made hears of a power on. Every later one hears of the loss
// of its nexus (SAM-5 6.2, 6.3.4).
func (u *Unit) Attach(nexus, initiator string) {
	u.nexusMu.Lock()
	defer u.nexusMu.Unlock()
	asc := gotgt.SCSISubError(gotgt.ASC_I_T_NEXUS_LOSS_OCCURRED)
	p := u.ports[initiator]
	if p == nil {
		u.makeRoom()
		p = &port{}
		u.ports[initiator] = p
		asc = gotgt.ASC_POWERON_RESET
	}
	p.sessions++
	u.nexus[nexus] = initiator
	u.queue(p, asc)
}

// makeRoom forgets one initiator without a session if there are too many of them. If
// that initiator comes back, it hears of a power on, which covers whatever it missed.
func (u *Unit) makeRoom() {
	if len(u.ports) < maxPorts {
		return
	}
	for name, p := range u.ports {
		if p.sessions == 0 {
			u.pending.Add(-int64(len(p.attention)))
			delete(u.ports, name)
			return
		}
	}
}

// Detach ends a session, none of whose commands runs.
func (u *Unit) Detach(nexus string) {
	u.nexusMu.Lock()
	defer u.nexusMu.Unlock()
	if p := u.ports[u.nexus[nexus]]; p != nil {
		p.sessions--
	}
	delete(u.nexus, nexus)
}

// Reset is a logical unit reset: every initiator is told of it (SAM-5 6.3.3).
func (u *Unit) Reset() { u.attention(gotgt.ASC_POWERON_RESET) }

// attention queues a unit attention for every initiator.
func (u *Unit) attention(asc gotgt.SCSISubError) {
	u.nexusMu.Lock()
	defer u.nexusMu.Unlock()
	for _, p := range u.ports {
		u.queue(p, asc)
	}
}

// queue adds a unit attention to those of one initiator, unless the same one is
// pending already. The caller holds nexusMu.
func (u *Unit) queue(p *port, asc gotgt.SCSISubError) {
	for _, a := range p.attention {
		if a == asc {
			return
		}
	}
	if len(p.attention) < maxAttentions {
		p.attention = append(p.attention, asc)
		u.pending.Add(1)
	}
}

// takeAttention returns the oldest unit attention of a nexus, which then is no
// longer pending.
func (u *Unit) takeAttention(nexus string) (gotgt.SCSISubError, bool) {
	if u.pending.Load() == 0 {
		return 0, false
	}
	u.nexusMu.Lock()
	defer u.nexusMu.Unlock()
	p := u.ports[u.nexus[nexus]]
	if p == nil || len(p.attention) == 0 {
		return 0, false
	}
	asc := p.attention[0]
	p.attention = p.attention[1:]
	u.pending.Add(-1)
	return asc, true
}

// attends reports whether a unit attention is pending for a nexus.
func (u *Unit) attends(nexus string) bool {
	if u.pending.Load() == 0 { // of all, those that are away included
		return false
	}
	u.nexusMu.Lock()
	defer u.nexusMu.Unlock()
	p := u.ports[u.nexus[nexus]]
	return p != nil && len(p.attention) > 0
}
