package present

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/daemon/rights"
	"vcn/fsm"
	"vcn/fsm/model"
)

// HomesOnFrontend says why some homes are no volume.
const HomesOnFrontend = "they are on the disk of its frontend, and can have neither snapshot nor backup"

// Volume shows a data volume with the reservations that name it.
func (pr *Presenter) Volume(d model.DataVolume) api.Volume {
	owners := pr.v.VolumeOwnership(&d)
	out := api.Volume{ID: d.ID, Name: pr.v.DataName(&d), Project: d.Project, Owner: owners.Owner, Size: api.Quantity(d.SizeBytes), SizeBytes: d.SizeBytes,
		Host: pr.HostName(d.Location().Server()), State: api.VolumeFree, Uses: []api.VolumeUse{}, Created: d.Created, Expires: timeOrNil(d.Expires),
		Storage: pr.host(d.Location().Server()).class, Safety: pr.safety(&d), SavedAs: d.SavedAs, Snapshots: showSchedule(d.Snapshots), Backups: showSchedule(d.Backups),
		Blank: d.Unused, FormerIDs: d.Former, Person: d.Person, Shared: owners.Shared}
	if out.OwnerName, out.CoOwners = pr.owners(owners); pr.hidesPeople(d.Project) {
		out.OwnerName = ""
	}
	if pr.reader != nil {
		out.May = rights.OnVolume(pr.v, *pr.reader, &d)
	}
	if d.Person != "" && !pr.hidesPeople(d.Project) {
		out.PersonName = rights.PersonName(pr.v, d.Person)
	}
	if of, ok := pr.v.DataVolume(d.Origin); ok {
		out.SnapshotOf = &api.Original{ID: of.ID, Name: cmp.Or(d.Original.Name, pr.v.DataName(&of)), Scheduled: true}
	} else if d.Original.ID != "" {
		out.SnapshotOf = &d.Original
	}
	if d.Origin != "" && d.Named() {
		out.KeptUntil, out.Expires = timeOrNil(d.KeptUntil), cmp.Or(pr.snapshotExpiry(&d), out.Expires)
	}
	if d.Recoverable() {
		out.Deleted = &api.Deletion{Time: d.Deleted.At, Cause: d.Deleted.Cause, Message: d.Deleted.Why, Copying: pr.v.Copying(&d)}
	}
	if x, ok := pr.v.TransferOf(&d); ok && (x.Active() || x.Failed != "") {
		out.Transfer = pr.v.ShowTransfer(&x)
		out.Message = out.Transfer.Text()
	}
	for _, r := range pr.usersOf(&d) {
		out.Uses = append(out.Uses, api.VolumeUse{ID: r.ID, Name: r.Name, State: r.State, Start: r.Start, End: r.End})
	}
	if r, ok := pr.v.Reservation(d.Reservation); ok {
		out.Reservation, out.State = r.Name, api.VolumeUsed
		out.NeedsRestart = !pr.v.CanHotplug(&r.Nodes[0])
	}
	o, reported := pr.v.DiskReport(&d.Disk)
	h, down := pr.v.Outage(d.Location())
	switch lost := pr.v.DataLost(d); {
	case !d.Present():
		out.State = api.VolumeDeleting
	case d.Lost():
		out.State, out.Lost = api.VolumeUnavailable, true
		out.Message, out.Parts = api.Textf("it is lost: %s", pr.v.LossText(&d)).Fields()
	case lost != "":
		out.State, out.Lost, out.Message = api.VolumeUnavailable, true, "it is lost: "+lost
	case down:
		out.State, out.Message = api.VolumeUnavailable, "host "+h.Name+" is "+h.Status
	case d.Filling && out.Transfer != nil && out.Transfer.Failed:
		out.State = api.VolumeUnavailable
	case d.Filling || !d.Made && d.Reservation == "":
		out.State = api.VolumeCreating
	}
	if reported && o.Message != "" && out.Message == "" {
		out.Message = o.Message
	}
	if to, ok := pr.v.DataCopy(d); ok && out.Message == "" {
		out.Message = "it is being copied to " + to.Name
	}
	if d.BackupMissing != "" && out.Message == "" {
		out.Message = fmt.Sprintf("its backup %.8s %s", d.BackupMissing, pr.v.BackupFault(d.BackupMissing))
	}
	if out.SiteSnapshot = d.GivesWay(); out.SiteSnapshot && out.Message == "" {
		out.Message = "the site's: it counts for no quota, and is deleted early only if its store is full"
	}
	if d.Overdue && d.Deleted == nil && out.Message == "" {
		out.Message = "it has expired, and is deleted when no reservation names it any more"
	}
	return out
}

// snapshotExpiry returns when the leader will delete a scheduled snapshot, or nil if that is not known yet.
func (pr *Presenter) snapshotExpiry(s *model.DataVolume) *time.Time {
	if pr.expiries[s.Origin] == nil {
		pr.expiries[s.Origin] = pr.v.SnapshotExpiries(s.Origin)
	}
	at, expires := pr.expiries[s.Origin][s.ID]
	if !expires || s.KeptUntil.IsZero() {
		return nil
	}
	return new(pr.v.Postponed(s.Created, at))
}

// usersOf returns the reservations that name a data volume. It reads those of each project once.
func (pr *Presenter) usersOf(d *model.DataVolume) []*model.Reservation {
	if pr.users[d.Project] == nil {
		pr.users[d.Project] = pr.v.VolumeUsers(d.Project)
	}
	return pr.users[d.Project].Of(d)
}

// copies returns how many copies the disks at a location have; 0 if there is no such store.
func (pr *Presenter) copies(l model.Location) int { return pr.host(l.Server()).copies }

func (pr *Presenter) safety(d *model.DataVolume) api.Safety {
	if d.Lost() { // it may have its new place already
		return api.Safety{Saved: timeOrNil(d.Saved)}
	}
	return api.Safety{Copies: pr.copies(d.Location()), Saved: timeOrNil(d.Saved)}
}

// data lists the homes of a reservation, and its data volumes.
func (pr *Presenter) data(r *model.Reservation) (out []api.ClusterData) {
	if !r.Live() {
		return nil
	}
	if d, ok := pr.v.HomeDisk(r); ok && d.Of != "" {
		out = append(out, pr.clusterData(&d, api.VolumeMount{Name: api.HomesName(r.Name), Mount: api.HomeMount}))
	} else if r.Placed() && !r.HomesApart() {
		out = append(out, api.ClusterData{Name: api.HomesName(r.Name), Mount: api.HomeMount, Safety: api.Safety{Copies: pr.copies(r.Nodes[0].Location())}, Note: HomesOnFrontend})
	}
	for _, m := range r.Mounts() {
		if d, ok := pr.v.DataVolumeByName(r.Project, m.Name); ok {
			out = append(out, pr.clusterData(&d, m))
		}
	}
	return out
}

func (pr *Presenter) clusterData(d *model.DataVolume, m api.VolumeMount) api.ClusterData {
	out := api.ClusterData{Name: m.Name, Mount: m.Mount, ReadOnly: m.ReadOnly, Safety: pr.safety(d),
		Snapshots: showSchedule(d.Snapshots), Backups: showSchedule(d.Backups)}
	if d.Lost() {
		out.Lost, out.LostParts = pr.v.LossText(d).Fields()
		out.ChooseBy = timeOrNil(d.Loss.ChooseBy)
	}
	return out
}

func showSchedule(s model.Schedule) *api.VolumeSchedule {
	if s.Every == 0 {
		return nil
	}
	return &api.VolumeSchedule{Every: api.FormatDuration(s.Every), Keep: s.Keep, Missed: s.Missed, Site: s.Site}
}

// UnknownVolumes returns the data that stores have, and that the state does not know.
func (pr *Presenter) UnknownVolumes() []api.UnknownVolume {
	var out []api.UnknownVolume
	for _, o := range pr.v.UnknownVolumes() {
		u := api.UnknownVolume{ID: o.ID, Host: pr.HostName(o.Host), Name: o.Label.Name, Project: o.Label.Project, Size: api.Quantity(o.SizeBytes), SizeBytes: o.SizeBytes}
		if d, ok := pr.v.DataVolume(o.ID); ok {
			u.Message = fmt.Sprintf("%s on %s has the same id, and may have another content", pr.v.DataName(&d), pr.HostName(d.Location().Server()))
		}
		out = append(out, u)
	}
	slices.SortStableFunc(out, func(a, b api.UnknownVolume) int {
		return cmp.Or(cmp.Compare(a.Project, b.Project), cmp.Compare(a.Name, b.Name))
	})
	return out
}

// homesSnapshots lists the snapshots of its own homes that a reservation has read-only.
func homesSnapshots(v *fsm.View, r *model.Reservation) (out []api.HomesSnapshot) {
	for _, m := range r.Spec.Volumes {
		if !m.ReadOnly {
			continue
		}
		d, _ := v.DataVolumeByName(r.Project, m.Name)
		homes, ok := v.DataVolumeByName(r.Project, r.Spec.HomeVolume())
		if !ok || r.Spec.HomeVolume() == "" {
			homes, ok = v.HomeDisk(r)
		}
		if of := cmp.Or(d.Origin, d.Original.ID); ok && (of == homes.ID || slices.Contains(homes.Former, of)) {
			out = append(out, api.HomesSnapshot{Name: m.Name, Mount: m.Mount, Created: d.Created})
		}
	}
	return out
}

// otherMounts returns the data volumes of a cluster that are neither its homes nor their snapshots.
func otherMounts(r *model.Reservation, snapshots []api.HomesSnapshot) []api.VolumeMount {
	return slices.DeleteFunc(slices.Clone(r.Spec.Volumes), func(m api.VolumeMount) bool {
		return m.Mount == api.HomeMount || slices.ContainsFunc(snapshots, func(s api.HomesSnapshot) bool { return s.Name == m.Name })
	})
}

// BackupCheck returns what the checks of the repository of backups have found.
func BackupCheck(c model.RepositoryCheck) api.BackupCheck {
	out := api.BackupCheck{Asked: timeOrNil(c.Asked), Tried: timeOrNil(c.Tried), Failure: c.Failure, Read: timeOrNil(c.Read), Part: c.Part, Parts: c.Parts}
	if d := c.Damage; d != nil {
		out.Damage = &api.BackupDamage{Summary: d.Summary(), Cause: d.Cause, Packs: d.Packs, Backups: d.Backups, Volumes: d.Volumes}
	}
	return out
}
