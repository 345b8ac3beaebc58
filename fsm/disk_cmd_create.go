package fsm

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// VolumeCreate makes a data volume. The leader has chosen its host.
type VolumeCreate struct {
	model.Requested
	ID, Name, Project, Owner string
	Host                     string
	SizeBytes                int64
	Expires                  time.Time // zero: never
	// From is the id of the data volume that it becomes a copy of; empty: it is blank.
	From string
	// Backup is the id of the backup that it is restored from.
	Backup string `json:",omitempty"`
	// Scheduled says that the schedule of From makes it.
	Scheduled bool `json:",omitempty"`
	// Replaces is the data volume that is restored in place; see disk_restore.go.
	Replaces string `json:",omitempty"`
	// Person makes a blank volume that person's private home.
	Person string `json:",omitempty"`
	// BackupOf is the id of the volume that Backup was made of.
	BackupOf string `json:",omitempty"`
	By       string
}

var _ = register[VolumeCreate](TypeVolumeCreate)

func (c VolumeCreate) apply(t *tx) error {
	// The reservation of the key is the volume, which may be gone again.
	if _, err := t.repeated(c.Project, c.Requested); err != nil && !errors.Is(err, ErrNotFound) {
		return err
	} else if k, ok := first[keyRow](t.reader, tabKeys, "id", key(c.Project, c.Key)); ok && c.Key != "" && k.Expires.After(t.now) {
		return nil
	}
	if !validDataID(c.ID) || !validID(c.Name) || !validID(c.Project) {
		return invalid("data volume %q named %q of project %q", c.ID, c.Name, c.Project)
	}
	if _, dup := first[model.DataVolume](t.reader, tabDataVolumes, "id", key(c.ID)); dup {
		return fmt.Errorf("data volume %q: %w", c.ID, ErrExists)
	}
	err := t.checkDataName(c.Project, c.Name)
	if c.Replaces != "" {
		err = t.checkReplace(c)
	}
	if err != nil {
		return err
	}
	disk := model.Disk{ID: c.ID, Host: c.Host, Generation: 1}
	if err := t.checkLocation(disk.Location()); err != nil {
		return err
	}
	fill, err := t.filling(c)
	if err != nil {
		return err
	}
	v := &model.DataVolume{Name: c.Name, Project: c.Project, Owner: c.Owner, Created: t.now, Disk: disk, From: c.From, Replaces: c.Replaces}
	t.firstHomes(v, c.BackupOf)
	independent := t.ownAsCreated(v, c)
	t.inheritUse(v, cmp.Or(c.From, c.BackupOf))
	if t.has(snapshotOrigins) {
		v.Unused = c.From+c.Backup == ""
		if from, ok := first[model.DataVolume](t.reader, tabDataVolumes, "id", key(c.From)); ok && !independent {
			v.Original = api.Original{ID: from.ID, Name: t.DataName(from)}
		}
	}
	if c.Scheduled {
		v.Origin, v.Spare = c.From, fill != nil && fill.Spare
		t.retainSnapshot(v)
	}
	if fill != nil {
		v.From, v.Filling, v.HomesKnown = "", true, false // a cluster that runs has not recorded its own
		if err := t.beginTransfer(*fill); err != nil {
			return err
		}
	}
	if err := t.sizeData(v, c.SizeBytes, c.Expires); err != nil {
		return err
	}
	t.remember(c.Project, c.Requested, c.ID)
	t.touchDisk(v.Location())
	t.dataEvent(v, event.VolumeCreated{Volume: v.Name, Host: t.locationName(v.Location()), Size: event.Size(v.SizeBytes), Expires: v.Expires, By: actorOf(c.By)})
	if c.Replaces != "" {
		t.transferEvent(fill, event.VolumeRestoring{Disk: t.transferDisk(fill), By: actorOf(c.By)})
		t.settleUsers(c.Replaces)
	}
	return nil
}

// source returns the id of the volume whose owners the new one may get, or "" for a blank volume.
func (c VolumeCreate) source() string { return cmp.Or(c.Replaces, c.From, c.BackupOf) }

// readable reports whether a copy of the volume may begin. Only its schedule copies a deleted one.
func readable(v *model.DataVolume, scheduled bool) bool {
	return v.Present() || scheduled && v.Recoverable() && len(v.Deleted.Owes) > 0
}

// filling returns the transfer that gives the new data volume its content. A blank one needs none. Nor does the copy
// of a volume at rest on the same host: clusters wait for that.
func (t *tx) filling(c VolumeCreate) (*model.Transfer, error) {
	x := &model.Transfer{ID: c.ID + "-fill", Kind: model.TransferRestore, Project: c.Project, Into: c.ID, Replaces: c.Replaces, Backup: c.Backup, To: c.Host, Automatic: c.Scheduled, By: c.By}
	if c.Backup != "" && (c.From != "" || !validID(c.Backup)) {
		return nil, invalid("backup %q and original %q: want one of them", c.Backup, c.From)
	} else if c.Backup != "" {
		return x, nil
	}
	v := &View{reader: t.reader}
	from, ok := v.DataVolume(c.From)
	fits := ok && from.Project == c.Project && from.SizeBytes <= c.SizeBytes
	if !fits || !t.has(copyByTransfer) || !readable(&from, c.Scheduled) {
		return nil, t.checkCopy(c)
	}
	if err := t.makeWay(v.TransferOf(&from)); err != nil {
		return nil, err
	}
	if from.Reservation == "" && from.Of == "" && from.Location().On(c.Host) && !c.Scheduled && c.Replaces == "" {
		return nil, t.checkCopy(c)
	}
	x.Kind, x.Volume, x.From = model.TransferSnapshot, from.ID, from.Location().Server()
	x.Spare = c.Scheduled && from.Snapshots.Site
	return x, nil
}

// checkCopy returns an error if the data volume cannot become a copy of the one it names. Nobody may
// write to that one while it is copied.
func (t *tx) checkCopy(c VolumeCreate) error {
	if c.From == "" {
		return nil
	}
	from, ok := first[model.DataVolume](t.reader, tabDataVolumes, "id", key(c.From))
	switch {
	case !ok || !from.Named() || from.Project != c.Project:
		return fmt.Errorf("data volume %q, to be copied: %w", c.From, ErrNotFound)
	case !from.Location().On(c.Host) || from.SizeBytes > c.SizeBytes:
		return invalid("a copy of data volume %s: want host %s and at least %d bytes", from.Name, from.Location().Server(), from.SizeBytes)
	case from.Reservation != "" || !from.Made:
		return fmt.Errorf("%w: %s is in use, or is not ready yet", ErrVolumeBooked, from.Name)
	}
	return nil
}

// sizeData sets the size and the expiry of a data volume, and books its storage.
func (t *tx) sizeData(v *model.DataVolume, size int64, expires time.Time) error {
	if size < 1 || size > model.BytesMax || size < v.SizeBytes {
		return invalid("data volume %s: %d bytes: want %d-%d", v.Name, size, max(v.SizeBytes, 1), model.BytesMax)
	}
	if expires = expires.UTC(); !expires.IsZero() && !expires.Equal(v.Expires) && (!expires.After(t.now) || expires.After(t.now.Add(model.HorizonMax))) {
		return invalid("data volume %s: expiry %s: want a time ahead", v.Name, expires)
	}
	if err := t.dataQuota(v, size); err != nil {
		return err
	}
	row := *v
	row.SizeBytes = size
	if !expires.Equal(v.Expires) {
		row.Expires, row.Warned, row.Overdue = expires, passedExpiryWarnings(expires, t.now), false
	}
	if row.Until = t.keepUntil(&row); row.Equal(v) {
		return nil
	}
	had := t.unbookAll(v.ID)
	row.UndeletePeriod = t.undeletePeriod()
	*v = *t.putData(row)
	return t.admit(dataVolumeBookings(v), had)
}

// DataQuota returns an error if a project may not have a data volume of this size besides its others.
func (v *View) DataQuota(d model.DataVolume, size int64) error { return v.dataQuota(&d, size) }

func (r reader) dataQuota(v *model.DataVolume, size int64) error {
	m, err := r.meta()
	if err != nil {
		return err
	}
	limit := m.Policy.OrDefault().DataBytes
	if limit == 0 || size <= v.SizeBytes || v.Replaces != "" || v.GivesWay() {
		return nil
	}
	sum := size
	for o := range scan[model.DataVolume](r, tabDataVolumes, "name", key(v.Project)) {
		if o.ID != v.ID && !o.GivesWay() {
			sum += o.SizeBytes
		}
	}
	if sum > limit {
		return &DataQuotaError{Project: v.Project, WantBytes: sum, LimitBytes: limit}
	}
	return nil
}

// DataQuotaError is the ErrQuota of a project's data volumes.
type DataQuotaError struct {
	Project               string
	WantBytes, LimitBytes int64
}

func (e *DataQuotaError) Error() string {
	return fmt.Sprintf("project %s would have data volumes of %s, and may have %s: %v", e.Project,
		api.Quantity(e.WantBytes).Short(), api.Quantity(e.LimitBytes).Short(), ErrQuota)
}

func (e *DataQuotaError) Unwrap() error { return ErrQuota }

// validDataID reports whether a disk may have this serial number.
func validDataID(id string) bool {
	for _, c := range []byte(id) {
		if (c < 'a' || c > 'z') && (c < '0' || c > '9') && c != '-' {
			return false
		}
	}
	return id != "" && len(id) <= dataVolumeIDMax
}
