package agent

import (
	"cmp"
	"fmt"
	"time"

	"vcn/fsm/model"
	"vcn/hostops"
)

// unblockedAfter is how long a node must run after an I/O error to be well again. Each try to resume lets it run until
// the same request has failed again.
const unblockedAfter = 10 * time.Second

const runsBetweenTries = "; it runs whenever its host tries again, and programs that need no disk go on then"

// block is the last I/O error of a node.
type block struct {
	disk, why string
	started   time.Time // of the node's process
	ends      time.Time // zero while the node is paused
}

// blockOf notes the state of a node's machine, and returns its I/O error for as long as that counts.
func (b *boots) blockOf(n model.NodeWork, d hostops.Domain, now time.Time) (block, bool) {
	if b == nil {
		return block{}, false
	}
	last, had := b.blocks[leasedNode(n)]
	switch {
	case d.Blocked && d.Generation == n.Generation:
		last = block{disk: last.disk, why: d.Detail + runsBetweenTries, started: d.Started}
		if len(d.FailedDisks) > 0 {
			last.disk = cmp.Or(d.FailedDisks[0], n.Volume)
		}
	case !had || !up(d) || !d.Started.Equal(last.started) || !last.ends.IsZero() && !last.ends.After(now):
		delete(b.blocks, leasedNode(n))
		return block{}, false
	case d.State == hostops.DomainPaused:
		last.ends = time.Time{}
	case last.ends.IsZero():
		last.ends = now.Add(unblockedAfter)
	}
	b.blocks[leasedNode(n)] = last
	return last, true
}

// diffBlocked corrects the action of a node that waits for a store, which the hypervisor may call running.
func diffBlocked(in diffInput, n model.NodeWork, act action) action {
	key := nodeKey(n.Reservation, n.Node)
	d, m := in.seen.domains[key], in.seen.mirrors[key]
	b, blocked := in.boots.blockOf(n, d, in.now)
	if m != nil && !m.Ending.IsZero() {
		b, blocked = block{why: fmt.Sprintf(
			"its writes wait for a store that was lost during a copy of its disk. The disk itself is whole. Run \"vcnctl node restart %s %s --now\", or its host does so at %s",
			in.assign.Clusters[n.Reservation].Name, n.Node, m.Ending.Add(mirrorStuckMax).UTC().Format("15:04 MST"))}, true
	}
	if state := act.object.State; !blocked || n.Migration != nil || state != model.ObjReady && state != model.ObjBooting && state != model.ObjPaused {
		return act
	}
	if d.State == hostops.DomainRunning { // another step would reset the pause between the tries to resume
		act = action{key: act.key, due: b.ends}
	}
	in.uses[leasedNode(n)] = use{last: in.now} // it is not idle
	act.object = nodeObject(n.Reservation, n.Node, n.Generation, model.ObjPaused, b.why)
	act.object.Blocked, act.object.BlockedBy = true, b.disk
	return act
}
