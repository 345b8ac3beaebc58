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
		if roomIsShort(&own) || spaceLeft(v, &own) < copyBytes(v, &d, &own)+spaceForBackups(v, &own) {
			return nil, noSpace(v, "its store has too little free disk space for a snapshot")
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
	return nil, noSpace(v, "no store has enough free disk space for the copy that a backup reads")
}

// noSpace returns the refusal of a copy that lacks disk space. While another backup of the site is under way, the copy
// only waits, because that backup will give its space back.
func noSpace(v *fsm.View, detail string) error {
	if slices.ContainsFunc(v.Transfers(), isSiteBackup) {
		return &Refusal{Code: api.CodeConflict, Detail: "it waits for the disk space that another backup uses"}
	}
	return &Refusal{Code: api.CodeNoFit, Detail: detail}
}

func isSiteBackup(x model.Transfer) bool {
	return x.Spare && x.Kind == model.TransferBackup && x.Active()
}

func roomIsShort(h *model.Host) bool {
	return h.Room.Level == api.RoomLow || h.Room.Level == api.RoomFull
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

// spaceForBackups returns the disk space that the site's snapshots must leave on a store, so that each of its volumes
// can be backed up.
func spaceForBackups(v *fsm.View, h *model.Host) int64 { return copySpaceOf(v, "").on(h.ID, 0) }

// siteSnapshotBytes returns the size of the site's snapshots on each store.
func siteSnapshotBytes(v *fsm.View) map[string]int64 {
	out := map[string]int64{}
	for _, s := range v.SpareSnapshots() {
		out[s.Location().Server()] += s.SizeBytes
	}
	return out
}

// siteSnapshotPurges returns the site's snapshots whose store needs their disk space now, the oldest first. Nobody knows
// how much a thin snapshot takes, so a store loses only one between two measurements. measured is that of Purges.
func siteSnapshotPurges(v *fsm.View, now time.Time, measured func(host string) bool) (out []fsm.VolumeDelete) {
	eased := map[string]bool{}
	for _, s := range v.SpareSnapshots() {
		h, _ := v.Host(s.Location().Server())
		of, _ := v.DataVolume(s.Origin)
		switch {
		case h.Status != model.HostAlive || v.BeingRead(&s):
			continue
		case storeFull(h) != "" && !eased[h.ID] && measured(h.ID):
		case h.MustBeEmpty() && !h.DrainsOnlyForReboot() && !of.Location().On(h.ID):
		default:
			continue
		}
		eased[h.ID] = true
		out = append(out, fsm.VolumeDelete{ID: s.ID, Purge: true, Cause: api.CauseRoom, Modified: s.Modified})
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
