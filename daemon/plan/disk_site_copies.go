package plan

import (
	"cmp"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
)

// The copies of the site's schedules book no capacity. Disks are thin, so what counts is the free disk space that a store
// has measured. A backup comes before a snapshot, and a running cluster before both: its writes stop when its store is full.

// SiteCopy asks for a copy by a schedule of the site.
type SiteCopy struct {
	Volume, Kind string
	Name         string // of a snapshot
	By           string
}

func (a *SiteCopy) propose(r *round) (*Proposal, error) {
	id, err := newDataID()
	if err != nil {
		return nil, err
	}
	v := r.state.View()
	d, ok := v.DataVolume(a.Volume)
	if !ok || !d.Present() || !d.Schedule(a.Kind).Site {
		return nil, ErrNothingToDo
	}
	if err := underWay(v, &d); err != nil {
		return nil, err
	}
	own, _ := v.Host(d.Location().Server())
	if own.Status != model.HostAlive {
		return nil, &Refusal{Code: api.CodeConflict, Detail: "its store does not answer"}
	}
	if a.Kind == model.TransferSnapshot {
		if why := unusable(own); why != "" {
			return nil, &Refusal{Code: api.CodeConflict, Detail: "its store cannot be used: " + why}
		}
		if copyBytes(v, &d, &own) > spaceForSnapshots(v, &own) {
			return nil, noSpace(v, own.ID, r.now, "its store has too little free disk space for a snapshot")
		}
		return r.keep(nil, nil).with(fsm.VolumeCreate{ID: id, Name: a.Name, Project: d.Project, Owner: d.Owner, Host: own.ID,
			SizeBytes: d.SizeBytes, From: d.ID, Scheduled: true, By: a.By}), nil
	}
	for _, h := range append([]model.Host{own}, stores(v)...) {
		usable := !h.NoBackups && cmp.Or(unusable(h), storeFull(h), cannotHold(&h, d.SizeBytes)) == ""
		if usable && spaceLeft(v, &h) >= copyBytes(v, &d, &h) {
			return r.keep(nil, nil).with(fsm.VolumeBackup{ID: id, Volume: d.ID, Host: h.ID, Scheduled: true, By: a.By}), nil
		}
	}
	if why := unusable(own); why != "" {
		return nil, &Refusal{Code: api.CodeConflict, Detail: "its store cannot be used (" + why + "), and no other store can take the copy that a backup reads"}
	}
	return nil, noSpace(v, own.ID, r.now, "no store has enough free disk space for the copy that a backup reads")
}

// noSpace returns the refusal of a copy that lacks disk space. The copy only waits if its store is about to get space back,
// from a backup that ends or from an old snapshot.
func noSpace(v *fsm.View, store string, now time.Time, detail string) error {
	h, _ := v.Host(store)
	space := spaceForSnapshots(v, &h)
	backupEnds := slices.ContainsFunc(v.Transfers(), func(x model.Transfer) bool { return isSiteBackup(x) && x.To == store })
	snapshotGoes := slices.ContainsFunc(v.DataRecords(), func(s model.DataVolume) bool {
		return s.GivesWay() && s.Location().On(store) && (!s.Present() || isOldAndInTheWay(v, &s, &h, space, now))
	})
	if backupEnds || snapshotGoes {
		return &Refusal{Code: api.CodeConflict, Detail: "it waits for the disk space that another copy uses"}
	}
	return &Refusal{Code: api.CodeNoFit, Detail: detail}
}

func isSiteBackup(x model.Transfer) bool {
	return x.Spare && x.Kind == model.TransferBackup && x.Active()
}

// copyBytes returns the most disk space that a new copy of a volume takes on a store.
func copyBytes(v *fsm.View, d *model.DataVolume, to *model.Host) int64 {
	own, _ := v.Host(d.Location().Server())
	if own.ID == to.ID && own.SharesBlocks {
		return 0
	}
	return d.SizeBytes
}

// spaceLeft returns the disk space that a store will have left when the copies that are being written to it are whole.
// For a store that has not measured, it assumes that all disks are full.
func spaceLeft(v *fsm.View, h *model.Host) int64 {
	free := h.Room.FreeBytes
	if h.Room.Level == "" {
		free = h.Capacity()[calendar.Storage] - v.Used(h.ID)[calendar.Storage]
		if !h.SharesBlocks {
			free -= siteSnapshotBytes(v)[h.ID]
		}
	}
	for _, x := range v.Transfers() {
		if d, ok := v.DataVolume(x.Volume); ok && x.Spare && x.To == h.ID && x.Active() {
			free -= copyBytes(v, &d, h)
		}
	}
	return max(free, 0)
}

// spaceForSnapshots returns the disk space that the site's snapshots may still take on a store. They leave enough for a
// backup of each of its volumes. The result is negative if the store is to get no snapshots at all.
func spaceForSnapshots(v *fsm.View, h *model.Host) int64 {
	if h.Room.Level == api.RoomLow || h.Room.Level == api.RoomFull {
		return -1
	}
	return spaceLeft(v, h) - copySpaceOf(v, "").on(h.ID, 0)
}

// isOldAndInTheWay reports whether the retention of a snapshot is over, and its store lacks the space for a newer one.
// space is the store's spaceForSnapshots.
func isOldAndInTheWay(v *fsm.View, s *model.DataVolume, store *model.Host, space int64, now time.Time) bool {
	return !now.Before(s.KeptUntil) && !v.Reprieves(s.Created) && copyBytes(v, s, store) > space
}

// siteSnapshotBytes returns the size of the site's snapshots on each store.
func siteSnapshotBytes(v *fsm.View) map[string]int64 {
	out := map[string]int64{}
	for _, s := range v.SpareSnapshots() {
		out[s.Location().Server()] += s.SizeBytes
	}
	return out
}

// siteSnapshotPurges returns the site's snapshots whose store needs their disk space now, the oldest first. Only a full store
// loses one before its retention is over. Nobody knows how much a thin snapshot takes, so a store loses only one between
// two measurements. measured is that of Purges.
func siteSnapshotPurges(v *fsm.View, now time.Time, measured func(host string) bool) (out []fsm.VolumeDelete) {
	eased, space := map[string]bool{}, map[string]int64{}
	for _, s := range v.SpareSnapshots() {
		h, _ := v.Host(s.Location().Server())
		if h.Status != model.HostAlive || eased[h.ID] || !s.Made {
			continue
		}
		if _, known := space[h.ID]; !known {
			space[h.ID] = spaceForSnapshots(v, &h)
		}
		inTheWay := storeFull(h) != "" || isOldAndInTheWay(v, &s, &h, space[h.ID], now)
		if inTheWay && !v.BeingRead(&s) && measured(h.ID) {
			eased[h.ID] = true
			out = append(out, fsm.VolumeDelete{ID: s.ID, Purge: true, Cause: api.CauseRoom, Modified: s.Modified})
		}
	}
	return out
}

// BackupsInTheWay returns the cancellations of the site's backups on stores that are full, one for each store.
func BackupsInTheWay(v *fsm.View) (out []fsm.TransferCancel) {
	eased := map[string]bool{}
	for _, x := range v.Transfers() {
		if h, _ := v.Host(x.To); isSiteBackup(x) && storeFull(h) != "" && !eased[h.ID] {
			eased[h.ID] = true
			out = append(out, fsm.TransferCancel{ID: x.ID, By: "the site, because its store is full"})
		}
	}
	return out
}
