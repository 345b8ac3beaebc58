package model

import (
	"time"

	"vcn/api"
)

// This file alone assigns the fields of a node's life; a test in test/structure checks that. A transition changes the
// row and nothing else. Its caller has asked Admits or RefusedBy, and tells hosts and people.

// SetState records the state that the node has from now on.
func (n *Node) SetState(state, message string, since time.Time) {
	n.State, n.Message, n.Since = state, message, since
}

// Fence gives the node a generation after its own and after another one. Its disk is served to no earlier one.
func (n *Node) Fence(beyond uint64) { n.Generation = max(n.Generation, beyond) + 1 }

// FenceForRemoval fences a node whose disk is served to nobody from now on.
func (n *Node) FenceForRemoval() {
	n.Fence(0)
	n.Fenced = true
}

// Recover has the node boot again after a restore or after lost writes, with a generation beyond another one. Its
// memory is discarded, and so is what it has packed for a new disk.
func (n *Node) Recover(beyond, index uint64) {
	n.Fence(beyond)
	n.Migration = nil
	n.TakeNextSize()
	n.PackAgain(index)
}

// PackAgain starts a frontend again that was shut down for a new disk, so that it packs its state once more.
func (n *Node) PackAgain(index uint64) {
	if n.Role == api.RoleFrontend && n.Renewal != nil && n.Power.OffCause() == OffDrained {
		n.Restart("started again: it packs the state of its services once more", index)
		n.DrainFrom(index)
	}
}

// Command takes over a power command of people. It returns false if nothing changes.
func (n *Node) Command(action string, cut bool, text string, index uint64, now time.Time) bool {
	switch p := &n.Power; {
	case action == api.PowerStop && p.Off && (p.Cut || !cut), action == api.PowerStart && !p.Off:
		return false
	case action == api.PowerStop:
		p.Off, p.Cut, p.BackBy = true, cut, time.Time{}
	case action == api.PowerStart: // a node on its way off gets there first
		p.Off, p.Restarts = false, p.Restarts+1
	default:
		if n.State == NodeReady {
			p.BackBy = now.Add(RestartMax)
		}
		p.Off, p.Cut, p.Restarts = false, cut, p.Restarts+1
	}
	if !n.Power.Off {
		n.TakeNextSize()
	}
	n.Power.Last, n.Power.Index, n.Owed = text, index, time.Time{}
	return true
}

// YieldShutdown comes before an owner's stop. That stop then replaces a shutdown by vcn, and outlasts its operation.
func (n *Node) YieldShutdown() { n.Power.Off = n.Power.OffCause() == OffByOwner }

// ShutDown powers the node off for its operation.
func (n *Node) ShutDown(cause OffCause, index uint64) {
	n.Power = Power{Off: true, Restarts: n.Power.Restarts, Last: storedOffCauses[cause], Index: index}
}

// Restart has the node started again without a command of people.
func (n *Node) Restart(text string, index uint64) {
	n.Power = Power{Restarts: n.Power.Restarts + 1, Last: text, Index: index}
	n.TakeNextSize()
}

// PlanSize sets the size for the node's next start. With zero, or with its own size, it keeps that.
func (n *Node) PlanSize(next GuestSize) {
	if n.NextSize = next; next.Guest() == n.Guest() {
		n.NextSize = GuestSize{}
	}
}

// TakeNextSize is for a node that is off, or whose guest is to start anew. The node books as much as before.
func (n *Node) TakeNextSize() {
	if n.AwaitsResize() {
		n.FormerSize = n.FormerSize.covering(n.Size())
		n.setSize(n.NextSize)
		n.NextSize, n.Resizes = GuestSize{}, n.Resizes+1
	}
}

// ForgetFormerSize lets the node book less, because its old guest is off or on another host.
func (n *Node) ForgetFormerSize() { n.FormerSize = GuestSize{} }

// PowerSeen records that the node's host has seen the last power command.
func (n *Node) PowerSeen() { n.Power.Index = 0 }

// EndRestart lets the node count as missing again if it is not ready.
func (n *Node) EndRestart() { n.Power.BackBy = time.Time{} }

// SetJoining begins or ends the first boot of a worker in a cluster that runs.
func (n *Node) SetJoining(joins bool) { n.Joining = joins }

// SetStalls records how often the node's boot has stood still.
func (n *Node) SetStalls(count int) { n.Stalls = count }

// DrainFrom lets the frontend's word on the node's jobs count from an index on. With 0 nobody asks it.
func (n *Node) DrainFrom(index uint64) { n.LeaveIndex = index }

// SetDeadline says when a draining node stops although jobs run on it, and whether that time is over.
func (n *Node) SetDeadline(at time.Time, due bool) { n.LeaveBy, n.LeaveDue = at, due }

func (n *Node) endDrain() { n.LeaveBy, n.LeaveDue, n.LeaveIndex = time.Time{}, false, 0 }

// BeginLeave has a worker drained, so that it leaves. That replaces a renewal and an eviction.
func (n *Node) BeginLeave(index uint64) {
	if !n.Leaving {
		n.LeaveIndex = index
	}
	n.Leaving, n.Renewal, n.Renewed, n.Evict, n.Queued = true, nil, false, false, nil
}

// CancelLeave lets a node stay. An eviction goes on, and asks the frontend anew.
func (n *Node) CancelLeave(index uint64) {
	n.DiscardsDisk = n.DiscardsDisk && !n.Leaving
	n.Leaving = false
	if n.endDrain(); n.Evict {
		n.LeaveIndex = index
	}
}

// Remove takes a leaving worker, and later its disk, out of the assignments from an index on.
func (n *Node) Remove(index uint64) { n.LeftIndex = index }

// QueueRenewal lets the node wait for its turn to get a new disk, unless it is drained for one already.
func (n *Node) QueueRenewal(q Queued) {
	if n.Unrenewed = ""; n.Renewal == nil {
		n.Queued = &q
	}
}

// BeginRenewal has the node drained for a new disk. A disk without an id is for a rollout, and gives way to any other.
func (n *Node) BeginRenewal(disk *Volume, index uint64) {
	if n.Queued = nil; n.Renewal == nil {
		n.LeaveIndex = index
	}
	if n.Renewal == nil || n.ForRollout() {
		n.Renewal = disk
	}
}

// SetDiscardsDisk records whether the owner consents to losing the node's files with its present renewal or leave.
func (n *Node) SetDiscardsDisk(consents bool) { n.DiscardsDisk = consents }

// FailHandover lets the frontend keep its disk.
func (n *Node) FailHandover(why string) {
	n.Queued, n.Renewal, n.LeaveIndex, n.Unrenewed = nil, nil, 0, why
	n.DiscardsDisk = false
}

// CancelMoves ends the node's way to a new disk or another host, at any stage.
func (n *Node) CancelMoves() {
	if n.Renews() {
		n.endDrain()
	}
	n.Evict, n.Cold, n.Queued, n.Unrenewed, n.Renewal, n.Renewed = false, false, nil, "", nil, false
	n.DiscardsDisk = n.DiscardsDisk && n.Leaving
}

// TakeDisk gives the node a new disk under a new generation. With start it forgets its power commands, and so runs.
func (n *Node) TakeDisk(volume string, start bool) {
	n.CancelMoves()
	n.Fence(0)
	n.TakeNextSize()
	if n.Volume, n.Renewed, n.Full = volume, true, ""; start {
		n.Power = Power{}
	}
}

// Succeed records that the frontend's new disk follows a handover.
func (n *Node) Succeed(now time.Time) { n.Successor, n.Power.BackBy = true, now.Add(RestartMax) }

// EndNewDisk lets nobody wait for the node's boot from its new disk any more.
func (n *Node) EndNewDisk() { n.Renewed = false }

// ShutDownForReboot is ShutDown for an evicted node that may as well start again on its own host.
func (n *Node) ShutDownForReboot(index uint64) {
	n.ShutDown(OffEvicted, index)
	n.Power.Last = storedForReboot
}

// BeginEviction marks a node that is to leave its host.
func (n *Node) BeginEviction(index uint64) { n.Evict, n.LeaveIndex = true, index }

// BeginColdEviction marks a node that is to shut down, although it may find no other host.
func (n *Node) BeginColdEviction(index uint64) {
	n.BeginEviction(index)
	n.Cold = true
}

// CancelEviction lets the node stay on its host. It starts again, with that text, if it was off for the move.
func (n *Node) CancelEviction(text string, index uint64) {
	if n.endEviction() {
		n.Restart(text, index)
	}
}

// endEviction reports whether the node was off for its eviction.
func (n *Node) endEviction() bool {
	if !n.Evict {
		return false
	}
	n.Evict, n.Cold, n.LeaveIndex = false, false, 0
	return n.Power.OffCause() == OffEvicted
}

// MoveTo lets the node start on another host, under a new generation.
func (n *Node) MoveTo(host string, now time.Time) {
	if migrates := n.Destination() == host; !migrates {
		n.TakeNextSize()
		n.ForgetFormerSize()
	}
	if n.Host, n.Stays = host, ""; n.endEviction() {
		n.Power = Power{Restarts: n.Power.Restarts, BackBy: n.Power.BackBy}
	}
	n.Fence(0)
	n.SetState(NodeVolume, "", now)
}

// ForgetMove clears what is left of a move that a leave or a park has cut short.
func (n *Node) ForgetMove() { n.Cold, n.Stays, n.LeaveIndex = false, "", 0 }

// SetStays says why the node does not leave its lost host.
func (n *Node) SetStays(why string) { n.Stays = why }

// NoteFailover records that the node has to leave a lost host.
func (n *Node) NoteFailover(now time.Time) {
	copy(n.Rehosted[1:], n.Rehosted[:])
	n.Rehosted[0] = now
}

// SetLoan records how far the worker has given its room to its frontend.
func (n *Node) SetLoan(stage Loan) { n.Loan = stage }

// StayOffForLoan powers a lender off. Nobody waits for its boot then.
func (n *Node) StayOffForLoan(index uint64) {
	n.ShutDown(OffLent, index)
	n.Renewed = false
}

// EndLoan gives a worker its room back. It starts again, with that text, if it was off for the loan.
func (n *Node) EndLoan(text string, index uint64) {
	if n.Loan = ""; n.Power.OffCause() == OffLent {
		n.Restart(text, index)
	}
}

// ForgetFailedReturn lets a frontend migrate again that has failed to leave the room of its workers that way.
func (n *Node) ForgetFailedReturn() { n.Cold = n.Cold && n.Evict }

// BeginMigration has another host fetch the node's memory.
func (n *Node) BeginMigration(to, user, secret string, index uint64) {
	n.Migration = &Migration{From: n.Host, To: to, Index: index, Generation: n.Generation + 1, User: user, Secret: secret}
}

// CedeHost has a node that migrates give up its room on its old host from a time on.
func (n *Node) CedeHost(from time.Time) {
	m := *n.Migration
	m.Ceded = from
	n.Migration = &m
}

// SwitchMigration records that the node belongs to its new host.
func (n *Node) SwitchMigration(now time.Time) {
	m := *n.Migration
	m.Switched = true
	n.Migration, n.Power.BackBy = &m, now.Add(RestartMax)
}

// EndMigration ends a migration. After one that has failed, the node moves by a restart.
func (n *Node) EndMigration(failed bool) { n.Migration, n.Cold = nil, n.Cold || failed }

// EndOperations is for a node whose cluster runs no more. It keeps whether the node was leaving or joining.
func (n *Node) EndOperations() {
	n.Power, n.Renewal, n.Renewed, n.Queued, n.Loan = Power{}, nil, false, nil, ""
	n.Evict, n.Migration, n.Cold, n.Fenced = false, nil, false, false
	n.DiscardsDisk = false
}

// Park leaves the node nothing but its disk.
func (n *Node) Park(now time.Time) {
	n.CancelMoves()
	n.EndOperations()
	n.TakeNextSize()
	n.ForgetFormerSize()
	n.SetState(NodeGone, "", now)
	n.Host, n.PrivateMAC, n.PrivateIP, n.PublicMAC, n.PublicIP, n.Joining = "", "", "", "", "", false
}

// Reprovision takes the node's disk, because its whole cluster is installed anew.
func (n *Node) Reprovision(now time.Time) {
	n.TakeDisk("", true)
	n.SetState(NodeWaiting, "", now)
	n.Renewed, n.Successor, n.Lag, n.Owed, n.Stalls = false, false, Lag{}, time.Time{}, 0
}

// forgetLife clears all that a node gathers while it runs.
func (n *Node) forgetLife() {
	n.EndOperations()
	n.endDrain()
	n.Leaving, n.LeftIndex, n.Joining, n.Unrenewed, n.Stalls = false, 0, false, "", 0
	n.Lag, n.Full, n.ToEnd, n.Quiet = Lag{}, "", false, false
	n.NextSize, n.FormerSize, n.Resizes = GuestSize{}, GuestSize{}, 0
}

// Reset makes it a node of which nothing exists yet.
func (n *Node) Reset(now time.Time) {
	n.forgetLife()
	n.SetState(NodeWaiting, "", now)
	n.Volume, n.PrivateMAC, n.PrivateIP, n.PublicMAC, n.PublicIP = "", "", "", "", ""
	n.Successor, n.Until = false, time.Time{}
}

// StripForSeed clears the fields that change while a cluster lives, and that no seed is made of.
func (n *Node) StripForSeed() {
	n.forgetLife()
	n.SetState("", "", time.Time{})
	n.Rehosted, n.Stays, n.Owed = [RehostedMax]time.Time{}, "", time.Time{}
}

// StripPlacement clears where the node and its disk are. No seed says that, and the ids are a third of a node's bytes.
func (n *Node) StripPlacement() {
	n.Sit(Seat{})
	n.Volume, n.Generation, n.OverheadBytes = "", 0, 0
}
