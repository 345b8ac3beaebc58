package fsm

import (
	"vcn/api"
	"vcn/fsm/model"
)

// A state that was restored from a copy knows nothing of the time since. So hosts keep each volume that they had then,
// and report those that are not in their assignments as ObjKept. The state compares these with its disks:
//
//	the state has the disk on another host    the newer of the two is the disk; the older goes after RemovalsAllow
//	the state has deleted it                  it goes, unless the restored calendar alone has caused that
//	the state does not know it                a node's disk goes after RemovalsAllow; other data waits for an operator

func objectIfKeptVolume(o *objectRow) string {
	if o.Kind != model.KindVolume || o.State != model.ObjKept {
		return ""
	}
	return key(o.Host, o.ID)
}

// keepsBack is View.KeepsBack for the rules that look for disks on other hosts.
func (t *tx) keepsBack() bool {
	return t.has(restoreCensus) && t.state.Era > 0 && t.state.Allowed == 0
}

// distrustData forgets what a restored state says of work under way. Hosts may have finished it long ago, and a new
// try would overwrite the result.
func (t *tx) distrustData() {
	for _, x := range all(scan[model.Transfer](t.reader, tabTransfers, "id", "")) {
		t.cancelTransfer(*x, "the control state was restored")
	}
	for _, o := range all(scan[objectRow](t.reader, tabObjects, "kept", "")) {
		t.del(tabObjects, o)
	}
	for _, v := range list(scan[model.DataVolume](t.reader, tabDataVolumes, "id", "")) {
		if v.Unused {
			v.Unused = false
			t.putData(v)
		}
	}
}

// reconcileKept judges each volume that a host keeps. It runs after every command.
func (t *tx) reconcileKept() {
	if t.state.Era == 0 || !t.has(restoreCensus) {
		return
	}
	t.judgeKept()
	if t.endCensus() {
		t.judgeKept()
	}
}

func (t *tx) judgeKept() {
	for _, o := range all(scan[objectRow](t.reader, tabObjects, "kept", "")) {
		switch d := t.disk(o.ID); {
		case o.Discard != "":
		case d.ID == "":
			if !model.IsDataID(o.ID) && !t.keepsBack() {
				t.discard(o, api.CauseEnded)
			}
		case !t.keepsBack() && t.diskEnded(o.ID):
			t.discard(o, api.CauseEnded)
		case d.Location().On(o.Host):
			t.judgeOwn(o)
		default:
			t.judgeRival(o, &d)
		}
	}
}

// diskEnded reports whether a disk is a node's own, and its cluster ends without keeping it.
func (t *tx) diskEnded(id string) bool {
	own, _ := get[model.Volume](t.reader, tabVolumes, key(id))
	r, err := t.reservation(own.Reservation)
	return err == nil && !r.KeepsDisks()
}

// judgeOwn judges a kept volume that the state has on this very host.
func (t *tx) judgeOwn(o *objectRow) {
	v, isData := first[model.DataVolume](t.reader, tabDataVolumes, "id", key(o.ID))
	whole := o.Label != model.DiskLabel{}
	switch {
	case !isData:
	case v.GoneIndex == 0:
		if v.Filling && whole {
			t.filled(*v, "")
			t.touch(o.Host)
		}
	case t.deletionHolds(v, o.Label):
		t.discard(o, v.GoneCause)
	default:
		t.forgetData(v)
		t.dataEvent(v, "kept", "host %s keeps it as an unknown volume, because the control state was restored; an operator can adopt it", t.hostName(o.Host))
		t.settle(o.Reservation)
	}
}

// deletionHolds reports whether a store may remove a volume that a restored state has deleted.
func (t *tx) deletionHolds(v *model.DataVolume, label model.DiskLabel) bool {
	switch {
	case !v.Made: // it took the volume for empty, and left no time to take it back
		return false
	case v.GoneCause == api.CauseAsked:
		return true
	case v.GoneCause == "", v.GoneCause == api.CauseEmpty, label.LeftSchedule(v.Origin != ""): // a whole copy may lack its label
		return false
	}
	return !t.keepsBack() && v.GoneIndex > t.state.Allowed
}

// judgeRival judges a kept volume that the state has on another host.
func (t *tx) judgeRival(o *objectRow, d *model.Disk) {
	home := d.Location().Server()
	heard := t.counted(home)
	if !heard && t.alive(home) && t.state.Census {
		return
	}
	there, reported := t.diskReport(d)
	has := heard && reported && there.State == model.ObjReady && d.Made
	misses := heard && reported && there.Missing() || t.forgotten(home)
	switch whole, newer := o.Label != (model.DiskLabel{}), o.Label.Moves > d.Moves; {
	case newer && t.untouched(d), misses && o.Label.Moves >= d.Moves, whole && !d.Made:
		t.foundDisk(o)
	case !has || t.state.Census || o.Disputed:
	case newer && model.IsDataID(o.ID):
		t.dispute(o)
	case !t.keepsBack() && (!model.IsDataID(o.ID) || outdatedBy(&o.Object, d) && (whole || t.allCounted())):
		t.discard(o, api.CauseReplaced)
	}
}

// untouched reports whether no node can have written to a disk under the restored state.
func (t *tx) untouched(d *model.Disk) bool {
	there, reported := t.diskReport(d)
	v, isData := first[model.DataVolume](t.reader, tabDataVolumes, "id", key(d.ID))
	return t.state.Census || !t.counted(d.Location().Server()) || reported && there.Missing() || isData && v.Reservation == "" && v.Modified <= t.state.Founded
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
	t.transferEvent(x, "found", "it is on host %s; the restored state had it on %s", t.hostName(o.Host), t.locationName(disks[0].Location()))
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

// copiedInGap reports whether a store has a copy that a restored state still waits for. Only whole volumes have a label.
func (t *tx) copiedInGap(o *objectRow) bool {
	if o.Label.Name == "" {
		return false
	}
	v, _ := get[model.DataVolume](t.reader, tabDataVolumes, key(o.ID))
	return v.From != "" && v.GoneIndex == 0
}

// grewInGap gives a data volume the size that it got in the time that the state has missed, even without room. A later
// volume is larger only because its store rounds sizes up.
func (t *tx) grewInGap(v *model.DataVolume, size int64) *model.DataVolume {
	if !v.Named() || v.Created.After(t.state.Gap.From) || size > model.BytesMax {
		return v
	}
	row := *v
	row.SizeBytes = size
	grown := t.holdData(row)
	t.noteShort(v.Location().Server())
	t.touchDisk(v.Location())
	t.dataEvent(grown, "resized", "it has %s; the restored state knew of %s", api.Quantity(size).Short(), api.Quantity(v.SizeBytes).Short())
	return grown
}

// moved follows the moves of a disk in the time that the state has missed. It may have come back to its host.
func (s *survey) moved(o *objectRow) {
	if o.Label.Moves == 0 {
		return
	}
	t, seen := s.t, *o
	if o.Kind == model.KindPlace {
		seen.Host = o.Digest
	}
	_, err := t.member(seen.Host)
	switch d := t.disk(o.ID); {
	case d.ID == "" || o.Label.Moves <= d.Moves || err != nil:
	case d.Location().On(seen.Host):
		t.editDisk(d.ID, func(d *model.Disk) { d.Moves = o.Label.Moves })
		t.touch(seen.Host)
		t.touchUserOf(d.ID)
	case o.Kind != model.KindPlace:
	case t.untouched(&d):
		t.foundDisk(&seen)
	default:
		if rival, ok := t.object(seen.Host, model.KindVolume, o.ID); ok && rival.State == model.ObjKept && model.IsDataID(o.ID) {
			t.dispute(rival)
		}
	}
}

// unscheduled takes a snapshot from its schedule, if it has left that in the time that the state has missed. A cluster
// may have written to it since.
func (s *survey) unscheduled(o *objectRow) {
	if o.Label.Name == "" {
		return
	}
	v, _ := get[model.DataVolume](s.t.reader, tabDataVolumes, key(o.ID))
	if v.Named() && o.Label.LeftSchedule(v.Origin != "") {
		v.Original, v.Origin = api.Original{}, ""
		s.t.touchDisk(v.Location())
		s.t.dataEvent(s.t.putData(v), "kept", "no schedule deletes it: it was changed or mounted for writing in the time that the restored state has missed")
	}
}

func (t *tx) touchUserOf(disk string) {
	own, _ := get[model.Volume](t.reader, tabVolumes, key(disk))
	data, _ := get[model.DataVolume](t.reader, tabDataVolumes, key(disk))
	t.touchAll(own.Reservation + data.Reservation)
}

// dispute leaves a kept volume to an operator, because both it and the disk may have writes that the other lacks.
func (t *tx) dispute(o *objectRow) {
	row := *o
	row.Disputed = true
	t.put(tabObjects, &row)
}

// unknown reports whether only an operator can decide about a kept volume.
func (r reader) unknown(o *objectRow) bool {
	d := r.disk(o.ID)
	return o.State == model.ObjKept && o.Discard == "" && model.IsDataID(o.ID) && (d.ID == "" || !d.Location().On(o.Host) && (o.Disputed || !outdatedBy(&o.Object, &d)))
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
	w.a.Discards = w.st.Era > 0 && w.KeepsDeleted()
	for o := range scan[objectRow](w.reader, tabObjects, "kept", key(w.self)) {
		if o.Discard != "" {
			w.a.Discard = append(w.a.Discard, o.ID)
		}
	}
}
