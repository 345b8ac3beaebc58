package fsm

import (
	"encoding/json/v2"
	"fmt"
	"slices"

	"vcn/api"
	"vcn/fsm/model"
)

// RecoveryMerge carries a part of an encoded model.Merge, which may be larger than a log entry. The last part applies it.
type RecoveryMerge struct {
	Offset int
	Part   []byte
	Last   bool
}

var _ = register[RecoveryMerge](TypeRecoveryMerge)

const mergePartBytes = 256 << 10

// EventBookingLost is about a reservation that a restore has lost. The state has no row of it.
const EventBookingLost = "reservation.lost"

// MergeCommands returns the commands that apply a merge, in their order. Each event also gets its message as text,
// because hosts of the previous release ignore its data.
func MergeCommands(m *model.Merge) ([]RecoveryMerge, error) {
	worded := *m
	worded.Events = slices.Clone(m.Events)
	for i, e := range m.Events {
		worded.Events[i].StoredText = e.Message()
	}
	text, err := json.Marshal(&worded, jsonOptions)
	if err != nil {
		return nil, fmt.Errorf("encode merge: %w", err)
	}
	var out []RecoveryMerge
	for part := range slices.Chunk(text, mergePartBytes) {
		out = append(out, RecoveryMerge{Offset: len(out) * mergePartBytes, Part: part})
	}
	out[len(out)-1].Last = true
	return out, nil
}

func (c RecoveryMerge) apply(t *tx) error {
	r, err := t.editRecovery()
	if err != nil {
		return err
	}
	if c.Offset == 0 {
		r.Upload = nil // an earlier leader may have stopped half way
	}
	if r.Merged || c.Offset != len(r.Upload) {
		return fmt.Errorf("part of a merge at byte %d: %w", c.Offset, ErrState)
	}
	if r.MigrateFrom != 0 && t.format < t.state.Format { // it would skip the migrations of the newer format
		return fmt.Errorf("part of a merge from before the format was raised: %w", ErrState)
	}
	r.Upload = slices.Concat(r.Upload, c.Part)
	if !c.Last {
		return nil
	}
	var m model.Merge
	if err := json.Unmarshal(r.Upload, &m, jsonOptions); err != nil {
		return invalid("merge: %v", err)
	}
	r.Upload, r.Merged = nil, true
	return t.installMerge(&m)
}

// installMerge replaces all live reservations and all disks, and derives the calendar and the leases from the new rows.
// What they hold exists already, so neither room nor limits refuse it.
func (t *tx) installMerge(m *model.Merge) error {
	for i := range m.Clusters {
		if err := checkShapes(m.Clusters[i].Reservation.Nodes); err != nil {
			return err
		}
	}
	t.refundSince(t.state.Gap.To)
	for i := range m.Clusters {
		t.continueMetering(&m.Clusters[i].Reservation)
	}
	t.clearForMerge(m)
	t.noteAbsentHosts(m)
	t.state.Contested = m.Contested
	t.addMissingRows(m)
	for i := range m.Clusters {
		t.installCluster(&m.Clusters[i], m.Parked[m.Clusters[i].Reservation.ID])
	}
	t.installAddresses(m)
	t.installPublicNetworks(m)
	t.installDataVolumes(m.DataVolumes)
	if rows := t.state.Recovery.MigrateFrom; rows != 0 {
		t.migrate(rows)
		t.state.Recovery.MigrateFrom = 0
	}
	t.failUnfinishedCopies()
	if t.state.Recovery.Early { // log format 9 has only these two migrations
		t.giveEarlyHomesTheirPeople()
		t.beginProjectAccounts()
	}
	t.recoverUIDs(m)
	if err := t.installReports(m); err != nil {
		return err
	}
	for _, h := range all(scan[model.Host](t.reader, tabHosts, "id", "")) {
		t.noteShort(h.ID)
	}
	t.notePoolShortage()
	t.keepImports()
	t.settleAll()
	for _, e := range m.Events {
		t.storeMergedEvent(e)
	}
	return nil
}

// storeMergedEvent records an event of a merge. One that a leader of an earlier release has made has only a text.
func (t *tx) storeMergedEvent(e model.Event) {
	row := model.Event{Project: e.Project, Reservation: e.Reservation, Person: e.Person, Mail: e.Mail, Kind: e.Kind}
	if e.Data.Type != "" {
		row.Data = e.Data
	} else {
		row.StoredText = clip(e.StoredText)
	}
	t.storeEvent(row)
}

// continueMetering lets a newer row go on from the ledger, which has the periods of the restored one and is written up to now.
func (t *tx) continueMetering(r *model.Reservation) {
	runs := r.State == api.StateActive || r.OpenPeriod() != nil
	restored, _ := get[model.Reservation](t.reader, tabReservations, key(r.ID))
	r.Periods, r.Metered = slices.Clone(restored.Periods), t.now
	if p := r.OpenPeriod(); p != nil {
		p.End = model.Latest(p.Start, model.Earliest(p.Counted, t.state.Gap.From))
		p.Counted, p.Reason = p.End, "the control state was restored"
	}
	if runs {
		r.Periods = fewPeriods(append(r.Periods, model.Period{Start: t.now, Counted: t.now, Size: sizeOf(r), PlannedStart: r.Start, PlannedEnd: r.End}))
	}
}

// clearForMerge removes the rows that a merge replaces, and closes the reservations that it lacks. Data volumes go first,
// so that no end deletes one.
func (t *tx) clearForMerge(m *model.Merge) {
	for _, x := range all(scan[model.Transfer](t.reader, tabTransfers, "id", "")) {
		t.unbookAll(x.ID)
		t.del(tabTransfers, x)
	}
	for _, v := range all(scan[model.DataVolume](t.reader, tabDataVolumes, "id", "")) {
		t.forgetData(v)
	}
	t.forgetNodeDisks()
	for _, r := range all(scan[model.Reservation](t.reader, tabReservations, "name", "")) {
		if why, ended := m.Ended[r.ID]; ended {
			t.closeEnded(clone(r), why, slices.Contains(m.Ran, r.ID))
			continue
		}
		t.unlease(r.ID, "")
		t.unbookAll(r.ID)
		t.del(tabReservations, r)
	}
}

// closeEnded closes a reservation that has ended at an unknown time since the restored state.
func (t *tx) closeEnded(r *model.Reservation, why string, ran bool) {
	r.Outcome, r.Message = api.StateCancelled, clip(why)
	if ran { // so that its results can be fetched
		r.Run.Status.Started = model.Earliest(r.Start, t.now)
	}
	if r.Placed() {
		t.markEnding(r, api.StateEnded, r.Message)
	}
	t.close(r)
}

// noteAbsentHosts lets no node leave an absent host while that may have a lease.
func (t *tx) noteAbsentHosts(m *model.Merge) {
	for _, id := range m.Absent {
		h, known := get(t.reader, tabHosts, key(id))
		if !known { // it has joined since, and describes itself when it is back
			h = model.Host{ID: id, Name: id, Status: model.HostDead, StatusSince: t.now, Registered: t.now}
		}
		if m.LeasesEnd.After(t.now) && !h.Shared {
			h.Away = model.Latest(h.Away, m.LeasesEnd) // it may have got one during the recovery
		}
		t.put(tabHosts, &h)
	}
}

// addMissingRows adds what the merged rows name, and the restored state lacks.
func (t *tx) addMissingRows(m *model.Merge) {
	for i := range m.Projects {
		if _, known := t.project(m.Projects[i].Name); !known {
			t.beginProjectRow(m.Projects[i].Name)
			t.put(tabProjects, &m.Projects[i])
		}
	}
	for i := range m.Series {
		t.put(tabSeries, &m.Series[i])
	}
	for i := range m.Images {
		t.put(tabImages, &m.Images[i])
	}
	for i := range m.Rolls {
		r := &m.Rolls[i]
		t.put(tabAddedRolls, r)
		t.put(tabRolls, &model.Roll{Name: r.Name, Version: r.Version, Digest: r.Digest, Registered: t.now})
	}
}

// installCluster writes the rows of a reservation. With a reason in parked, it gives up all but its disks.
func (t *tx) installCluster(c *model.ClusterRecord, parked string) {
	r := &c.Reservation
	r.Modified = t.index
	r.Nodes[0].Closed = t.Perimeter(r.Project, &r.Spec) != nil
	t.putReservation(r)
	for i := range c.Volumes {
		t.put(tabVolumes, &c.Volumes[i])
		t.keepImage(c.Volumes[i].Recipe)
	}
	if parked != "" {
		t.parkDisplaced(clone(r), parked)
		return
	}
	for _, l := range leasesOf(r) {
		t.put(tabLeases, &l)
	}
	t.rehold(r)
}

// parkDisplaced parks a cluster that has to yield to a newer one.
func (t *tx) parkDisplaced(r *model.Reservation, why string) {
	if r.State == api.StateBooked {
		t.leaseHeldNetwork(r)
		t.parkAgain(r, why)
		return
	}
	t.cutSlot(r, max(r.Spec.ParkFor(), model.ReprieveLength))
	t.markEnding(r, api.StateParked, why)
	(&edit{t: t, r: r}).dropLeaving()
	t.parked(r)
}

// installAddresses replaces the promises of public addresses.
func (t *tx) installAddresses(m *model.Merge) {
	for _, a := range all(scan[model.Address](t.reader, tabAddresses, "id", "")) {
		if a.Promised() || len(t.usersOfAddress(a.ID)) == 0 {
			t.unbookAll(a.Owner())
			t.del(tabAddresses, a)
		}
	}
	for i := range m.Clusters {
		if a := m.Clusters[i].Address; a.Promised() {
			t.holdAddress(a)
		}
	}
}

func (t *tx) installDataVolumes(volumes []model.DataVolume) {
	for _, v := range volumes {
		if v.Named() {
			v.Until = model.Latest(v.Until, t.keepUntil(&v))
		}
		if v.Recoverable() && v.Overdue { // it has stayed for a copy, which is given up now
			v.Overdue, v.Expires = false, t.now.Add(model.ReprieveLength)
		}
		t.holdData(v)
		for _, id := range append([]string{v.ID}, v.Former...) {
			t.forgetOwner(id) // clearForMerge has recorded it as gone
		}
	}
}

func (t *tx) failUnfinishedCopies() {
	for _, v := range list(scan[model.DataVolume](t.reader, tabDataVolumes, "id", "")) {
		if v.Filling && v.GoneIndex == 0 {
			t.failCopy(v, "the control state was restored before any host knew the copy to be whole")
		}
	}
}

// installReports replaces what the restored state knows of the hosts' objects.
func (t *tx) installReports(m *model.Merge) error {
	for _, o := range all(scan[objectRow](t.reader, tabObjects, "id", "")) {
		if o.Kind != model.KindImage {
			t.del(tabObjects, o)
		}
	}
	for _, report := range m.Reports {
		if err := HostReport(report).check(t); err != nil {
			return err
		}
		t.takeReport(HostReport(report))
		for _, id := range m.Discard[report.Host] {
			if o, ok := t.object(report.Host, model.KindVolume, id); ok {
				t.discard(o, api.CauseEnded)
			}
		}
	}
	for _, id := range m.Barred {
		if h, err := t.host(id); err == nil && h.StoreAddr != "" {
			t.put(tabBars, &model.Bar{Host: id, Addr: h.StoreAddr, Index: t.index})
		}
	}
	return nil
}
