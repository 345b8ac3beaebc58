package fsm

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// reconcileTransfers brings each transfer up to the state. It runs after every command, because almost any
// command may change what a try was begun for.
func (t *tx) reconcileTransfers() {
	if t.count(tabTransfers) == 0 {
		return
	}
	defer func(asks bool) { t.asks = asks }(t.asks) // a switch books, and no limit may refuse the report that brings it
	for _, row := range all(scan[model.Transfer](t.reader, tabTransfers, "id", "")) {
		for x := *row; ; {
			was := x
			goesOn := t.advance(&x)
			if goesOn && x == was {
				break
			}
			if into, ok := first[model.DataVolume](t.reader, tabDataVolumes, "id", key(x.Into)); x.Failed != was.Failed && t.has(failedCopyReports) {
				x.Broke = x.Kind == model.TransferBackup || ok && into.GoneIndex == 0
			}
			if x.Stage != was.Stage {
				x.Index = t.index
			}
			if x.HeldBytes != was.HeldBytes || !goesOn {
				t.unbookAll(x.ID)
			}
			t.touchTransfer(&was)
			if !goesOn {
				t.del(tabTransfers, &was)
				break
			}
			t.put(tabTransfers, new(x))
			t.touchTransfer(&x)
		}
	}
}

// transferDeadlines tells when time alone takes a transfer further. A quiet site has no other command that would.
func (v *View) transferDeadlines(due func(time.Time)) {
	for x := range scan[model.Transfer](v.reader, tabTransfers, "id", "") {
		if x.Stage == model.StageFailed {
			if d, ok := first[model.DataVolume](v.reader, tabDataVolumes, "id", key(x.Into)); !ok || !d.Filling || len(v.DataUsers(*d)) == 0 {
				due(x.Since.Add(model.FailedKept))
			}
		} else if !x.Since.IsZero() && slices.ContainsFunc(v.stepReports(x), func(o *objectRow) bool { return o != nil && o.State == model.ObjFailed }) {
			due(x.Since.Add(model.FailingMax))
		}
	}
}

// advance takes a transfer one step further, if it can. It returns false when the transfer is over.
func (t *tx) advance(x *model.Transfer) bool {
	switch x.Stage {
	case model.StageFailed:
		return t.now.Sub(x.Since) < model.FailedKept || !t.dropBlankCopy(x)
	case model.StageReleasing:
		return t.release(x)
	case model.StageSaving:
		return t.awaitBackup(x)
	}
	now, waits, fails := t.tryFor(x)
	same := now
	same.Index, same.Disks[0].Bytes, same.Disks[1].Bytes = x.Try.Index, x.Try.Disks[0].Bytes, x.Try.Disks[1].Bytes
	switch {
	case fails != "":
		t.failTransfer(x, fails)
	case x.Stage == model.StageWaiting && waits != "":
		x.Waits = clip(waits)
	case x.Stage == model.StageWaiting:
		x.Try, x.Waits, x.Stage = now, "", model.StageMeasuring
		if now.Way == model.WayLoad {
			x.Stage = model.StageCopying
		}
	case waits != "" || same != x.Try:
		x.Stage, x.Since = model.StageReleasing, time.Time{}
	case t.stepDone(x):
		t.nextStage(x)
	}
	return true
}

// stepReports returns what hosts have reported of the stage. A report that is not there yet is nil.
func (r reader) stepReports(x *model.Transfer) (out []*objectRow) {
	add := func(host, kind, id string) {
		o, ok := r.object(host, kind, id)
		if !ok || o.Migration != x.Try.Index {
			o = nil
		}
		out = append(out, o)
	}
	if u := x.Try.User; x.Stage == model.StageFreezing || x.Stage == model.StageCopying && x.Try.Way == model.WayMirror {
		add(u.Host, model.KindMirror, nodeID(u.Reservation, u.Node))
		return out
	}
	for _, d := range x.Try.AllDisks() {
		switch x.Stage {
		case model.StageMeasuring:
			add(x.From, model.KindOutgoing, d.ID)
		case model.StageOpening, model.StageCopying:
			add(x.To, model.KindIncoming, x.CopyID(d))
		case model.StageSaving:
			add(x.To, model.KindBackup, x.Into)
		}
	}
	return out
}

// stepDone reports whether hosts have done the stage. It gives up a transfer at which they fail for too long.
func (t *tx) stepDone(x *model.Transfer) bool {
	done, failure, hopeless := true, "", false
	for _, o := range t.stepReports(x) {
		done = done && o != nil && o.State == model.ObjReady
		if o != nil && o.State == model.ObjFailed {
			failure, hopeless = "host "+t.hostName(o.Host)+": "+o.Message, o.Damaged
		}
	}
	switch {
	case done:
		x.Since = time.Time{}
	case failure == "":
	case hopeless:
		t.failTransfer(x, failure)
	case x.Since.IsZero():
		x.Since = t.now
	case t.now.Sub(x.Since) >= model.FailingMax:
		t.failTransfer(x, failure)
	}
	return done
}

func (t *tx) nextStage(x *model.Transfer) {
	reports := t.stepReports(x)
	switch x.Stage {
	case model.StageMeasuring:
		for i, o := range reports {
			x.Try.Disks[i].Bytes = o.SizeBytes
		}
		x.Stage = cmp.Or(map[string]string{model.WayMirror: model.StageOpening, model.WayFreeze: model.StageFreezing}[x.Try.Way], model.StageCopying)
		if x.Stage == model.StageFreezing {
			x.Freezing = t.now
		}
	case model.StageOpening, model.StageFreezing:
		x.Stage = model.StageCopying
	case model.StageCopying:
		t.arrived(x)
	}
}

// arrived puts a whole copy to use: it switches a move, or marks a new data volume as made.
func (t *tx) arrived(x *model.Transfer) {
	switch x.Kind {
	case model.TransferMove:
		if err := t.switchDisks(x); err != nil {
			t.failTransfer(x, err.Error())
			return
		}
	case model.TransferBackup:
		x.Unfrozen = t.unfrozen(x)
	case model.TransferSnapshot, model.TransferRestore:
		d, _ := get[model.DataVolume](t.reader, tabDataVolumes, key(x.Into))
		if d.Loss != nil {
			t.refillArrived(x, d)
		} else {
			t.filled(d, t.unfrozen(x))
		}
		t.copyMade(x)
	}
	x.Stage, x.Copied = model.StageReleasing, t.now
}

// unfrozen says, as the end of a sentence, why a file system was copied while it was not frozen.
func (t *tx) unfrozen(x *model.Transfer) string {
	u := x.Try.User
	if o, ok := t.object(u.Host, model.KindMirror, nodeID(u.Reservation, u.Node)); ok && o.Message != "" {
		return "; it is as after a power cut: " + o.Message
	}
	// The freeze came after Freezing, and the clone before now. The state knows no closer bounds.
	if x.Try.Way == model.WayFreeze && x.Try.Freeze != "" && t.now.Sub(x.Freezing) >= model.FrozenMax {
		return "; it may be as after a power cut: its file system thaws after " + model.FrozenMax.String() + ", and the copy took longer"
	}
	return ""
}

// unfrozenWarning returns the result of tx.unfrozen without its separator, which is part of the state.
func unfrozenWarning(note string) api.Stored { return api.Stored(strings.TrimPrefix(note, "; ")) }

// holdsNode reports whether a node's host may have something of the transfer in hand.
func holdsNode(x *model.Transfer) bool {
	return x.Try.User.Host != "" && x.Stage != model.StageWaiting && x.Stage != model.StageSaving && x.Stage != model.StageFailed
}

// release waits until the node's host has let go of the try. A hypervisor hangs if it loses either disk before.
func (t *tx) release(x *model.Transfer) bool {
	if u := x.Try.User; u.Host != "" && t.holds(u.Host, model.KindMirror, nodeID(u.Reservation, u.Node), x.Index) && t.stillThere(u) {
		return true
	}
	switch {
	case x.Failed != "":
		x.Stage, x.Try = model.StageFailed, model.Try{}
	case x.Copied.IsZero():
		x.Stage, x.Try = model.StageWaiting, model.Try{}
	case x.Kind == model.TransferBackup:
		x.Stage = model.StageSaving
	default:
		return false
	}
	return true
}

// stillThere reports whether a node is to run where it did, in the same generation.
func (r reader) stillThere(u model.DiskUser) bool {
	res, err := r.reservation(u.Reservation)
	if err != nil || !res.Live() || res.Kept || res.NodesGone {
		return false
	}
	n, ok := nodeNamed(res, u.Node)
	return ok && n.LeftIndex == 0 && n.Host == u.Host && n.Generation == u.Generation
}

// awaitBackup notes a backup in its data volume once the repository has it.
func (t *tx) awaitBackup(x *model.Transfer) bool {
	mayReturn := t.inShutdown() && !t.forgotten(x.To)
	if !t.alive(x.To) && !mayReturn {
		t.failTransfer(x, "host "+t.hostName(x.To)+" is lost")
	}
	if x.Failed != "" || !t.stepDone(x) {
		return true
	}
	if d, ok := get[model.DataVolume](t.reader, tabDataVolumes, key(x.Volume)); ok {
		o := t.stepReports(x)[0]
		d.Saved, d.SavedAs, d.Backups.Missed, d.BackupMissing = x.Copied, clip(o.Digest), "", ""
		t.putData(d)
		t.copyMade(x)
		t.transferEvent(x, event.VolumeBackedUp{Disk: t.transferDisk(x), Backup: d.SavedAs, Added: event.Size(o.SizeBytes), Unfrozen: unfrozenWarning(x.Unfrozen)})
	}
	return false
}

// failTransfer gives a transfer up. The original is as it was.
func (t *tx) failTransfer(x *model.Transfer, why string) {
	if x.Stage == model.StageSaving && t.has(failedBackupFreesNode) {
		x.Try.User = model.DiskUser{} // it has let go of the node, and another transfer may have it
	}
	stepFailed := slices.ContainsFunc(t.stepReports(x), func(o *objectRow) bool { return o != nil && o.State == model.ObjFailed })
	x.Failed, x.Since, x.HeldBytes, x.Stage = clip(why), t.now, 0, model.StageReleasing
	if t.refillFailed(x, stepFailed) {
		return
	}
	if !x.Spare {
		t.transferTrouble(x, event.DiskOperationFailed{Disk: t.transferDisk(x), Operation: event.DiskOperation(x.Purpose()), Cause: api.Stored(x.Failed)})
	}
	t.abandonRestore(x)
	if x.Automatic && x.Kind != model.TransferMove {
		t.missed(x.Volume, x.Kind, why)
	}
}

// dropBlankCopy deletes the data volume that a failed transfer was to fill. It returns false while reservations name it.
func (t *tx) dropBlankCopy(x *model.Transfer) bool {
	d, ok := first[model.DataVolume](t.reader, tabDataVolumes, "id", key(x.Into))
	if ok && d.GoneIndex == 0 && d.Filling {
		if len(t.usersOf(d)) > 0 {
			return false
		}
		t.deleteData(d, model.Deletion{Cause: api.CauseEmpty, Why: "its " + x.Kind + " has failed"})
	}
	return true
}

// transferVolume returns the data volume that a transfer reads or restores. It returns false for the disk of a node.
func (r reader) transferVolume(x *model.Transfer) (*model.DataVolume, bool) {
	return first[model.DataVolume](r, tabDataVolumes, "id", key(cmp.Or(x.Replaces, x.Volume, x.Into)))
}

// transferDisk names the disk that a transfer reads or restores, for an event.
func (r reader) transferDisk(x *model.Transfer) event.Disk {
	if d, isData := r.transferVolume(x); isData {
		return r.eventDisk(d)
	}
	disk := event.Disk{Node: x.Node}
	if res, err := r.reservation(x.Reservation); err == nil {
		disk.Cluster = res.Name
	}
	return disk
}

// transferEvent records an event about the disk that a transfer reads or restores.
func (t *tx) transferEvent(x *model.Transfer, e event.Event) {
	d, isData := t.transferVolume(x)
	of := x.Reservation
	if isData && d.Of == "" {
		t.dataEvent(d, e)
		return
	} else if isData {
		of = d.Of
	}
	if r, err := t.reservation(of); err == nil {
		t.emit(r.ID, x.To, e)
	}
}

// transferTrouble is transferEvent for what owners must hear, also while no cluster has the volume.
func (t *tx) transferTrouble(x *model.Transfer, e event.Event) {
	if d, ok := first[model.DataVolume](t.reader, tabDataVolumes, "id", key(cmp.Or(x.Replaces, x.Volume))); ok && d.Of == "" && t.has(failedCopyReports) {
		t.tellOwners(d, e)
	} else {
		t.transferEvent(x, e)
	}
}
