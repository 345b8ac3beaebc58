package agent

import (
	"fmt"
	"maps"
	"time"

	"vcn/fsm/model"
	"vcn/hostops"
)

const (
	// bootTurnMax is how long a node that boots keeps others waiting. It may be waiting for one of them.
	bootTurnMax = 90 * time.Second
	// bootTurnExtraMax is how much longer a turn lasts while the node's disks work. If slow boots lost their turns,
	// more would begin, and all would become slower still.
	bootTurnExtraMax = 2 * time.Minute
	// busyBytesPerSecond is the traffic of a node's disks that counts as progress of its boot.
	busyBytesPerSecond = 64 << 10
)

// boots lets only so many nodes boot at once as the host has processors for. The agent's mutex guards it.
// A nil value lets all boot.
type boots struct {
	most  int                              // 0: any number
	turns map[hostops.LeasedNode]time.Time // when each node got its turn; a node that restarts needs no second one
	busy  map[hostops.LeasedNode]int       // minutes since its start at which its disks last worked
	taken int                              // turns that have not ended
	next  time.Time                        // when the first of these ends at the latest
	last  time.Time                        // when a turn was last seen to go on
	// blocks has the nodes that an I/O error has stopped. Like those that boot, they have yet to show that they work.
	blocks map[hostops.LeasedNode]block
}

func newBoots(most int) *boots {
	return &boots{most: most, turns: map[hostops.LeasedNode]time.Time{}, busy: map[hostops.LeasedNode]int{}, blocks: map[hostops.LeasedNode]block{}}
}

// count finds the turns that go on. A turn ends when its node is ready, or says that it waits.
func (b *boots) count(in diffInput) {
	if b == nil {
		return
	}
	b.taken, b.next = 0, in.now.Add(bootTurnMax)
	assigned := make(map[hostops.LeasedNode]bool, len(in.assign.Nodes))
	for _, n := range in.assign.Nodes {
		key, node := nodeKey(n.Reservation, n.Node), leasedNode(n)
		assigned[node] = true
		d := in.seen.domains[key]
		if d.State != hostops.DomainRunning { // its next boot counts from zero
			delete(b.busy, node)
		}
		end := b.turns[node].Add(bootTurnMax + min(time.Duration(b.busy[node])*time.Minute, bootTurnExtraMax))
		switch {
		case !end.After(in.now):
		case n.Off || n.Stop || d.Generation == n.Generation && (d.Ready || in.seen.waits[key] != ""):
			b.turns[node] = time.Time{}
		default:
			b.taken, b.last = b.taken+1, in.now
			if end.Before(b.next) {
				b.next = end
			}
		}
	}
	maps.DeleteFunc(b.turns, func(n hostops.LeasedNode, _ time.Time) bool { return !assigned[n] })
	maps.DeleteFunc(b.blocks, func(n hostops.LeasedNode, _ block) bool { return !assigned[n] })
	maps.DeleteFunc(b.busy, func(n hostops.LeasedNode, _ int) bool { return !assigned[n] })
}

// admit reports whether a node may start now. A frontend never waits.
func (b *boots) admit(n model.NodeWork, now time.Time) bool {
	if b == nil || b.most == 0 {
		return true
	}
	if _, had := b.turns[leasedNode(n)]; had {
		return true
	}
	if b.taken >= b.most && !n.Frontend {
		return false
	}
	b.turns[leasedNode(n)] = now
	b.taken++
	return true
}

// worked notes that a node's disks are in use.
func (b *boots) worked(m hostops.Meter) {
	if !m.Started.IsZero() {
		b.busy[hostops.LeasedNode{Reservation: m.Reservation, Node: m.Node, Generation: m.Generation}] = int(m.Read.Sub(m.Started).Minutes())
	}
}

// message returns the message of a node that boots. It changes each minute while the node's disks work, so
// that a long check of a file system, or a roll's script, does not count as a stall.
func (b *boots) message(n model.NodeWork, waits string) string {
	if b == nil || b.busy[leasedNode(n)] == 0 {
		return waits
	}
	if waits != "" {
		waits += "; "
	}
	if minutes := b.busy[leasedNode(n)]; minutes > 1 {
		return fmt.Sprintf("%sstill making progress after %d minutes", waits, minutes)
	}
	return waits + "still making progress after a minute"
}
