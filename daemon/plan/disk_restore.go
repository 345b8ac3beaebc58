package plan

import (
	"cmp"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
)

// Restore asks that a data volume is restored in place.
type Restore struct {
	Volume string            // id
	Source api.VolumeRequest // its From, or its Backup with the Size; and Storage
	Asked  model.Requested
	By     string

	BackupOf string // id of the volume that Source.Backup was made of
}

func (a *Restore) propose(r *round) (*Proposal, error) {
	id, err := newDataID()
	if err != nil {
		return nil, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	v, q := r.state.View(), a.Source
	d, from, err := volumeAndSource(v, a.Volume, &q, restorable)
	if err != nil {
		return nil, err
	} else if from.ID == d.ID {
		return nil, invalid("", []api.FieldError{api.WrongField("from", q.From,
			api.Textf("a snapshot of it%s", api.Hint("vcnctl volume list shows them")))})
	}
	if own, _ := v.Host(d.Location().Server()); q.Storage == "" && checkClass(v, "storage", own.Class()) == nil {
		q.Storage = own.Class()
	}
	b := calendar.Booking{From: r.now, Until: fsm.Forever, Amounts: model.DiskNeeds(d.SizeBytes)}
	cmd := fsm.VolumeCreate{Requested: a.Asked, ID: id, Name: d.Name, Project: d.Project, Owner: d.Owner, SizeBytes: d.SizeBytes,
		From: from.ID, Backup: q.Backup, BackupOf: a.BackupOf, Replaces: d.ID, By: a.By}
	if !d.Expires.IsZero() {
		cmd.Expires = latest(d.Until.Add(-model.Turnaround), r.now.Add(api.VolumeLifeMin))
		b.Until = heldUntil(v, cmd.Expires)
	}
	if b.Host, err = placeVolume(v, r.inv.sync(v), b, q, &from, storeFilter{}); err != nil {
		return nil, err
	}
	cmd.Host = b.Host
	return r.keep(nil, landsAsVolume(id, b)).with(cmd), nil
}

// volumeCheck says why a data volume cannot get new content of a size.
type volumeCheck func(v *fsm.View, d *model.DataVolume, size api.Quantity) error

// volumeAndSource returns the data volume that is to get new content, and the one that q copies, if any.
func volumeAndSource(v *fsm.View, id string, q *api.VolumeRequest, check volumeCheck) (d, from model.DataVolume, err error) {
	d, ok := v.DataVolume(id)
	if !ok || !d.Present() {
		return d, from, &Refusal{Code: api.CodeNotFound, Detail: "the data volume is deleted"}
	}
	from, err = copied(v, q)
	return d, from, cmp.Or(check(v, &d, q.Size), err, checkClass(v, "storage", q.Storage))
}

// restorable refuses a data volume that cannot take another content of this size now.
func restorable(v *fsm.View, d *model.DataVolume, size api.Quantity) error {
	if r, own := v.Reservation(d.Of); own {
		return &Refusal{Code: api.CodeConflict, Detail: "the homes of " + r.Name + " are no data volume",
			Remedies: advice{api.Step("make them one%s, park the cluster, and restore that", api.Hint("vcnctl change %s --keep-homes-as NAME", r.Name))}}
	}
	if r, used := v.Reservation(d.Reservation); used && v.DataLost(*d) == "" && !d.Filling {
		free := api.Textf("park it%s", api.Hint("vcnctl park %s", r.Name))
		if r.OnDemand() {
			free = api.Textf("end it%s", api.Hint("vcnctl release %s", r.Name))
		}
		return &Refusal{Code: api.CodeConflict, Detail: "cluster " + r.Name + " uses the data volume " + d.Name,
			Remedies: advice{api.Step("%s, or restore under a new name", free)}}
	}
	if int64(size) > d.SizeBytes {
		return &Refusal{Code: api.CodeConflict, Detail: "the data volume " + d.Name + " is smaller than the " + size.Short() + " that are to be restored",
			Remedies: advice{{Text: "make it larger with vcnctl volume resize, or restore under a new name", Action: "make it larger, or restore under a new name", Command: "volume resize"}}}
	}
	return transferring(v, d)
}
