package rights

import (
	"cmp"
	"fmt"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// OnVolume returns what a caller may do with a data volume.
func OnVolume(v *fsm.View, who caller.Caller, d *model.DataVolume) api.VolumeRights {
	may := OnBackup(who, v.VolumeOwnership(d))
	may.Mount = who.May(caller.MountVolume, d.Project) && v.MayMount(who, d)
	may.Enlarge = may.Change || who.May(caller.EnlargeHome, caller.Site) && v.HoldsHomes(d)
	if who.Person != "" && who.May(caller.Book, d.Project) {
		may.Open = v.HasFiles(d, who.Person)
	}
	return may
}

// OnBackup returns what a caller may do with the volume of a backup, as far as its ownership alone decides.
func OnBackup(who caller.Caller, o caller.Ownership) api.VolumeRights {
	return api.VolumeRights{
		Mount:        who.MayDo(caller.MountVolume, o),
		Change:       who.MayDo(caller.ChangeVolume, o),
		Delete:       who.MayDo(caller.DeleteVolume, o),
		Erase:        who.MayDo(caller.EraseVolume, o),
		HandOver:     who.MayDo(caller.HandOver, o),
		NameCoOwners: who.MayDo(caller.NameCoOwners, o),
	}
}

// CheckVolume refuses an action on a data volume that is not the caller's.
func CheckVolume(v *fsm.View, who caller.Caller, a caller.Action, d *model.DataVolume) error {
	return Check(v, who, a, "the data volume "+v.DataName(d), v.VolumeOwnership(d))
}

// CheckMounts refuses to give a cluster volumes that the caller may not mount. The planner refuses unknown names.
func CheckMounts(v *fsm.View, who caller.Caller, project string, mounts []api.VolumeMount) error {
	for _, m := range mounts {
		if d, ok := v.DataVolumeByName(project, m.Name); ok {
			if err := checkMount(v, who, &d, m); err != nil {
				return err
			}
		}
	}
	return nil
}

func checkMount(v *fsm.View, who caller.Caller, d *model.DataVolume, m api.VolumeMount) error {
	if !v.MayMount(who, d) {
		return private(v, d)
	}
	o := v.VolumeOwnership(d)
	switch {
	case who.Entitled(caller.ChangeVolume, o):
	case d.IsSnapshot() && !m.ReadOnly:
		return forbidden(fmt.Sprintf("%s is a snapshot that belongs to %s, and writing would change it", d.Name, OwnerName(v, o)),
			wording.Do("mount it read-only, or mount a copy of it"))
	case m.Mount == api.HomeMount && !d.Unused && !v.HoldsHomes(d): // a home directory would let the caller in after the sharing has ended
		return forbidden(fmt.Sprintf("%s belongs to %s and has no home directories, so only its owners can make it a /home", d.Name, OwnerName(v, o)),
			wording.Do("mount it at another path, such as /data"))
	}
	return checkKeys(v, who, d.SnapshotOf())
}

// CheckCopy refuses to copy a data volume that the caller may not mount.
func CheckCopy(v *fsm.View, who caller.Caller, d *model.DataVolume) error {
	if !v.MayMount(who, d) {
		return private(v, d)
	}
	return checkKeys(v, who, cmp.Or(d.SnapshotOf(), d.ID))
}

// CheckBackup refuses to restore a backup of a volume that the caller may not mount. volume is that volume's id.
func CheckBackup(v *fsm.View, who caller.Caller, b api.Backup, volume string) error {
	o := v.BackupOwnership(b.Project, volume)
	switch {
	case who.Entitled(caller.MountVolume, o):
		return checkKeys(v, who, volume)
	case b.Purged:
		return forbidden(fmt.Sprintf("%s was deleted for good, and its backups are private to %s", b.Volume, OwnerName(v, o)), askOwner(v, o, "restore it"))
	}
	return forbidden(fmt.Sprintf("%s and its backups are private to %s", b.Volume, OwnerName(v, o)), askOwner(v, o, "share it or to restore it"))
}

// checkKeys refuses a copy of a shared volume while that is the /home of somebody else's cluster. The copy would
// have the ssh keys of the cluster's accounts.
func checkKeys(v *fsm.View, who caller.Caller, volume string) error {
	d, _ := v.DataVolume(volume)
	r, inUse := v.Reservation(d.Reservation)
	if homes, _ := v.HomesOf(&r); !inUse || homes.ID != d.ID {
		return nil
	}
	if who.Entitled(caller.ChangeVolume, v.VolumeOwnership(&d)) || who.Entitled(caller.OpenConsole, v.OwnershipOf(&r)) {
		return nil
	}
	return forbidden(fmt.Sprintf("%s is the /home of %s now, so its copies have the keys to that cluster's accounts", v.DataName(&d), r.Name),
		wording.Do("try again when "+r.Name+" has ended"))
}

// private refuses to mount or copy a volume.
func private(v *fsm.View, d *model.DataVolume) *api.Problem {
	o := v.VolumeOwnership(d)
	return forbidden(fmt.Sprintf("the data volume %s is private to %s", v.DataName(d), OwnerName(v, o)), askOwner(v, o, "share it, or to make you a co-owner"))
}

// OwnerOfCopy returns who owns, and pays for, a copy that the caller makes of a volume. A copy follows its volume,
// unless the caller makes it thanks to sharing.
func OwnerOfCopy(who caller.Caller, source caller.Ownership) string {
	managesPrivate := !source.Shared && who.May(caller.ActAsOwner, source.Project)
	if who.Controls(source) || managesPrivate {
		return cmp.Or(source.Owner, who.Owner())
	}
	return who.Owner()
}
