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
	course := cmp.Or(res.Opens, res.Series)
	if s, ok := first(r, tabSeries, "id", key(course)); ok {
		return SeriesOwnership(s)
	}
	if opened, ok := first(r, tabReservations, "id", key(course)); ok {
		res = opened
	}
	return caller.Ownership{Project: res.Project, Owner: res.Owner, CoOwners: res.CoOwners}
}

// SeriesOwnership returns whose a series is.
func SeriesOwnership(s *model.Series) caller.Ownership {
	return caller.Ownership{Project: s.Project, Owner: s.Owner, CoOwners: s.CoOwners}
}

// VolumeOwnership returns whose a data volume is.
func (r reader) VolumeOwnership(d *model.DataVolume) caller.Ownership {
	return caller.Ownership{Project: d.Project, Owner: cmp.Or(d.Person, d.Owner), CoOwners: d.CoOwners, Shared: !d.Private()}
}

// BackupOwnership returns whose the backups of a data volume are, also if that volume is gone.
func (r reader) BackupOwnership(project, volume string) caller.Ownership {
	home := r.HomeOwnerOf(volume)
	return caller.Ownership{Project: project, Owner: home.Person, Shared: home.Shared}
}

// MayMount reports whether the ownership of a data volume lets a caller mount and copy it.
func (r reader) MayMount(who caller.Caller, d *model.DataVolume) bool {
	return who.Entitled(caller.MountVolume, r.VolumeOwnership(d))
}

// AsOwner returns the caller that the owner of an object is now, for what happens later than a request. An owner who
// has left the project counts as a member, so that her clusters keep her own volumes.
func (r reader) AsOwner(project, owner string) caller.Caller {
	who, manages := caller.Caller{Token: owner}, false
	if token, ok := first(r, tabTokens, "id", key(owner)); ok {
		manages = token.Operates() || token.Role.Includes(api.RoleManager)
	} else if !(caller.Ownership{Owner: owner}).OfProject() {
		s := r.Standing(project, owner)
		who, manages = caller.Caller{Person: owner}, s.Person.Operator || s.Role.Includes(api.RoleManager)
	}
	if manages {
		who.Grants = []caller.Grant{{Role: caller.Manager, Project: project}}
	}
	return who
}
