package fsm

import (
	"cmp"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// This file says whose each object is. Package caller decides what follows from that.

// OwnershipOf returns whose a reservation is. Dates and openings belong to whom their course belongs.
func (r reader) OwnershipOf(res *model.Reservation) caller.Ownership {
	if course := cmp.Or(res.Opens, res.Series); course != "" {
		if s, ok := first(r, tabSeries, "id", key(course)); ok {
			return SeriesOwnership(s)
		}
		if opened, ok := first(r, tabReservations, "id", key(course)); ok {
			res = opened
		}
	}
	return caller.Ownership{Project: res.Project, Owner: res.Owner, CoOwners: res.CoOwners}
}

// SeriesOwnership returns whose a series is.
func SeriesOwnership(s *model.Series) caller.Ownership {
	return caller.Ownership{Project: s.Project, Owner: s.Owner, CoOwners: s.CoOwners}
}

// VolumeOwnership returns whose a data volume is. The homes of a cluster belong to whom the cluster belongs. The
// scheduled snapshots that a purged volume has left are not shared.
func (r reader) VolumeOwnership(d *model.DataVolume) caller.Ownership {
	if d.Of != "" {
		if res, ok := first(r, tabReservations, "id", key(d.Of)); ok {
			return r.OwnershipOf(res)
		}
	}
	shared := !d.Private() && (d.Origin == "" || !r.Purged(d.Origin))
	return caller.Ownership{Project: d.Project, Owner: ownerOf(d), CoOwners: d.CoOwners, Shared: shared}
}

// BackupOwnership returns whose the backups of a data volume are, also if that volume is gone. Those of an unknown volume
// belong to the project. They are not shared, and nor are those of a purged volume.
func (r reader) BackupOwnership(project, volume string) caller.Ownership {
	o, _ := r.ownershipByID(project, volume)
	return o
}

// ownershipByID returns whose the volume with an id is, or was last, and whether the state knows that.
func (r reader) ownershipByID(project, id string) (o caller.Ownership, known bool) {
	if d, ok := r.volumeByAnyID(id); ok {
		o = r.VolumeOwnership(d)
	} else if gone, ok := first(r, tabGoneHomes, "id", key(id)); ok {
		o = caller.Ownership{Owner: gone.OwnerID(), CoOwners: gone.CoOwners, Shared: gone.Shared}
	} else {
		return caller.Ownership{Project: project, Owner: api.OwnerProject}, false
	}
	o.Project, o.Shared = project, o.Shared && !r.Purged(id)
	return o, true
}

// MayMount reports whether the ownership of a data volume lets a caller mount and copy it.
func (r reader) MayMount(who caller.Caller, d *model.DataVolume) bool {
	return who.Entitled(caller.MountVolume, r.VolumeOwnership(d))
}

// FollowsOriginal reports whether a copy shares the fate of its original, which has the given owner. A scheduled
// snapshot always does. Any other copy does only while it has that owner.
func FollowsOriginal(d *model.DataVolume, owner string) bool {
	return d.Origin != "" || sameOwner(ownerOf(d), owner)
}

// GoesWith reports whether a volume is a cluster's own, and so follows its hand-over and its co-owners. These are its
// homes in any form, the volume of its run and the replaced disks of its nodes, as long as they have the cluster's owner.
// A personal home goes with no cluster.
func (r reader) GoesWith(res *model.Reservation, d *model.DataVolume) bool {
	switch {
	case d.Project != res.Project, d.GoneIndex != 0:
		return false
	case d.Of != "":
		return d.Of == res.ID
	}
	// A younger volume only has the name of a run's volume.
	ofRun := res.HasRunVolume() && d.Named() && d.Name == res.Spec.HomeVolume() && !d.Created.After(res.Created)
	ofNode := d.IsOldDisk() && d.LastUsedBy(res)
	isOwn := ofRun || ofNode || hasHomeDiskID(d, res.ID)
	return isOwn && d.Person == "" && sameOwner(d.Owner, r.OwnershipOf(res).Owner)
}

// ownerOf returns the id of a volume's owner. In log format 9 the person of a home need not be its recorded owner.
func ownerOf(d *model.DataVolume) string { return cmp.Or(d.Person, d.Owner) }

// sameOwner reports whether two ids mean the same owner. All ids that are no person's mean the project.
func sameOwner(a, b string) bool { return a == b || !isPersonID(a) && !isPersonID(b) }

func isPersonID(id string) bool { return !caller.Ownership{Owner: id}.OfProject() }

// AsOwner returns the caller that the owner of an object is now, for what happens later than a request. An owner who
// has left the project counts as a member, so that her clusters keep her own volumes.
func (r reader) AsOwner(project, owner string) caller.Caller {
	who, manages := caller.Caller{Token: owner}, false
	if token, ok := first(r, tabTokens, "id", key(owner)); ok {
		manages = token.Operates() || token.Role.Includes(api.RoleManager)
	} else if isPersonID(owner) {
		s := r.Standing(project, owner)
		who, manages = caller.Caller{Person: owner}, s.Person.Operator || s.Role.Includes(api.RoleManager)
	}
	if manages {
		who.Grants = []caller.Grant{{Role: caller.Manager, Project: project}}
	}
	return who
}
