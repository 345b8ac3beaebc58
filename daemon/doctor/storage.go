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
//
// Findings of the kind store:
//   - "cannot be reached, so none of its disks": The leader gets no answer from Ceph.
//   - "it cannot use the store": The site uses Ceph, and the `vcnd.yaml` of this host has no section `ceph`.
//   - "it opens no disk in Ceph": The host must reach all Ceph monitors from one source address, because vcn fences a
//     lost host by that address.
//   - "it votes and lacks the key of Ceph": If this host becomes the leader, it cannot manage the disks in Ceph.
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
			e.warn(api.Finding{Kind: api.FindingStore, Host: h.Name, Problem: "it votes and lacks the key of Ceph, so that store stands still while it leads"}.
				WithRemedy("give it %s, or keep it out of the Raft group: %s", api.Verbatim("ceph.keyring"), api.Verbatim("vcnctl host peer bar %s", h.Name)))
		}
	}
}

// room finds a store that is low on disk space, or that reports a warning.
//
// Findings of the kind store:
//   - "has only … left": The store has less than a tenth of its disk space free, and less than 200 GiB.
//   - "is nearly full": The store has less than a fiftieth of its disk space free, and less than 20 GiB. It accepts no
//     new disks.
//   - "the store … warns": The finding quotes a warning of the store, such as the health of Ceph.
func (e *exam) room(h *model.Host) {
	f := api.Finding{Kind: api.FindingStore}.
		WithRemedy("make room in its file system or pool, or move disks away: %s", api.Verbatim("vcnctl volume move"))
	switch left := api.Quantity(h.Room.FreeBytes); h.Room.Level {
	case api.RoomFull:
		e.warn(f.WithProblem("the store %s is nearly full, and takes no new disks: %s are left", h.Name, left))
	case api.RoomLow:
		e.warn(f.WithProblem("the store %s has only %s left", h.Name, left))
	}
	if h.Room.Warning != "" {
		f = f.WithProblem("the store %s warns: %s", h.Name, h.Room.Warning).WithRemedy("see docs/howto/host-storage.md#when-a-store-fills-up")
		if h.Shared {
			f = f.WithRemedy("see %s", api.Verbatim("ceph status"))
		}
		e.warn(f)
	}
}

// unknownVolumes finds the data that a restored state does not know.
//
// Findings of the kind unknown:
//   - "that the restored control state does not know": The listed volumes exist in a store, but the restored state has
//     no record of them. vcn keeps each one until you adopt or discard it.
func (e *exam) unknownVolumes() {
	var things []api.Text
	for _, o := range e.View.UnknownVolumes() {
		things = append(things, api.Textf("%s on %s: %s/%s, %s", o.ID, e.name(o.Host), cmp.Or(o.Label.Project, "?"), cmp.Or(o.Label.Name, "?"), api.Quantity(o.SizeBytes)))
	}
	if len(things) > 0 {
		e.find(api.Finding{Kind: api.FindingUnknown, Problem: "stores have " + wording.Count(len(things), "volume") + " that the restored control state does not know"}.
			WithThings(things).WithRemedy("take each back with %s, or discard it; %s leaves them", api.Verbatim("vcnctl volume adopt"), api.Verbatim("--fix")))
	}
}

// backups finds owners' schedules that are not kept, and backups that the repository has lost.
//
// Findings of the kind backup:
//   - "the backups of … are behind", "the last snapshot of … was not made": vcn could not keep the schedule of a
//     volume. Check the free disk space and the quota of the project.
func (e *exam) backups() {
	before := len(e.Findings)
	for _, d := range e.View.Scheduled() {
		name, f := d.Project+"/"+e.View.DataName(&d), api.Finding{Kind: api.FindingBackup}.WithRemedy("see %s", api.Verbatim("vcnctl volume show %s", e.View.DataName(&d)))
		if d.Deleted != nil {
			name, f = name+" (deleted)", f.WithRemedy("see %s", api.Verbatim("vcnctl volume list --deleted"))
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

// missingBackup returns the finding for a backup that is missing or damaged.
//
// Findings of the kind backup:
//   - "the backup … of", "is not in the repository any more": The latest backup of a volume is missing from the
//     repository, or needs damaged data.
func missingBackup(v *fsm.View, d *model.DataVolume, id string) api.Finding {
	remedy := "make a new one"
	if v.RepositoryCheck().Damage.Hits(id) {
		remedy = "repair the repository, and then " + remedy
	}
	return api.Finding{Kind: api.FindingBackup, Problem: fmt.Sprintf("the backup %.8s of %s/%s %s", id, d.Project, v.DataName(d), v.BackupFault(id))}.
		WithRemedy("%s: %s", remedy, api.Verbatim("vcnctl volume backup %s", v.DataName(d)))
}

// Repository returns the findings of a look at the repository of backups: its error, or the volumes whose latest backup it lacks.
//
// Findings of the kind backup:
//   - "the repository of backups cannot be read": The leader cannot list the backups. The finding quotes the error.
func Repository(v *fsm.View, missing []string, err error) (out []api.Finding) {
	if err != nil {
		return []api.Finding{api.Finding{Kind: api.FindingBackup, Problem: "the repository of backups cannot be read: " + err.Error()}.
			WithRemedy("check it with %s on a storage host", api.Verbatim("restic snapshots"))}
	}
	for _, id := range missing {
		if d, ok := v.DataVolume(id); ok && d.BackupMissing == "" {
			out = append(out, missingBackup(v, &d, d.SavedAs))
		}
	}
	return out
}

// Prune returns the finding for the error of the last prune, if it had one.
//
// Findings of the kind backup:
//   - "the repository of backups cannot be pruned": Deleted backups still take disk space. If pruning needs more than
//     an hour, run `restic prune` yourself. The finding stays until vcn tries again.
func Prune(err error) []api.Finding {
	if err == nil {
		return nil
	}
	return []api.Finding{api.Finding{Kind: api.FindingBackup, Problem: "the repository of backups cannot be pruned: " + err.Error()}.
		WithRemedy("run %s on a storage host; vcn tries again within six hours", api.Verbatim("restic prune"))}
}

func (e *exam) age(d *model.DataVolume) string {
	if d.Saved.IsZero() {
		return "it has none"
	}
	return fmt.Sprintf("the last good one is %s old", api.FormatDuration(e.Now.Sub(d.Saved).Truncate(time.Minute)))
}
