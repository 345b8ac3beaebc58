package fsm

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// A data volume belongs to a project. Reservations name it in their specifications, one at a time:
// the times in which they hold it do not overlap. Its storage is booked from its creation on.
//
// A cluster that runs gets the volume as soon as no other one has it (attach), and gives it back when
// its nodes are gone (detach), or before (disk_hotplug.go). The volume is served to one generation of one frontend only, as the
// disks of nodes are.

var (
	// ErrNoVolume says that the project has no data volume of that name.
	ErrNoVolume = errors.New("no such data volume")
	// ErrVolumeBooked says that a reservation uses the data volume, or will use it.
	ErrVolumeBooked = errors.New("data volume is booked")
)

const tabDataVolumes table[model.DataVolume] = "datavolumes"

var _ = registerTable(tabDataVolumes, schema[model.DataVolume]{
	place: 17, since: 3,
	id: func(v *model.DataVolume) string { return key(v.ID) },
	indexes: []index[model.DataVolume]{
		{"name", dataVolumeByName},
		{"host", func(v *model.DataVolume) string { return diskByHost(&v.Disk) }},
		{"movedFrom", func(v *model.DataVolume) string { return diskByFormerStore(&v.Disk) }},
		{"reservation", dataVolumeByReservation},
		{"due", dataVolumeByDue},
		{"scheduled", dataVolumeScheduled},
		{"erasure", dataVolumeByErasure},
		{"origin", dataVolumeByOrigin},
		{"spare", dataVolumeIfSpare},
		{"deleted", dataVolumeByDeletion},
		{"deletedOf", dataVolumeByProjectAndDeletion},
		{"going", dataVolumeIfGoing},
		{"removing", dataVolumeIfRemoving},
		{"bookedUntil", dataVolumeByBookedUntil},
		{"replaces", dataVolumeByReplaced},
		{"copiedFrom", dataVolumeByCopySource},
	},
	books:  dataVolumeBookings,
	checks: []func(*View) error{(*View).checkDataVolumes, (*View).checkPlugs, (*View).checkHomeDisks, (*View).checkDeleted},
})

// dataVolumeIDMax is what a disk's serial number may have.
const dataVolumeIDMax = 20

// Forever is the end of bookings without an end.
var Forever = model.Forever

// expiryWarnings is how long before its expiry the owners of a data volume are warned.
var expiryWarnings = []time.Duration{7 * 24 * time.Hour, 24 * time.Hour}

// passedExpiryWarnings counts the warnings whose time is over: they are not given.
func passedExpiryWarnings(expires, now time.Time) int {
	return len(slices.DeleteFunc(slices.Clone(expiryWarnings), func(w time.Duration) bool { return expires.Add(-w).After(now) }))
}

// dataVolumeDue returns when time will next change a data volume.
func dataVolumeDue(v *model.DataVolume) (time.Time, bool) {
	switch {
	case v.Expires.IsZero() || v.Overdue || v.GoneIndex != 0 || v.Replaces != "":
		return time.Time{}, false
	case v.Warned < len(expiryWarnings):
		return v.Expires.Add(-expiryWarnings[v.Warned]), true
	}
	return v.Expires, true
}

func dataVolumeByDue(v *model.DataVolume) string {
	if at, ok := dataVolumeDue(v); ok {
		return key(at, v.ID)
	}
	return ""
}

// dataVolumeByName leaves out volumes that are being deleted: their names are free. A cluster's own disk has no
// name. So it is neither listed, nor counted or metered as the project's.
func dataVolumeByName(v *model.DataVolume) string {
	if !v.Named() {
		return ""
	}
	return key(v.Project, v.Name)
}

func dataVolumeByReservation(v *model.DataVolume) string {
	if v.Reservation == "" {
		return ""
	}
	return key(v.Reservation, v.ID)
}

// dataVolumeIfRemoving indexes the volumes that their hosts have yet to remove.
func dataVolumeIfRemoving(v *model.DataVolume) string {
	if v.GoneIndex == 0 || v.Deleted != nil || v.Replaces != "" {
		return ""
	}
	return key(v.ID)
}

// dataVolumeByBookedUntil indexes the volumes that have a booking, by its end.
func dataVolumeByBookedUntil(v *model.DataVolume) string {
	if !v.BooksCapacity() {
		return ""
	}
	return key(later(v.BookedUntil(), time.Unix(0, 0)), v.ID) // keys cannot order earlier times
}

// dataVolumeBookings returns what a data volume holds of its hosts.
func dataVolumeBookings(v *model.DataVolume) (out []*Booking) {
	if !v.BooksCapacity() {
		return nil
	}
	for host := range v.Location().Hosts() {
		out = append(out, &Booking{Host: host, Owner: v.ID, From: v.Created, Until: v.BookedUntil(), Amounts: model.DiskNeeds(v.SizeBytes)})
	}
	return out
}

func (r reader) dataVolume(project, name string) (*model.DataVolume, bool) {
	return first[model.DataVolume](r, tabDataVolumes, "name", key(project, name))
}

// DataVolumes returns the data volumes of a project by name; with "" those of all projects. Volumes
// that are being deleted come last, by id.
func (v *View) DataVolumes(project string) []model.DataVolume {
	return list(v.EachDataVolume(project))
}

// EachDataVolume yields what DataVolumes returns, without copying the rows. They must not be changed.
func (v *View) EachDataVolume(project string) iter.Seq[*model.DataVolume] {
	prefix := ""
	if project != "" {
		prefix = key(project)
	}
	return func(yield func(*model.DataVolume) bool) {
		for d := range scan(v.reader, tabDataVolumes, "name", prefix) {
			if !yield(d) {
				return
			}
		}
		for d := range scan(v.reader, tabDataVolumes, "removing", "") {
			if (project == "" || project == d.Project) && !yield(d) {
				return
			}
		}
	}
}

// putData writes a changed copy of a data volume.
func (t *tx) putData(v model.DataVolume) *model.DataVolume {
	v.Modified = t.index
	t.noteRest(&v)
	t.noteScheduleChanges(&v)
	t.meterData(&v)
	t.put(tabDataVolumes, &v)
	return &v
}

// holdData writes a data volume, and books it without asking for room.
func (t *tx) holdData(row model.DataVolume) *model.DataVolume {
	t.unbookAll(row.ID)
	v := t.putData(row)
	for _, b := range dataVolumeBookings(v) {
		t.book(b)
	}
	return v
}

// eventDisk names a data volume or the homes of a cluster, for an event.
func (r reader) eventDisk(d *model.DataVolume) event.Disk {
	if own, err := r.reservation(d.Of); err == nil {
		return event.Disk{Volume: api.HomesName(own.Name), Cluster: own.Name}
	}
	return event.Disk{Volume: d.Name}
}

// dataEvent records an event about a data volume. Its project sees it.
func (t *tx) dataEvent(v *model.DataVolume, e event.Event) {
	if v.Of != "" || v.Replaces != "" || v.GivesWay() {
		return
	}
	about := v.Reservation
	if v.Deleted != nil && about == "" {
		about = v.Deleted.Of
	}
	t.emitAbout(model.Event{Project: v.Project, Reservation: about, Host: v.Location().Server(), Volume: v.ForEvent()}, e)
}

// usersOf returns the reservations that name a data volume, by when their hosts are held. It reads all
// reservations of the project that mount any volume. For many volumes, use View.VolumeUsers.
func (r reader) usersOf(v *model.DataVolume) []*model.Reservation {
	return usersAmong(scan(r, tabReservations, "mounting", key(v.Project)), v)
}

// reservationIfMounting indexes the reservations that mount data volumes, also those that are over, by project and id.
func reservationIfMounting(r *model.Reservation) string {
	if len(r.Mounts()) == 0 {
		return ""
	}
	return key(r.Project, r.ID)
}

// usersAmong returns those of some reservations that name a data volume, by when their hosts are held and then by name.
func usersAmong(all iter.Seq[*model.Reservation], v *model.DataVolume) []*model.Reservation {
	if !v.Present() {
		return nil
	}
	var out []*model.Reservation
	for o := range all {
		if o.Names(v) {
			out = append(out, o)
		}
	}
	slices.SortFunc(out, func(a, b *model.Reservation) int {
		return cmp.Or(a.Provision.Compare(b.Provision), cmp.Compare(a.Name, b.Name))
	})
	return out
}

// VolumeUsers has the reservations of one project, by the names of the data volumes that they mount.
type VolumeUsers struct {
	byName map[string][]*model.Reservation
}

// VolumeUsers reads the reservations of a project once, for questions about many of its volumes.
func (v *View) VolumeUsers(project string) *VolumeUsers {
	byName := map[string][]*model.Reservation{}
	for r := range scan(v.reader, tabReservations, "mounting", key(project)) {
		for _, m := range r.Mounts() {
			if users := byName[m.Name]; len(users) == 0 || users[len(users)-1] != r { // it may mount a volume twice
				byName[m.Name] = append(users, r)
			}
		}
	}
	return &VolumeUsers{byName}
}

// Of returns what View.DataUsers returns for a volume of the project. The rows must not be changed.
func (u *VolumeUsers) Of(d *model.DataVolume) []*model.Reservation {
	return usersAmong(slices.Values(u.byName[d.Name]), d)
}

// holdsData returns the time in which a reservation needs its data volumes for itself. ok is false
// while it needs none: it only waits, is parked, or is ending. The next cluster gets a volume when
// the one that is ending has given it back.
func holdsData(r *model.Reservation) (from, until time.Time, ok bool) {
	switch {
	case r.State == api.StateEnding && !r.StopAt.IsZero():
		return r.Provision, r.StopAt.Add(model.Turnaround), true
	case r.State == api.StateBooked || r.Running():
		return r.Provision, model.HeldUntil(r), true
	}
	return from, until, false
}

// VolumeClash says that a reservation needs a data volume at the same time as another one. It wraps
// ErrVolumeBooked.
type VolumeClash struct {
	Volume      string // name
	Reservation string // name of the other one
	From, Until time.Time
}

func (e *VolumeClash) Error() string {
	return fmt.Sprintf("data volume %s is used by reservation %s from %s until %s, and only one cluster at a time may have it",
		e.Volume, e.Reservation, e.From.Format(time.RFC3339), e.Until.Format(time.RFC3339))
}

func (e *VolumeClash) Unwrap() error { return ErrVolumeBooked }

// VolumeHolds returns the times in which other reservations need data volumes that a reservation
// names. It leaves out the reservation with this id.
func (v *View) VolumeHolds(project, id string, mounts []api.VolumeMount) []VolumeClash {
	var out []VolumeClash
	for _, m := range mounts {
		d, ok := v.dataVolume(project, m.Name)
		if !ok {
			continue
		}
		for _, o := range v.usersOf(d) {
			if from, until, holds := holdsData(o); holds && o.ID != id {
				out = append(out, VolumeClash{Volume: d.Name, Reservation: o.Name, From: from, Until: until})
			}
		}
	}
	return out
}

// VolumeClash returns an error if a reservation cannot have its data volumes in [from, until):
// ErrNoVolume, or a *VolumeClash with the first other reservation that needs one of them. It leaves
// out the reservation with this id.
func (r reader) VolumeClash(project, id string, mounts []api.VolumeMount, from, until time.Time) error {
	for _, m := range mounts {
		v, ok := r.dataVolume(project, m.Name)
		if !ok {
			return fmt.Errorf("%w: project %s has none named %s", ErrNoVolume, project, m.Name)
		}
		if users := usersAmong(r.holdingData(project, id, from, until), v); len(users) > 0 {
			clash := &VolumeClash{Volume: v.Name, Reservation: users[0].Name}
			clash.From, clash.Until, _ = holdsData(users[0])
			return clash
		}
	}
	return nil
}

// holdingData yields the reservations of a project that need any data volume within [from, until), except the one with an ID.
func (r reader) holdingData(project, except string, from, until time.Time) iter.Seq[*model.Reservation] {
	return func(yield func(*model.Reservation) bool) {
		for o := range scan(r, tabReservations, "mounting", key(project)) {
			oFrom, oUntil, holds := holdsData(o)
			overlaps := holds && from.Before(oUntil) && oFrom.Before(until)
			if overlaps && o.ID != except && !yield(o) {
				return
			}
		}
	}
}

// takeVolumes is called for a reservation that was saved with a slot, or in the waitlist. It returns
// an error if another one needs a data volume of it at the same time, or if a volume cannot be kept
// for so long.
func (t *tx) takeVolumes(r *model.Reservation) error {
	if len(r.Mounts()) == 0 {
		return nil
	}
	from, until, _ := holdsData(r) // of one that holds none: a time that overlaps no other
	if err := t.VolumeClash(r.Project, r.ID, r.Mounts(), from, until); err != nil {
		return err
	}
	for _, m := range r.Mounts() {
		v, _ := t.dataVolume(r.Project, m.Name)
		if v.GivesWay() {
			if err := t.claimSnapshot(v); err != nil {
				return err
			}
		} else if now := t.keepUntil(v); !now.Equal(v.Until) {
			had := t.unbookAll(v.ID)
			row := *v
			row.Until = now
			if err := t.admit(dataVolumeBookings(t.putData(row)), had); err != nil {
				return fmt.Errorf("keep data volume %s until %s: %w", v.Name, now.Format(time.RFC3339), err)
			}
		}
	}
	return t.keepHomesAfter(r)
}

// keepUntil returns the end of the time for which a data volume is kept at least: its expiry, or the
// end of the last reservation that names it if that is later.
func (r reader) keepUntil(v *model.DataVolume) time.Time {
	if v.Expires.IsZero() {
		return Forever
	}
	until := v.Expires
	for _, o := range r.usersOf(v) {
		if o.State != api.StateWaitlisted {
			if at := model.StorageUntil(o); at.After(until) {
				until = at
			}
		}
	}
	return until.Add(model.Turnaround)
}

// leaveVolumes is called when a reservation is closed. Its data volumes are kept no longer for it,
// and those that have expired meanwhile go.
func (t *tx) leaveVolumes(r *model.Reservation) {
	for _, m := range r.Mounts() {
		t.leaveVolume(r.Project, m.Name)
	}
}

func (t *tx) leaveVolume(project, name string) {
	v, ok := t.dataVolume(project, name)
	if !ok {
		return
	}
	if now := t.keepUntil(v); now.Before(v.Until) && now.After(v.Created) {
		row := *v
		row.Until = now
		v = t.holdData(row)
	}
	if _, copied := t.copyOf(v); v.Overdue && !copied && len(t.usersOf(v)) == 0 {
		t.deleteData(v, expiry)
	}
}
