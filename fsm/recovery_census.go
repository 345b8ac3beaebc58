package fsm

import (
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// Log format 7 has no recovery mode. Its restored state takes a census: hosts overwrite their assignments, report what
// they have, and the state infers what it has missed. This file replays such logs, and finishes a restore that was begun
// before an upgrade. Nothing in it may change.

// infers reports whether the state goes by the rules from before the recovery mode.
func (s *stateRow) infers(rules ruleSet) bool {
	unfinished := s.Era > 0 && (s.Allowed == 0 || s.Census)
	return unfinished || !rules.has(recoveryMode)
}

func (t *tx) infers() bool   { return t.state.infers(t.ruleSet) }
func (v *View) infers() bool { return v.st.infers(v.rules()) }

// usesCensus reports whether the state was restored, and the rules of this file apply. tookCensus requires that they did at the restore.
func (t *tx) usesCensus() bool   { return t.state.Era > 0 && t.infers() && t.has(restoreCensus) }
func (t *tx) tookCensus() bool   { return t.state.Founded > 0 && t.infers() }
func (v *View) tookCensus() bool { return v.st.Founded > 0 && v.infers() }

func (t *tx) reconcileCensus() {
	if !t.usesCensus() {
		return
	}
	t.judgeCounted()
	if t.endCensus() {
		t.judgeCounted()
	}
}

// takeCensus infers from one object what has happened in the time that the state has missed.
func (s *survey) takeCensus(o *objectRow) {
	if s.t.infers() {
		s.moved(o)
		s.unscheduled(o)
	}
	if s.t.usesCensus() {
		s.overtaken(o)
	}
}

// uncounted reports whether the shared store must not admit a host yet, because the state may have missed its bar.
func (v *View) uncounted(host string) bool {
	return v.st.Census || v.tookCensus() && !v.reportedSince(host, v.st.Founded)
}

// countLate has the shared store admit a host that reports for the first time after the census.
func (t *tx) countLate(host string) {
	if t.tookCensus() && !t.state.Census && !t.counted(host) {
		t.touchStores()
	}
}

// censusMax bounds the wait for a host that lives and does not report.
const censusMax = 5 * time.Minute

func (t *tx) allCounted() bool {
	for h := range scan[model.Host](t.reader, tabHosts, "id", "") {
		if h.Status != model.HostForgotten && !t.counted(h.ID) {
			return false
		}
	}
	return true
}

// beginCensus also ends all migrations. A node may have run on its new host since, so its old memory is void.
func (t *tx) beginCensus() {
	t.state.Founded, t.state.Census = t.index, true
	for _, r := range (&View{reader: t.reader}).live() {
		for _, n := range r.Nodes {
			if n.Destination() != "" {
				t.startAnew(r.ID, n.Name, n.Migration.Generation)
				t.settle(r.ID)
			}
		}
	}
}

// InCensus reports whether a restored state still waits for the reports of its hosts.
func (v *View) InCensus() bool { return v.st.Census }

func (v *View) censusDeadline(due func(time.Time)) {
	if v.st.Census {
		due(v.st.Gap.To.Add(censusMax))
	}
}

// endCensus ends the census once all living hosts have reported, and reports whether it did.
func (t *tx) endCensus() bool {
	if !t.state.Census {
		return false
	}
	for h := range scan[model.Host](t.reader, tabHosts, "id", "") {
		if h.Status == model.HostAlive && !t.counted(h.ID) && t.now.Sub(t.state.Gap.To) < censusMax {
			return false
		}
	}
	t.state.Census = false
	t.touchHosts()
	return true
}

// overtaken restarts a node of which a host reports what the state has not caused: a later generation of the node or of
// its disk, or a machine without the disk that the state has given it.
func (s *survey) overtaken(o *objectRow) {
	t := s.t
	reservation, node, beyond := o.Reservation, o.Node, o.Generation
	switch d := t.disk(o.ID); {
	case o.Kind == model.KindNode && t.strange(o):
	case o.Kind != model.KindVolume || o.State != model.ObjFailed || !d.Location().On(s.host) || o.Generation <= d.Generation:
		return
	default:
		own, _ := get[model.Volume](t.reader, tabVolumes, key(o.ID))
		reservation, node = own.Reservation, own.Node
		if data, ok := first[model.DataVolume](t.reader, tabDataVolumes, "id", key(o.ID)); ok {
			// Each generation that the state has missed may have been one of the frontend, which may still run.
			reservation, node, beyond = data.Reservation, api.FrontendName, data.Node+o.Generation-d.Generation
			t.editDisk(o.ID, func(d *model.Disk) { d.Generation = o.Generation + 1 })
			t.touch(s.host)
			t.touchAll(reservation)
		}
	}
	t.startAnew(reservation, node, beyond)
	s.concerned[reservation] = true
}

// ranWithout is called before a node's disk counts as made. A machine that its host has reported before has another disk.
func (s *survey) ranWithout(v *model.Volume) {
	r, err := s.t.reservation(v.Reservation)
	if !s.t.usesCensus() || err != nil {
		return
	}
	if n, ok := nodeNamed(r, v.Node); ok {
		if o, ok := s.t.object(n.Host, model.KindNode, nodeID(r.ID, n.Name)); ok {
			s.overtaken(o)
		}
	}
}

// strange reports whether a machine has the name of a node, and was started in the time that the state has missed.
func (t *tx) strange(o *objectRow) bool {
	r, err := t.reservation(o.Reservation)
	if err != nil {
		return false
	}
	n, ok := nodeNamed(r, o.Node)
	switch {
	case !ok || o.Host != n.Host && o.State != model.ObjKept:
		return false
	case o.Generation != n.Generation:
		return o.Generation > n.Generation
	}
	d := t.disk(n.Volume)
	runs := o.State == model.ObjReady || o.State == model.ObjBooting || o.State == model.ObjPaused || o.State == model.ObjKept && o.Host == n.Host
	return runs && !t.state.Census && d.ID != "" && !d.Made && t.counted(d.Location().Server())
}

// startAnew gives a node a generation beyond its own and another one. The caller settles its reservation.
func (t *tx) startAnew(reservation, node string, beyond uint64) {
	r, err := t.reservation(reservation)
	if err != nil || !r.Running() {
		return
	}
	r = clone(r)
	n, ok := nodeNamed(r, node)
	if !ok {
		return
	}
	if n.Migration != nil {
		beyond = max(beyond, n.Migration.Generation)
	}
	n.Fence(beyond)
	n.PackAgain(t.index)
	t.editDisk(n.Volume, func(d *model.Disk) {
		*d = d.ServedTo(n.Generation, d.User, model.DataSecret(d.Secret, d.ID, n.Generation))
	})
	t.emit(r.ID, n.Host, event.NodeRestartedByRecovery{Cluster: r.Name, Node: n.Name})
	t.save(r)
	t.touchAll(r.ID)
}

// keepsBack is View.KeepsBack for the rules that look for disks on other hosts.
func (t *tx) keepsBack() bool {
	return t.usesCensus() && t.state.Allowed == 0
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

func (t *tx) judgeCounted() {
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
			t.judgeCountedOwn(o)
		default:
			t.judgeCountedRival(o, &d)
		}
	}
}

// judgeCountedOwn judges a kept volume that the state has on this very host.
func (t *tx) judgeCountedOwn(o *objectRow) {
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
		t.leaveToOperator(o, v)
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

// judgeCountedRival judges a kept volume that the state has on another host.
func (t *tx) judgeCountedRival(o *objectRow, d *model.Disk) {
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

// copiedInGap reports whether a store has a copy that a restored state still waits for. Only whole volumes have a label.
func (t *tx) copiedInGap(o *objectRow) bool {
	if o.Label.Name == "" || !t.infers() {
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
	t.dataEvent(grown, event.VolumeFoundLarger{Volume: v.Name, From: event.Size(v.SizeBytes), To: event.Size(size)})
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
		unbooked := v.GivesWay()
		v.Original, v.Origin = api.Original{}, ""
		if unbooked {
			s.t.holdData(v)
		}
		s.t.touchDisk(v.Location())
		s.t.dataEvent(s.t.putData(v), event.SnapshotFoundUnscheduled{Volume: v.Name})
	}
}

// moved finds the nodes that this host keeps although they run elsewhere.
func (w *work) moved() {
	if w.st.Era == 0 || !w.infers() {
		return
	}
	for o := range scan[objectRow](w.reader, tabObjects, "id", key(w.self, model.KindNode)) {
		r, err := w.reservation(o.Reservation)
		if err != nil || o.State != model.ObjKept || !r.Running() {
			continue
		}
		if n, ok := nodeNamed(r, o.Node); ok && n.Host != w.self {
			w.a.Moved = append(w.a.Moved, o.ID)
		}
	}
}
