package doctor

import (
	"cmp"
	"fmt"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
)

// stores finds stores that are down or nearly full, and hosts that cannot use the shared one.
func (e *exam) stores() {
	for store := range e.View.SharedStores() {
		switch store.Status {
		case model.HostDead:
			e.alarm(api.Finding{Kind: api.FindingStore, Problem: "the store " + store.Name + " cannot be reached, so none of its disks is made, moved or handed over",
				Remedy: "see the warning of the host that leads, and ceph status"})
		case model.HostAlive:
			e.room(store)
			for _, h := range e.hosts {
				if h.StoreAddr == "" {
					e.warn(api.Finding{Kind: api.FindingStore, Host: h.Name, Problem: "it cannot use the store " + store.Name, Remedy: "give its vcnd.yaml the section ceph, and restart vcnd"})
				}
			}
		}
	}
	for _, h := range e.hosts {
		if h.Status == model.HostAlive {
			e.room(&h)
		}
		if h.NoFence != "" {
			e.warn(api.Finding{Kind: api.FindingStore, Host: h.Name, Problem: "it opens no disk in Ceph, and gets no new nodes: " + h.NoFence,
				Remedy: "give all its routes to the monitors one source address; see docs/howto/ceph.md#one-source-address"})
		}
		if h.NoStoreKey && e.Members[h.ID].Votes {
			e.warn(api.Finding{Kind: api.FindingStore, Host: h.Name, Problem: "it votes and lacks the key of Ceph, so that store stands still while it leads",
				Remedy: "give it ceph.keyring, or keep it out of the Raft group: vcnctl host peer bar " + h.Name})
		}
	}
}

func (e *exam) room(h *model.Host) {
	f := api.Finding{Kind: api.FindingStore, Remedy: "make room in its file system or pool, or move disks away: vcnctl volume move"}
	switch left := api.Quantity(h.Room.FreeBytes).Short(); h.Room.Level {
	case api.RoomFull:
		f.Problem = "the store " + h.Name + " is nearly full, and takes no new disks: " + left + " are left"
		e.warn(f)
	case api.RoomLow:
		f.Problem = "the store " + h.Name + " has only " + left + " left"
		e.warn(f)
	}
	if h.Room.Warning != "" {
		f.Problem, f.Remedy = "the store "+h.Name+" warns: "+h.Room.Warning, "see docs/howto/host-storage.md"
		if h.Shared {
			f.Remedy = "see ceph status"
		}
		e.warn(f)
	}
}

// unknownVolumes finds the data that a restored state does not know.
func (e *exam) unknownVolumes() {
	var things []string
	for _, o := range e.View.UnknownVolumes() {
		things = append(things, fmt.Sprintf("%s on %s: %s/%s, %s", o.ID, e.name(o.Host), cmp.Or(o.Label.Project, "?"), cmp.Or(o.Label.Name, "?"), api.Quantity(o.SizeBytes).Short()))
	}
	if len(things) > 0 {
		e.find(api.Finding{Kind: api.FindingUnknown, Things: things, Problem: "stores have " + wording.Count(len(things), "volume") + " that the restored control state does not know",
			Remedy: "take each back with vcnctl volume adopt, or discard it; --fix leaves them"})
	}
}

// backups finds owners' schedules that are not kept, and backups that the repository has lost.
func (e *exam) backups() {
	before := len(e.Findings)
	for _, d := range e.View.Scheduled() {
		name, f := d.Project+"/"+e.View.DataName(&d), api.Finding{Kind: api.FindingBackup, Remedy: "see vcnctl volume show " + e.View.DataName(&d)}
		if d.Deleted != nil {
			name, f.Remedy = name+" (deleted)", "see vcnctl volume list --deleted"
		}
		late := !d.Saved.IsZero() && !d.HasRecentBackup(e.Now)
		if d.Backups.Every > 0 && !d.Backups.Site && (late || d.Backups.Missed != "") {
			f.Problem = "the backups of " + name + " are behind: " + e.age(&d) + "; " + cmp.Or(d.Backups.Missed, "the next one is not done yet")
			e.find(f)
		}
		if d.Snapshots.Missed != "" && !d.Snapshots.Site {
			f.Problem = "the last snapshot of " + name + " was not made: " + d.Snapshots.Missed
			e.find(f)
		}
	}
	for _, d := range e.View.BackedUp() {
		if d.BackupMissing != "" {
			e.find(missingBackup(e.View, &d, d.BackupMissing))
		}
	}
	if len(e.Findings) > before {
		e.summarize("snapshots or backups are missing")
	}
}

func missingBackup(v *fsm.View, d *model.DataVolume, id string) api.Finding {
	remedy := "make a new one: vcnctl volume backup " + v.DataName(d)
	if v.RepositoryCheck().Damage.Hits(id) {
		remedy = "repair the repository, and then " + remedy
	}
	return api.Finding{Kind: api.FindingBackup, Problem: fmt.Sprintf("the backup %.8s of %s/%s %s", id, d.Project, v.DataName(d), v.BackupFault(id)), Remedy: remedy}
}

// Repository returns the findings of a look at the repository of backups: its error, or the volumes whose latest backup it lacks.
func Repository(v *fsm.View, missing []string, err error) (out []api.Finding) {
	if err != nil {
		return []api.Finding{{Kind: api.FindingBackup, Problem: "the repository of backups cannot be read: " + err.Error(), Remedy: "check it with restic snapshots on a storage host"}}
	}
	for _, id := range missing {
		if d, ok := v.DataVolume(id); ok && d.BackupMissing == "" {
			out = append(out, missingBackup(v, &d, d.SavedAs))
		}
	}
	return out
}

// Prune returns the finding for the error of the last prune, if it had one.
func Prune(err error) []api.Finding {
	if err == nil {
		return nil
	}
	return []api.Finding{{Kind: api.FindingBackup, Problem: "the repository of backups cannot be pruned: " + err.Error(),
		Remedy: "run restic prune on a storage host; vcn tries again within six hours"}}
}

func (e *exam) age(d *model.DataVolume) string {
	if d.Saved.IsZero() {
		return "it has none"
	}
	return fmt.Sprintf("the last good one is %s old", api.FormatDuration(e.Now.Sub(d.Saved).Truncate(time.Minute)))
}
