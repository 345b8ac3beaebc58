package people

import (
	"cmp"
	"slices"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// Orphans returns what former members own in the projects for which wanted is true, by project, kind and name.
// It leaves out the volumes that a hand-over of a listed object includes.
func Orphans(v *fsm.View, wanted func(project string) bool) []api.Orphan {
	var orphans []api.Orphan
	isOrphan := func(o caller.Ownership) bool { return wanted(o.Project) && v.HasLeft(o.Project, o.Owner) }
	add := func(kind, id, name string, o caller.Ownership) {
		owner, _ := v.Person(o.Owner)
		orphans = append(orphans, api.Orphan{Kind: kind, ID: id, Name: name, Project: o.Project, Owner: o.Owner,
			OwnerName: cmp.Or(owner.Shown(), "a former member")})
	}

	courses := v.BookedWhere(func(r *model.Reservation) bool { return !r.OnDemand() && isOrphan(v.OwnershipOf(r)) })
	for _, b := range courses {
		r, kind := b.Next(), api.OrphanCluster
		if r.Series != "" {
			kind = api.OrphanSeries
		}
		add(kind, r.Course(), b.Name, v.OwnershipOf(r))
	}

	volumes := slices.DeleteFunc(v.DataVolumes(""), func(d model.DataVolume) bool { return !d.Present() || !isOrphan(v.VolumeOwnership(&d)) })
	originals := map[string]bool{}
	for _, d := range volumes {
		originals[d.ID] = true
		for _, id := range d.Former {
			originals[id] = true
		}
	}
	homes := ownHomeNames(v, courses)
	for _, d := range volumes {
		o := v.VolumeOwnership(&d)
		if d.Named() && !originals[d.SnapshotOf()] && !homes[ownedName{o.Project, o.Owner, d.Name}] {
			add(api.OrphanVolume, d.ID, d.Name, o)
		}
	}

	slices.SortFunc(orphans, func(a, b api.Orphan) int {
		return cmp.Or(cmp.Compare(a.Project, b.Project), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name))
	})
	return orphans
}

// ownedName is the name of a data volume, with its owner.
type ownedName struct{ project, owner, name string }

// ownHomeNames returns the named volumes that were made for some courses: kept homes, and the volumes of runs.
func ownHomeNames(v *fsm.View, courses []fsm.Booked) map[ownedName]bool {
	names := map[ownedName]bool{}
	for _, b := range courses {
		for _, r := range b.Dates {
			if r.Spec.KeptHomes() != "" || r.HasRunVolume() {
				names[ownedName{r.Project, v.OwnershipOf(r).Owner, r.Spec.HomeVolume()}] = true
			}
		}
	}
	return names
}
