package model

import "vcn/api"

// OpKind is a way in which a node is stopped, moved or renewed. docs/design/state.md draws them.
type OpKind int

// The kinds. Of those that overlap on a node, the first one is its operation.
const (
	OpLeave     OpKind = iota // a worker leaves its cluster, by a change or at the end of an extra worker
	OpHandover                // the frontend packs the state of its services, and gets a new disk
	OpReinstall               // a worker gets a new disk, because its owner asks
	OpRollout                 // a worker gets a new disk, because it is outdated
	OpJoin                    // a new worker boots for the first time
	OpNewDisk                 // a node boots from a new disk: after the three renewals above, or the loss of its disk
	OpMigrate                 // a node leaves a drained host by live migration
	OpEvict                   // a node leaves a drained host by a restart
	OpFailover                // a node's host is lost
	OpStop                    // its owner has stopped it
	OpRetryBoot               // its boot has stalled
	OpRestart                 // it restarts, or its owner starts it
	OpNone
)

var opNames = [...]string{"leave", "handover", "reinstall", "rollout", "join", "new disk", "migrate", "evict", "failover", "stop", "retry boot", "restart", "none"}

func (k OpKind) String() string { return opNames[k] }

// OpStage says how far an operation is.
type OpStage string

// The stages. An operation that is queued or resuming holds up no other one.
const (
	AtQueued   OpStage = "queued"   // its turn has not come
	AtDraining OpStage = "draining" // the frontend has yet to say that the node is idle
	AtStopping OpStage = "stopping"
	AtOff      OpStage = "off"
	AtRemoving OpStage = "removing" // the hosts delete the node and its disk
	AtCopying  OpStage = "copying"  // the new host fetches the memory
	AtResuming OpStage = "resuming" // the node goes on at the new host
	AtLost     OpStage = "lost"     // the leader has yet to find another host
	AtBooting  OpStage = "booting"
)

// Operation is derived from the stored fields of a node.
type Operation struct {
	Kind  OpKind
	Stage OpStage
}

// Operation returns the node's present operation. Its kind is OpNone if the node is at rest.
func (n *Node) Operation() Operation {
	for k := range OpNone {
		if s := n.Stage(k); s != "" {
			return Operation{k, s}
		}
	}
	return Operation{Kind: OpNone}
}

// Stage returns how far the node is with an operation, or "" if it has none of that kind.
func (n *Node) Stage(k OpKind) OpStage {
	renewal := OpReinstall
	if n.Role == api.RoleFrontend {
		renewal = OpHandover
	}
	switch p := &n.Power; {
	case k == OpLeave && n.Leaving && n.LeftIndex != 0:
		return AtRemoving
	case k == OpLeave && n.Leaving, k == renewal && n.Renewal != nil && !n.ForRollout(), k == OpRollout && n.ForRollout(),
		k == OpEvict && n.Evict && n.Destination() == "", k == OpStop && p.Off && !n.offForOperation():
		return n.shutdownStage()
	case k == renewal && n.Queued != nil:
		return AtQueued
	case k == OpMigrate && n.Destination() != "":
		return AtCopying
	case k == OpMigrate && n.Migration != nil:
		return AtResuming
	case k == OpFailover && n.State == NodeLost:
		return AtLost
	case k == OpRestart && !p.Off && p.Index != 0:
		return AtStopping
	case k == OpJoin && n.Joining, k == OpNewDisk && n.Renewed, k == OpRetryBoot && n.Stalls > 0, k == OpRestart && !p.BackBy.IsZero():
		return AtBooting
	}
	return ""
}

func (n *Node) shutdownStage() OpStage {
	switch {
	case !n.Power.Off:
		return AtDraining
	case n.State != NodeStopped:
		return AtStopping
	}
	return AtOff
}

// offForOperation reports whether vcn has powered the node off for an operation that still goes on.
func (n *Node) offForOperation() bool {
	cause := n.Power.OffCause()
	return cause == OffDrained && (n.Leaving || n.Renewal != nil) || cause == OffEvicted && n.Evict
}

// Rule says what becomes of a new operation beside a present one.
type Rule byte

// The rules.
const (
	Refused  Rule = 'R'
	Waits    Rule = 'W' // the new one goes on when the present one is over
	Replaces Rule = 'X' // the present one is given up
	Overlaps Rule = '+' // both go on
	Never    Rule = '.' // the node's role or state keeps them apart
)

// rules has a row for each new operation, and a column for each present one. Old logs replay by this table, so a
// cell that gains or loses R or W needs a new format of the log.
var rules = [OpNone]string{
	//            lea han rei rol joi new mig evi fai sto ret res
	OpLeave:     "+   .   X   X   +   X   X   X   +   +   +   +",
	OpHandover:  ".   +   .   .   .   +   R   R   .   .   .   .",
	OpReinstall: "R   .   +   X   R   R   R   R   +   X   +   +",
	OpRollout:   "W   .   W   +   W   X   W   W   W   W   +   +",
	OpJoin:      ".   .   .   .   .   .   .   .   .   .   .   .",
	OpNewDisk:   "R   .   X   X   +   +   X   X   X   +   +   +",
	OpMigrate:   "R   R   R   R   W   R   +   +   W   R   +   +",
	OpEvict:     "R   R   R   R   W   R   +   +   W   R   +   +",
	OpFailover:  "R   +   +   +   +   +   X   X   +   +   +   +",
	OpStop:      "+   X   +   X   R   R   X   +   +   +   +   X",
	OpRetryBoot: "R   .   R   R   +   +   R   R   .   .   +   +",
	OpRestart:   "R   R   +   +   +   +   X   +   +   X   +   +",
}

// RuleFor returns the rule for a new operation beside a present one.
func RuleFor(next, present OpKind) Rule { return Rule(rules[next][4*present]) }

// RefusedBy returns the operation of the node that refuses a new one, or OpNone.
func (n *Node) RefusedBy(next OpKind) OpKind { return n.firstWith(next, Refused) }

// Admits reports whether no operation of the node refuses a new one, or lets it wait.
func (n *Node) Admits(next OpKind) bool {
	return n.RefusedBy(next) == OpNone && n.firstWith(next, Waits) == OpNone
}

func (n *Node) firstWith(next OpKind, rule Rule) OpKind {
	for k := range OpNone {
		if RuleFor(next, k) != rule {
			continue
		}
		if s := n.Stage(k); s != "" && s != AtQueued && s != AtResuming {
			return k
		}
	}
	return OpNone
}
