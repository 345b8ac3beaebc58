package plan

import (
	"cmp"
	"crypto/rand"
	"encoding/base32"
	"errors"
	"fmt"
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

// NewVolume asks for a data volume. ID is set by the plan.
type NewVolume struct {
	Request api.VolumeRequest // valid, with its project
	Owner   string            // id of the caller's token
	By      string
	Asked   model.Requested
	// Schedule is the id of the volume whose schedule asks for a snapshot, in place of Request.From.
	Schedule string
	Person   string // whose home it is, with Request.Home
	BackupOf string // id of the volume that Request.Backup was made of
	ID       string
}

func (a *NewVolume) propose(r *round) (*Proposal, error) {
	expires, err := api.VolumeExpiry(a.Request.For, a.Request.Expires, r.now)
	if err != nil {
		return nil, expiryRefusal(err)
	}
	if a.ID, err = newDataID(); err != nil {
		return nil, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	v := r.state.View()
	q := a.Request
	if err := formed(v); err != nil {
		return nil, err
	}
	if err := VolumeNameFree(v, q.Project, q.Name); err != nil {
		return nil, err
	}
	from, err := copied(v, &q)
	if a.Schedule != "" {
		from, _ = v.DataVolume(a.Schedule)
		q.Size, err = api.Quantity(from.SizeBytes), underWay(v, &from)
	}
	if err != nil {
		return nil, err
	}
	if err := v.DataQuota(model.DataVolume{Project: q.Project}, int64(q.Size)); err != nil {
		return nil, err
	}
	b := calendar.Booking{From: r.now, Until: heldUntil(v, expires), Amounts: model.DiskNeeds(int64(q.Size))}
	if err := quotaOf(v, q.Project, a.Owner, "", "", r.now).check(disksDemand(b.Amounts, r.now, cmp.Or(expires, fsm.Forever))); err != nil {
		return nil, noFit(err)
	}
	if err := checkClass(v, "storage", q.Storage); err != nil {
		return nil, err
	}
	if b.Host, err = placeVolume(v, r.inv.sync(v), b, q, &from, copySpaceForVolume(v, q, cmp.Or(expires, fsm.Forever).Sub(r.now))); err != nil {
		return nil, err
	}
	return r.keep(nil, landsAsVolume(a.ID, b)).with(fsm.VolumeCreate{Requested: a.Asked, ID: a.ID, Name: q.Name, Project: q.Project, Owner: a.Owner,
		Host: b.Host, SizeBytes: int64(q.Size), Expires: expires, From: from.ID, Backup: q.Backup, Scheduled: a.Schedule != "",
		Person: a.Person, BackupOf: a.BackupOf, By: a.By}), nil
}

// VolumeNameFree refuses a name that a data volume of the project has.
func VolumeNameFree(v *fsm.View, project, name string) error {
	if _, taken := v.DataVolumeByName(project, name); !taken {
		return nil
	}
	return &Refusal{Code: api.CodeConflict, Detail: fmt.Sprintf("project %s has a data volume named %s", project, name),
		Remedies: advice{{Text: "see it with vcnctl volume show " + name + ", or choose another name", Action: "see it, or choose another name", Command: "volume show " + name}}}
}

// landsAsVolume returns a data volume's booking, which is pending until the state has the volume.
func landsAsVolume(id string, b calendar.Booking) *pending {
	return &pending{bookings: []calendar.Booking{b}, landed: func(v *fsm.View) bool {
		_, ok := v.DataVolume(id)
		return ok
	}}
}

// copied returns the data volume that a new one becomes a copy of, if it names one, and gives the new
// one its size.
func copied(v *fsm.View, q *api.VolumeRequest) (model.DataVolume, error) {
	if q.From == "" {
		return model.DataVolume{}, nil
	}
	from, ok := VolumeByName(v, q.Project, q.From)
	if !ok {
		return from, invalid("there is no such data volume", []api.FieldError{{Field: "from", Value: q.From, Want: wantVolume(v, q.Project)}})
	}
	if err := underWay(v, &from); err != nil {
		return from, err
	}
	if size := api.Quantity(from.SizeBytes); q.Size == 0 {
		q.Size = size
	} else if q.Size < size {
		return from, invalid("", []api.FieldError{{Field: "size", Value: q.Size.Short(), Want: "at least " + size.Short() + ", which " + q.From + " has"}})
	}
	return from, nil
}

// heldUntil returns the time until which a data volume with this expiry is booked. That includes its undelete period.
func heldUntil(v *fsm.View, expires time.Time) time.Time {
	if expires.IsZero() {
		return fsm.Forever
	}
	return expires.Add(model.Turnaround + v.UndeletePeriod())
}

// expiryRefusal turns an error of api.VolumeExpiry into one that people can read.
func expiryRefusal(err error) error {
	var fe api.FieldError
	if errors.As(err, &fe) {
		return invalid("", []api.FieldError{fe})
	}
	return fmt.Errorf("read expiry: %w", err)
}

// VolumeSizeMax returns the size that a data volume can have on its host until it expires.
func (p *Planner) VolumeSizeMax(d model.DataVolume, expires, now time.Time) int64 {
	v, inv := p.snapshot()
	inv.Remove(v.BookingsOf(d.ID)...)
	free, _ := inv.Free(d.Location().Server(), now, heldUntil(v, expires))
	return free[calendar.Storage]
}

// newDataID returns a new id of a data volume: a disk's serial number has 20 characters.
func newDataID() (string, error) {
	var b [10]byte
	if _, err := rand.Read(b[:]); err != nil {
		return "", fmt.Errorf("make volume id: %w", err)
	}
	return "dv-" + strings.ToLower(base32.StdEncoding.EncodeToString(b[:])), nil
}

// volumesMissing refuses a specification that names data volumes which its project does not have,
// whose content is not there, or that cannot be mounted as it asks.
func volumesMissing(v *fsm.View, spec api.Spec) error {
	var errs []api.FieldError
	for i, m := range spec.Volumes {
		if d, ok := v.DataVolumeByName(spec.Project, m.Name); ok {
			// A cluster that has it already may still be changed.
			hasIt := slices.ContainsFunc(v.DataUsers(d), func(r model.Reservation) bool { return r.Name == spec.Name })
			if h, lost := v.ForgottenHost(LossOfVolume(v, &d).Host); lost && !hasIt {
				return &Refusal{Code: api.CodeConflict, Detail: fmt.Sprintf("the data volume %s is lost: its host %s was forgotten", d.Name, h.Name),
					Remedies: advice{api.Step("restore it from a backup%s, or name another data volume", api.Hint("vcnctl volume restore"))}}
			}
			if x, _ := v.TransferOf(&d); d.Filling && x.Failed != "" && !hasIt {
				return &Refusal{Code: api.CodeConflict, Detail: fmt.Sprintf("the data volume %s has no content, because its %s has failed: %s", d.Name, x.Purpose(), x.Failed),
					Remedies: advice{wording.Do("delete it and make it again, or name another data volume")}}
			}
			if d.SystemOf != "" && spec.Image != "" {
				return couldBootFrom(&d)
			}
			if !m.ReadOnly && isReadOnly(&d) {
				return snapshotIsReadOnly(i, m)
			}
			if m.ReadOnly && d.Unused && len(v.DataUsers(d)) == 0 {
				return &Refusal{Code: api.CodeConflict, Detail: "the data volume " + d.Name + " is blank, so there is nothing to read", Remedies: advice{wording.Do("mount it without :ro")}}
			}
			continue
		}
		errs = append(errs, api.FieldError{Field: fmt.Sprintf("volumes[%d].name", i), Value: m.Name, Want: wantVolume(v, spec.Project)})
	}
	if len(errs) == 0 {
		return nil
	}
	p := invalid("there is no such data volume", errs)
	p.Remedies = advice{wording.Run("make one", "volume create "+errs[0].Value+" --size 20GiB")}
	for _, d := range v.DeletedVolumes(spec.Project) {
		if api.OwnName(d.Name) == errs[0].Value {
			p.Remedies = advice{wording.Do("it was deleted"), wording.See("volume undelete "+d.Name, "takes it back")}
		}
	}
	return p
}

// isReadOnly reports whether a data volume is a snapshot. The state also records the original of a clone, until
// a cluster mounts the clone for writing. The name tells the two apart.
func isReadOnly(d *model.DataVolume) bool {
	return d.Origin != "" || d.IsSnapshot() && api.IsSnapshotName(d.Name)
}

// snapshotIsReadOnly refuses the mount m of a snapshot for writing. i is its index in the specification.
func snapshotIsReadOnly(i int, m api.VolumeMount) *Refusal {
	want := api.Textf("a read-only mount, %s:ro%s", m.Text(), api.Hint("readOnly: true"))
	if m.Mount == api.HomeMount {
		want = api.Words("a clone of it, because homes are written to")
	}
	p := invalid(m.Name+" is a snapshot, and snapshots are read-only", []api.FieldError{api.WrongField(fmt.Sprintf("volumes[%d]", i), m.Text(), want)})
	p.Remedies = advice{wording.Run("to write to its files, mount a clone", "volume clone "+m.Name+" NEW")}
	return p
}

// wantVolume names the data volumes of a project.
func wantVolume(v *fsm.View, project string) string {
	var names []string
	for _, d := range v.DataVolumes(project) {
		if d.GoneIndex == 0 {
			names = append(names, d.Name)
		}
	}
	if len(names) == 0 {
		return "a data volume of project " + project + ", which has none yet"
	}
	return "a data volume of project " + project + ": " + strings.Join(names[:min(len(names), 20)], ", ")
}

// behind returns the reservations that a draft must not overlap: those of the waitlist that were
// passed too often, and those that have one of its data volumes.
func (d *draft) behind(v *fsm.View, waiting waitlist) waitlist {
	out := waiting.starving().contenders(v)
	for _, c := range v.VolumeHolds(d.spec.Project, d.id, d.spec.Mounts()) {
		out = append(out, heldVolume(c))
	}
	return out
}

// heldVolume returns the time for which a reservation has a data volume, as a place in the waitlist
// that nobody may overlap.
func heldVolume(c fsm.VolumeClash) model.Reservation {
	return model.Reservation{Name: c.Reservation, State: api.StateBooked, Message: c.Error(),
		Wait: &model.Wait{Earliest: c.From, Latest: c.From, Length: c.Until.Sub(c.From)}}
}

// volumeError means that another reservation has a data volume in that slot.
type volumeError struct{ why string }

func (e *volumeError) Error() string { return e.why }

// Unwrap makes it a refusal like any other of placement, so that another slot is looked for.
func (e *volumeError) Unwrap() error { return &placement.NoFit{Reasons: []string{e.why}} }

func (e *volumeError) refusal() *Refusal {
	return &Refusal{Code: api.CodeNoFit, Detail: "a data volume is in use at that time", Causes: wording.Plain(e.why),
		short: &placement.NoFit{Reasons: []string{e.why}}, Remedies: advice{
			api.Step("ask for a slot before or after it%s, or wait for it%s", api.Hint("vcnctl when shows the next one"), api.Hint("reserve --wait-for"))}}
}

// untilVolumesTaken returns the latest end, at most to, that leaves the data volumes to the next
// reservation that has them.
func (w *changePlan) untilVolumesTaken(to time.Time) time.Time {
	for _, c := range w.v.VolumeHolds(w.r.Project, w.r.ID, w.r.Mounts()) {
		if end := c.From.Add(-w.times.grace - model.Turnaround); !end.Before(w.r.End) {
			to = earliest(to, end)
		}
	}
	return to
}

// volumesWanted names the reservations that need a data volume right after an end.
func (w *changePlan) volumesWanted(end time.Time) []string {
	var out []string
	for _, c := range w.v.VolumeHolds(w.r.Project, w.r.ID, w.r.Mounts()) {
		if last := c.From.Add(-w.times.grace - model.Turnaround); !last.Before(w.r.End) && last.Before(end.Add(time.Second)) {
			out = append(out, fmt.Sprintf("%s needs the data volume %s from %s", c.Reservation, c.Volume, w.clock(c.From)))
		}
	}
	return out
}

// volumesTaken refuses a slot of a reservation in which another one has a data volume of it.
func volumesTaken(v *fsm.View, r *model.Reservation, s slotTimes) error {
	var clash *fsm.VolumeClash
	if err := v.VolumeClash(r.Project, r.ID, r.Mounts(), s.provision, s.until()); errors.As(err, &clash) {
		p := (&volumeError{clash.Error()}).refusal()
		p.short = nil
		p.Remedies = advice{wording.Do("choose a slot before or after that, or change the other reservation")}
		if end := clash.From.Add(-s.grace - model.Turnaround); s.start.Equal(r.Start) && !end.Before(r.End) {
			p.Until = end.In(Zone(r.Zone)).Truncate(time.Second).Format(time.RFC3339)
			p.Remedies = advice{wording.Do("the longest possible end is " + p.Until)}
		}
		return p
	}
	return nil
}

// ChangeVolume returns the command that changes a data volume.
func ChangeVolume(v *fsm.View, d model.DataVolume, q api.VolumeChange, by string, now time.Time) (fsm.VolumeChange, error) {
	cmd := fsm.VolumeChange{ID: d.ID, Modified: d.Modified, SizeBytes: d.SizeBytes, Expires: d.Expires, By: by}
	if q.For != nil || q.Expires != nil {
		var life, expires string
		if q.For != nil {
			life = *q.For
		}
		if q.Expires != nil {
			expires = *q.Expires
		}
		var err error
		if cmd.Expires, err = api.VolumeExpiry(life, expires, now); err != nil {
			return cmd, expiryRefusal(err)
		}
	}
	if q.Size == nil {
		return cmd, nil
	}
	cmd.SizeBytes = int64(*q.Size)
	if cmd.SizeBytes < d.SizeBytes {
		return cmd, invalid("", []api.FieldError{{Field: "size", Value: q.Size.Short(), Want: "at least " + api.Quantity(d.SizeBytes).Short() + ", which it has: a data volume cannot become smaller"}})
	}
	return cmd, checkGrowth(v, &d, cmd.SizeBytes)
}
