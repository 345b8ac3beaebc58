package plan

import (
	"cmp"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
)

// deletedBytes returns the size of the deleted volumes of each store.
func deletedBytes(v *fsm.View) map[string]int64 {
	out := map[string]int64{}
	for _, d := range v.DeletedVolumes("") {
		out[d.Location().Server()] += d.SizeBytes
	}
	return out
}

// Purges returns the deletions that are due: of the site's snapshots whose store needs their disk space, and of deleted
// volumes that have waited too long for their last copy. measured reports whether a store has measured its free space since
// it last lost a snapshot.
func Purges(v *fsm.View, now time.Time, measured func(host string) bool) []fsm.VolumeDelete {
	out := siteSnapshotPurges(v, now, measured)
	for _, d := range v.DeletedVolumes("") {
		h, _ := v.Host(d.Location().Server())
		waitedTooLong := d.Overdue && now.Sub(d.Deleted.At) >= fsm.LastCopyWait && !v.Reprieves(d.Deleted.At)
		if waitedTooLong && !v.BeingRead(&d) && h.Status == model.HostAlive {
			out = append(out, fsm.VolumeDelete{ID: d.ID, Purge: true, Cause: api.CauseExpired, Modified: d.Modified})
		}
	}
	return out
}

// expiryKeptMin keeps a volume that is taken back from expiring before its owner can use it.
const expiryKeptMin = 24 * time.Hour

// Undelete asks that a deleted volume is taken back.
type Undelete struct{ ID, Name, By string }

func (a *Undelete) propose(r *round) (*Proposal, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	v := r.state.View()
	d, ok := v.DataVolume(a.ID)
	if !ok || !d.Recoverable() {
		return nil, &Refusal{Code: api.CodeNotFound, Detail: "the volume cannot be taken back any more", Remedies: advice{wording.See("events", "says why, and vcnctl volume backups lists its backups")}}
	}
	if v.OldNodeMayWrite(&d) {
		return nil, oldNodeMayWrite(v, &d)
	}
	if err := VolumeNameFree(v, d.Project, a.Name); err != nil {
		return nil, err
	}
	cmd := fsm.VolumeUndelete{ID: d.ID, Name: a.Name, By: a.By}
	if d.Deleted.Expires.Sub(r.now) > expiryKeptMin {
		cmd.Expires = d.Deleted.Expires
	}
	inv := r.inv.sync(v).Clone()
	inv.Remove(v.BookingsOf(d.ID)...)
	fits := func() bool {
		free, _ := inv.Free(d.Location().Server(), r.now, heldUntil(v, cmd.Expires))
		return free[calendar.Storage] >= d.SizeBytes
	}
	// If its store is booked up later, it comes back for a shorter time, in which it can be copied. It was promised that it
	// can come back, so the shortest time may overbook the store.
	for life := min(cmp.Or(cmd.Expires, fsm.Forever).Sub(r.now), api.VolumeLifeMax); !cmd.Overbook && !fits(); {
		life = max(life/2, expiryKeptMin)
		cmd.Expires = r.now.Add(life).Truncate(time.Minute)
		cmd.Overbook = life == expiryKeptMin && !fits()
	}
	return r.keep(nil, nil).with(cmd), nil
}
