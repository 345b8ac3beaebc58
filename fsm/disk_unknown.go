package fsm

import (
	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// A host that has missed a recovery may have volumes that the state does not have there. It keeps them, and reports
// them as ObjKept:
//
//	the state has the disk on another host    it replaces a disk that is missing, and goes if it is the older one
//	the state has deleted it                  it goes if its owner has asked for that
//	otherwise                                 data waits for VolumeAdopt or VolumeDiscard, a node's disk for RemovalsAllow

// reconcileKept judges each volume that a host keeps. It runs after every command.
func (t *tx) reconcileKept() {
	if t.infers() {
		t.reconcileCensus()
		return
	}
	for _, o := range all(scan[objectRow](t.reader, tabObjects, "kept", "")) {
		switch d := t.disk(o.ID); {
		case o.Discard != "" || d.ID == "":
		case t.diskEnded(o.ID):
			t.discard(o, api.CauseEnded)
		case d.Location().On(o.Host):
			t.judgeOwn(o)
		default:
			t.judgeRival(o, &d)
		}
		t.passGeneration(o)
	}
	t.releaseContested()
}

// releaseContested lets nodes use the disks whose other store has reported, or is forgotten.
func (t *tx) releaseContested() {
	var left []string
	for _, id := range t.state.Contested {
		store := t.disk(id).Awaits
		if store != "" && !t.counted(store) && !t.forgotten(store) {
			left = append(left, id)
			continue
		}
		t.editDisk(id, func(d *model.Disk) { d.Awaits = "" })
		t.touchUserOf(id)
	}
	t.state.Contested = left
}

// passGeneration gives a data volume a later generation than that of the kept volume which it has become. A store
// serves no earlier one.
func (t *tx) passGeneration(o *objectRow) {
	d := t.disk(o.ID)
	if model.HoldsData(o.ID, o.Label) && d.Location().On(o.Host) && d.Generation < o.Generation {
		t.editDisk(o.ID, func(d *model.Disk) { d.Generation = o.Generation + 1 })
		t.touch(o.Host)
		t.touchUserOf(o.ID)
	}
}

func (t *tx) touchUserOf(disk string) {
	own, _ := get[model.Volume](t.reader, tabVolumes, key(disk))
	data, _ := get[model.DataVolume](t.reader, tabDataVolumes, key(disk))
	t.touchAll(own.Reservation + data.Reservation)
}

// judgeOwn judges a kept volume that the state has on this very host, and that is in no assignment.
func (t *tx) judgeOwn(o *objectRow) {
	v, isData := first[model.DataVolume](t.reader, tabDataVolumes, "id", key(o.ID))
	switch {
	case !isData:
	case v.GoneIndex == 0:
		if whole := o.Label.Name != ""; v.Filling && whole {
			t.filled(*v, "")
			t.touch(o.Host)
		}
	case v.Made && v.GoneCause == api.CauseAsked:
		t.discard(o, v.GoneCause)
	default:
		t.leaveToOperator(o, v)
	}
}

// leaveToOperator makes an unknown volume of one that the state has deleted without knowing all about it.
func (t *tx) leaveToOperator(o *objectRow, v *model.DataVolume) {
	t.forgetData(v)
	t.dataEvent(v, event.VolumeLeftUnknown{Volume: v.Name, Host: t.hostName(o.Host)})
	t.settle(o.Reservation)
}

// judgeRival judges a kept volume that the state has on another host. Only whole disks have a label.
func (t *tx) judgeRival(o *objectRow, d *model.Disk) {
	there, reported := t.diskReport(d)
	missing := reported && there.Missing() || t.locationGone(d.Location())
	served := reported && there.State == model.ObjReady
	whole, older := o.Label != model.DiskLabel{}, o.Label.Moves < d.Moves
	// A store that lives removes an original only after its move. Of a forgotten one nobody knows how far that was.
	mayBeHalf := d.Made && !whole && t.locationGone(d.Location())
	switch {
	case mayBeHalf && t.has(halfCopies):
		if model.HoldsData(o.ID, o.Label) && !o.Disputed {
			t.dispute(o)
		}
	case missing && !older, whole && !d.Made, d.Awaits == o.Host && o.Label.Moves > d.Moves:
		t.foundDisk(o)
	case !served || o.Disputed:
	case older && (whole || !model.HoldsData(o.ID, o.Label)):
		t.discard(o, api.CauseReplaced)
	default:
		t.dispute(o)
	}
}

func objectIfKeptVolume(o *objectRow) string {
	if o.Kind != model.KindVolume || o.State != model.ObjKept {
		return ""
	}
	return key(o.Host, o.ID)
}

// diskEnded reports whether a disk is a node's own, and its cluster ends without keeping it.
func (t *tx) diskEnded(id string) bool {
	own, _ := get[model.Volume](t.reader, tabVolumes, key(id))
	r, err := t.reservation(own.Reservation)
	return err == nil && !r.KeepsDisks()
}

// outdatedBy reports whether a kept volume is what a move of a disk has left behind: the original, or half a copy.
func outdatedBy(o *model.Object, d *model.Disk) bool {
	return o.Label == model.DiskLabel{} || o.Label.Moves < d.Moves
}

// foundDisk makes a kept volume the disk. Its host has the data already, so it is booked there even without room.
func (t *tx) foundDisk(o *objectRow) {
	x := &model.Transfer{Volume: o.ID, To: o.Host}
	v, isData := first[model.DataVolume](t.reader, tabDataVolumes, "id", key(o.ID))
	if own, ok := first[model.Volume](t.reader, tabVolumes, "id", key(o.ID)); ok {
		x = &model.Transfer{Reservation: own.Reservation, Node: own.Node, To: o.Host}
	} else if v.Of != "" {
		x = &model.Transfer{Reservation: v.Of, Node: api.FrontendName, To: o.Host}
	}
	disks, _, n := t.subjectOf(x)
	if len(disks) == 0 || x.Volume == "" && n.LocalDisk || !isData && len(disks) > 1 { // a frontend's disk follows the homes
		return
	}
	t.touchDisk(disks[0].Location())
	t.touch(o.Host)
	for _, d := range disks {
		t.editDisk(d.ID, func(d *model.Disk) {
			d.Locate(model.LocationOn(o.Host))
			if d.ID == o.ID {
				d.Moves = o.Label.Moves
			} else if kept, ok := t.object(o.Host, model.KindVolume, d.ID); ok {
				d.Moves = max(d.Moves, kept.Label.Moves)
			}
		})
	}
	concerned := []string{x.Reservation}
	if r, err := t.reservation(x.Reservation); err == nil {
		r = clone(r)
		n, _ = nodeNamed(r, x.Node)
		n.Sit(model.Seat{Host: n.Host, Storage: o.Host})
		t.rehold(r)
		t.save(r)
	} else {
		concerned = t.foundData(v)
	}
	t.noteShort(o.Host)
	t.transferEvent(x, event.DiskFoundElsewhere{Disk: t.transferDisk(x), Host: t.hostName(o.Host), Expected: t.locationName(disks[0].Location())})
	for _, id := range concerned {
		t.touchAll(id)
		t.settle(id)
	}
}

// foundData books a data volume on its new host, and ends the copies within its old store. It returns its reservations.
func (t *tx) foundData(was *model.DataVolume) []string {
	v, _ := get[model.DataVolume](t.reader, tabDataVolumes, key(was.ID))
	v.From, v.Made = "", !v.Filling
	t.holdData(v)
	t.copied(was)
	for to, ok := t.copyOf(was); ok; to, ok = t.copyOf(was) {
		t.failCopy(*to, "its original has left the host")
	}
	return t.concerned(v.ID)
}

// failCopy gives up a copy within one store. It stays blank while reservations name it, as that of a failed transfer does.
func (t *tx) failCopy(v model.DataVolume, why string) {
	if len(t.usersOf(&v)) == 0 {
		t.deleteData(&v, model.Deletion{Cause: api.CauseEmpty, Why: why})
		return
	}
	store := v.Location().Server()
	x := &model.Transfer{ID: v.ID + "-fill", Kind: model.TransferSnapshot, Project: v.Project, Volume: v.From, Into: v.ID, From: store, To: store, Began: t.now, Index: t.index, Broke: true}
	v.From, v.Filling = "", true
	t.putData(v)
	t.failTransfer(x, why)
	t.put(tabTransfers, x)
	t.settleUsers(v.ID)
}

// dispute leaves a kept volume to an operator, because it may lack writes that the disk has, or has had.
func (t *tx) dispute(o *objectRow) {
	row := *o
	row.Disputed = true
	t.put(tabObjects, &row)
}

// unknown reports whether only an operator can decide about a kept volume.
func (r reader) unknown(o *objectRow) bool {
	d := r.disk(o.ID)
	return o.State == model.ObjKept && o.Discard == "" && model.HoldsData(o.ID, o.Label) && (d.ID == "" || !d.Location().On(o.Host) && (o.Disputed || !outdatedBy(&o.Object, &d)))
}

// UnknownVolumes returns the data volumes and homes that hosts have, and that the state does not have there.
func (v *View) UnknownVolumes() (out []HostObject) {
	for o := range scan[objectRow](v.reader, tabObjects, "kept", "") {
		if v.unknown(o) {
			out = append(out, HostObject{o.Host, o.Object})
		}
	}
	return out
}

// discards names the kept volumes that this host may remove.
func (w *work) discards() {
	w.a.Discards = w.st.Era > 0
	for o := range scan[objectRow](w.reader, tabObjects, "kept", key(w.self)) {
		if o.Discard != "" {
			w.a.Discard = append(w.a.Discard, o.ID)
		}
	}
}

// counted reports whether a host has reported to the restored state.
func (t *tx) counted(host string) bool { return t.reportedSince(host, t.state.Founded) }

func (r reader) reportedSince(host string, index uint64) bool {
	rep, ok := first[reportRow](r, tabReports, "id", key(host))
	return ok && rep.Applied >= index
}
