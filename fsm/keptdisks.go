package fsm

import "vcn/api"

// A state that was restored from a copy knows nothing of the time since. So hosts keep each volume that they had then,
// and report those that are not in their assignments as ObjKept. The state compares these with its disks:
//
//	the state has the disk on another host    the newer of the two is the disk; the older goes after RemovalsAllow
//	the state has deleted it                  it goes, unless the restored calendar alone has caused that
//	the state does not know it                a node's disk goes after RemovalsAllow; other data waits for an operator

func objectIfKeptVolume(o *objectRow) string {
	if o.Kind != KindVolume || o.State != ObjKept {
		return ""
	}
	return key(o.Host, o.ID)
}

// keepsBack is View.KeepsBack for the rules that look for disks on other hosts.
func (t *tx) keepsBack() bool {
	return t.rules >= formatFourthRelease && t.state.Era > 0 && t.state.Allowed == 0
}

// distrustData forgets what a restored state says of work under way. Hosts may have finished it long ago, and a new
// try would overwrite the result.
func (t *tx) distrustData() {
	for _, x := range all(scan[Transfer](t.reader, tabTransfers, "id", "")) {
		t.cancelTransfer(*x, "the control state was restored")
	}
	for _, o := range all(scan[objectRow](t.reader, tabObjects, "kept", "")) {
		t.del(tabObjects, o)
	}
	for _, v := range list(scan[DataVolume](t.reader, tabDataVolumes, "id", "")) {
		if v.Unused {
			v.Unused = false
			t.putData(v)
		}
	}
}

// followKept judges each volume that a host keeps. It runs after every command.
func (t *tx) followKept() {
	if t.state.Era == 0 || t.rules < formatFourthRelease {
		return
	}
	for _, o := range all(scan[objectRow](t.reader, tabObjects, "kept", "")) {
		switch d := t.disk(o.ID); {
		case o.Discard != "":
		case d.ID == "":
			if !IsDataID(o.ID) && !t.keepsBack() {
				t.discard(o, api.CauseEnded)
			}
		case d.Location().On(o.Host):
			t.judgeOwn(o)
		default:
			t.judgeRival(o, &d)
		}
	}
}

// judgeOwn judges a kept volume that the state has on this very host.
func (t *tx) judgeOwn(o *objectRow) {
	v, isData := first[DataVolume](t.reader, tabDataVolumes, "id", key(o.ID))
	whole := o.Label != DiskLabel{}
	switch {
	case !isData:
		own, _ := first[Volume](t.reader, tabVolumes, "id", key(o.ID))
		if r, err := t.reservation(own.Reservation); err == nil && !r.keepsDisks() && !t.keepsBack() {
			t.discard(o, api.CauseEnded)
		}
	case v.GoneIndex == 0:
		if v.Filling && whole {
			t.filled(*v, "")
			t.touch(o.Host)
		}
	case v.GoneCause == api.CauseAsked, !t.keepsBack() && v.GoneIndex > t.state.Allowed && v.GoneCause != "" && (v.GoneCause != api.CauseEmpty || !whole):
		t.discard(o, v.GoneCause)
	default:
		t.forgetData(v)
		t.dataEvent(v, "kept", "host %s keeps it as an unknown volume, because the control state was restored; an operator can adopt it", t.hostName(o.Host))
		t.settle(o.Reservation)
	}
}

// judgeRival judges a kept volume that the state has on another host.
func (t *tx) judgeRival(o *objectRow, d *Disk) {
	home := d.Location().Server()
	rep, heard := first[reportRow](t.reader, tabReports, "id", key(home))
	heard = heard && rep.Time.After(t.state.Gap.To)
	if !heard && t.alive(home) {
		return
	}
	there, reported := t.diskReport(d)
	has := heard && reported && there.State == ObjReady && d.Made
	misses := heard && reported && there.Missing() || t.forgotten(home)
	switch whole := o.Label != (DiskLabel{}); {
	case o.Label.Moves > d.Moves && (t.keepsBack() || !has), misses && o.Label.Moves >= d.Moves, whole && !d.Made:
		t.foundDisk(o)
	case has && !t.keepsBack() && o.outdatedBy(d):
		t.discard(o, api.CauseReplaced)
	}
}

// outdatedBy reports whether a kept volume is what a move of a disk has left behind: the original, or half a copy.
func (o *Object) outdatedBy(d *Disk) bool { return o.Label == DiskLabel{} || o.Label.Moves < d.Moves }

// foundDisk makes a kept volume the disk. Its host has the data already, so it is booked there even without room.
func (t *tx) foundDisk(o *objectRow) {
	x := &Transfer{Volume: o.ID, To: o.Host}
	v, isData := first[DataVolume](t.reader, tabDataVolumes, "id", key(o.ID))
	if own, ok := first[Volume](t.reader, tabVolumes, "id", key(o.ID)); ok {
		x = &Transfer{Reservation: own.Reservation, Node: own.Node, To: o.Host}
	} else if v.Of != "" {
		x = &Transfer{Reservation: v.Of, Node: api.FrontendName, To: o.Host}
	}
	disks, _, n := t.subjectOf(x)
	if len(disks) == 0 || x.Volume == "" && n.LocalDisk || !isData && len(disks) > 1 { // a frontend's disk follows the homes
		return
	}
	t.touchDisk(disks[0].Location())
	t.touch(o.Host)
	for _, d := range disks {
		t.editDisk(d.ID, func(d *Disk) {
			d.locate(Location{o.Host})
			if kept, ok := t.object(o.Host, KindVolume, d.ID); ok {
				d.Moves = kept.Label.Moves
			}
		})
	}
	concerned := []string{x.Reservation}
	if r, err := t.reservation(x.Reservation); err == nil {
		r = clone(r)
		n, _ = nodeNamed(r, x.Node)
		n.Sit(Seat{n.Host, o.Host})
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
func (t *tx) foundData(was *DataVolume) []string {
	v, _ := get[DataVolume](t.reader, tabDataVolumes, key(was.ID))
	v.From, v.Made = "", !v.Filling
	t.holdData(v)
	t.copied(was)
	for to, ok := t.copyOf(was); ok; to, ok = t.copyOf(was) {
		t.deleteData(to, Deletion{Cause: api.CauseEmpty, Why: "its original has left the host"})
	}
	return t.concerned(v.ID)
}

// moved takes over the count of a disk that has left its host, and has come back, in the time that the state has missed.
func (s *survey) moved(o *objectRow) {
	if o.Label.Moves == 0 {
		return
	}
	if d := s.t.disk(o.ID); d.Location().On(s.host) && o.Label.Moves > d.Moves {
		s.t.editDisk(d.ID, func(d *Disk) { d.Moves = o.Label.Moves })
		s.t.touch(s.host)
	}
}

// overtaken handles a disk that its host serves to a later generation than the state knows of. Somebody else has written
// to it since, so its node starts anew, under a generation beyond that one.
func (s *survey) overtaken(o *objectRow) {
	t := s.t
	if o.Kind != KindVolume || o.State != ObjFailed || t.state.Era == 0 || t.rules < formatFourthRelease {
		return
	}
	if d := t.disk(o.ID); !d.Location().On(s.host) || o.Generation <= d.Generation {
		return
	}
	own, isOwn := get[Volume](t.reader, tabVolumes, key(o.ID))
	if data, ok := first[DataVolume](t.reader, tabDataVolumes, "id", key(o.ID)); ok {
		own = Volume{Reservation: data.Reservation, Node: api.FrontendName}
	}
	r, err := t.reservation(own.Reservation)
	if err != nil || !r.Running() {
		return
	}
	r = clone(r)
	n, ok := nodeNamed(r, own.Node)
	if !ok || n.Migration != nil {
		return
	}
	if n.Generation++; isOwn {
		n.Generation = o.Generation + 1
	} else {
		t.editDisk(o.ID, func(d *Disk) { d.Generation = o.Generation })
	}
	t.editDisk(n.Volume, func(d *Disk) { *d = d.servedTo(n.Generation, d.User, dataSecret(d.Secret, d.ID, n.Generation)) })
	t.event(r.ID, n.Host, "node.restarting", "%s of %s starts anew: its disk was used in the time that the restored state has missed", n.Name, r.Name)
	t.save(r)
	t.touchAll(r.ID)
	s.concerned[r.ID] = true
}

// unknown reports whether only an operator can decide about a kept volume.
func (r reader) unknown(o *objectRow) bool {
	d := r.disk(o.ID)
	return o.State == ObjKept && o.Discard == "" && IsDataID(o.ID) && (d.ID == "" || !d.Location().On(o.Host) && !o.outdatedBy(&d))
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
