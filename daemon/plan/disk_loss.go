package plan

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/placement"
)

const (
	// choiceTime is how long a running cluster waits for its owner's choice, and choiceWarning how long before the
	// end of that the owner is reminded.
	choiceTime    = 7 * 24 * time.Hour
	choiceWarning = 24 * time.Hour
)

// FrontendsWithoutDisk returns the clusters whose frontend needs a new disk: those that run come first, and then
// those that were booked first.
func FrontendsWithoutDisk(v *fsm.View) (out []model.Reservation) {
	for _, h := range v.Forgotten() {
		for _, id := range v.OwnersOn(h.ID) {
			if r, ok := v.Reservation(id); ok && v.FrontendDiskLost(&r) && r.Nodes[0].Location().On(h.ID) {
				out = append(out, r)
			}
		}
	}
	rank := func(r *model.Reservation) string {
		if r.Running() {
			return "0" + Rank(r)
		}
		return "1" + Rank(r)
	}
	slices.SortFunc(out, func(a, b model.Reservation) int { return cmp.Compare(rank(&a), rank(&b)) })
	return out
}

// NewFrontendDisk asks for a store for a frontend whose disk is lost, and for the cluster's own homes.
type NewFrontendDisk struct{ ID string }

func (a *NewFrontendDisk) propose(r *round) (*Proposal, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	v := r.state.View()
	was, ok := v.Reservation(a.ID)
	if !ok || !v.FrontendDiskLost(&was) {
		return nil, ErrNothingToDo
	}
	front := was.Nodes[0]
	b := calendar.Booking{From: r.now, Until: was.DiskBookedUntil(&front), Amounts: front.DiskNeeds()}
	if was.Running() {
		b.Amounts = b.Amounts.Plus(front.DiskRates())
	}
	anywhere := storeFilter{class: front.DiskClass, largestBytes: front.LargestVolume()}
	best := anywhere
	if homes, ok := v.HomesOf(&was); ok && homes.Of != "" {
		best.repository = homes.SavedAs != ""
	} else if ok {
		best.host = homes.Location().Server()
	}
	var err error
	if b.Host, err = firstStore(v, r.inv.sync(v), b, best, anywhere); err != nil {
		return nil, noRoomFor("the new disk of the frontend of "+was.Name, err)
	}
	front.Volume = ""
	disk, err := newVolume(was.ID, &front)
	if err != nil {
		return nil, err
	}
	cmd := fsm.FrontendRebuild{Reservation: was.ID, Modified: was.Modified, Storage: b.Host, Volume: disk.ID, User: disk.User, Secret: disk.Secret}
	return r.keep(nil, changePending(&was, []calendar.Booking{b})).with(cmd), nil
}

// firstStore returns the roomiest store of the first filter that has one. The error is that of the last filter.
func firstStore(v *fsm.View, inv *placement.Inventory, b calendar.Booking, filters ...storeFilter) (host string, err error) {
	for _, w := range filters {
		if host, err = roomiest(v, inv, b, w); err == nil {
			break
		}
	}
	return host, err
}

// Refill asks that a lost volume gets new content. A Source that names neither a backup nor a volume leaves it blank.
type Refill Restore

func (a *Refill) propose(r *round) (*Proposal, error) {
	id, err := newDataID()
	if err != nil {
		return nil, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	v, q := r.state.View(), a.Source
	d, from, err := volumeAndSource(v, a.Volume, &q, refillable)
	if err != nil {
		return nil, err
	}
	cmd := fsm.VolumeRefill{Requested: a.Asked, Volume: d.ID, Backup: q.Backup, BackupOf: a.BackupOf, From: from.ID, By: a.By}
	if cmd.Backup+cmd.From != "" {
		cmd.Transfer = id + "-fill"
	}
	own, _ := v.Host(d.Location().Server())
	if d.Of != "" || own.Status == model.HostAlive && q.Storage == "" {
		cmd.Host = own.ID
		return r.keep(nil, nil).with(cmd), checkOwnStore(own, q)
	}
	b := calendar.Booking{From: r.now, Until: d.BookedUntil(), Amounts: model.DiskNeeds(d.SizeBytes)}
	if b.Host, err = firstStore(v, r.inv.sync(v), b, storesForLost(v, &d, q)...); err != nil {
		return nil, noRoomFor("the "+api.Quantity(d.SizeBytes).Short()+" of "+d.Name, err)
	}
	cmd.Host = b.Host
	return r.keep(nil, &pending{bookings: []calendar.Booking{b}, landed: func(v *fsm.View) bool {
		now, _ := v.DataVolume(d.ID)
		return now.Modified != d.Modified
	}}).with(cmd), nil
}

// storesForLost returns where a lost data volume should go, best first: beside the frontend that waits for it, and
// to its old class while the site has that.
func storesForLost(v *fsm.View, d *model.DataVolume, q api.VolumeRequest) []storeFilter {
	w := storeFilter{class: q.Storage, repository: q.Backup != ""}
	if old, _ := v.Host(d.Location().Server()); w.class == "" && checkClass(v, "storage", old.Class()) == nil {
		w.class = old.Class()
	}
	user, waits := v.WaitsFor(d)
	if !waits {
		return []storeFilter{w}
	}
	beside := w
	beside.host = user.Nodes[0].Location().Server()
	return []storeFilter{beside, w}
}

// checkOwnStore refuses to refill a volume at the place that it has.
func checkOwnStore(h model.Host, q api.VolumeRequest) error {
	switch {
	case h.Status == model.HostForgotten:
		return &Refusal{Code: api.CodeNoFit, Detail: "no store has room for the homes and the new disk of the frontend", Remedies: advice{wording.See("storage list", "shows what is free")}}
	case h.Status != model.HostAlive:
		return &Refusal{Code: api.CodeConflict, Detail: "its new store " + h.Name + " is " + h.Status, Remedies: advice{wording.Do("try again when that host is back")}}
	case q.Storage != "" && q.Storage != h.Class():
		return invalid("", []api.FieldError{api.UnusableField("storage", q.Storage, api.Words("the homes of a cluster are on the same store as the disk of its frontend"))})
	case q.Backup != "" && h.NoBackups:
		return &Refusal{Code: api.CodeConflict, Detail: "the vcnd.yaml of its new store " + h.Name + " has no section backup", Remedies: advice{wording.Do("ask an operator to add it")}}
	}
	return nil
}

// refillable refuses a volume that is not lost, or cannot take content of this size now.
func refillable(v *fsm.View, d *model.DataVolume, size api.Quantity) error {
	name := v.DataName(d)
	switch x, _ := v.TransferOf(d); {
	case !d.Lost():
		return &Refusal{Code: api.CodeConflict, Detail: name + " was not lost with a forgotten host, so it is not made empty", Remedies: advice{wording.See("volume show "+name, "")}}
	case int64(size) > d.SizeBytes:
		return &Refusal{Code: api.CodeConflict, Detail: name + " is smaller than the " + size.Short() + " that are to be restored",
			Remedies: advice{wording.Do("restore that under a new name")}}
	case x.Kind == model.TransferMove: // it has nothing to copy, and gives way
		return nil
	}
	return transferring(v, d)
}

// LatestBackup returns the latest backup of a volume in a list of the whole repository, leaving out some. One that
// needs damaged data comes after all sound ones.
func LatestBackup(v *fsm.View, d *model.DataVolume, all []api.Backup, but []string) (latest api.Backup) {
	m, _ := v.Meta()
	damage := v.RepositoryCheck().Damage
	var sound api.Backup
	for _, b := range all {
		own := b.VolumeID == d.ID || slices.Contains(d.Former, b.VolumeID) || isEarlyBackup(v, b, d)
		left := slices.ContainsFunc(but, func(id string) bool { return strings.HasPrefix(b.ID, id) })
		if !own || b.Site != m.ClusterID || left {
			continue
		}
		if !b.Time.Before(latest.Time) {
			latest = b
		}
		if !b.Time.Before(sound.Time) && !damage.Hits(b.ID) {
			sound = b
		}
	}
	if sound.ID != "" {
		return sound
	}
	return latest // it may need only sound parts of a damaged pack
}

// LossOfVolume returns the record of a lost volume, or a first one if its host was forgotten by an older release.
func LossOfVolume(v *fsm.View, d *model.DataVolume) model.Loss {
	if d.Loss != nil {
		return *d.Loss
	}
	h, _ := v.ForgottenHost(d.Location().Server())
	return model.Loss{Host: h.ID, Since: h.Time, Backup: d.SavedAs, Saved: d.Saved}
}

// WithDeadline returns a loss with the time by which its owner has to choose, and whether that is over. Only a running
// cluster has one: it holds hosts for nothing. vcn never empties a volume whose backups it could not read: the schedule
// would replace them, and the fault may pass.
func WithDeadline(v *fsm.View, d *model.DataVolume, l model.Loss, now time.Time) (_ model.Loss, over bool) {
	switch _, waits := v.WaitsFor(d); {
	case !waits, l.Backup == "" && len(l.Failed) > 0:
		l.ChooseBy, l.Warned = time.Time{}, false
	case l.Restore:
	case l.ChooseBy.IsZero():
		l.ChooseBy = now.Add(choiceTime).UTC().Truncate(time.Second)
	case !now.Before(l.ChooseBy) && l.Warned:
		return l, true
	case !now.Before(l.ChooseBy.Add(-choiceWarning)) && !l.Warned: // also after an outage, the warning has its whole time
		l.ChooseBy, l.Warned = now.Add(choiceWarning).UTC().Truncate(time.Second), true
	}
	return l, false
}

// NextChoiceStep returns when time alone will next change the result of WithDeadline, or zero.
func NextChoiceStep(lost []model.DataVolume, now time.Time) (next time.Time) {
	for _, d := range lost {
		if d.Loss == nil || d.Loss.ChooseBy.IsZero() {
			continue
		}
		at := d.Loss.ChooseBy
		if !d.Loss.Warned {
			at = at.Add(-choiceWarning)
		}
		if at.After(now) && (next.IsZero() || at.Before(next)) {
			next = at
		}
	}
	return next
}
