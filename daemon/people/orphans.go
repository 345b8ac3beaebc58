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
func Orphans(v *fsm.View, wanted func(project string) bool) []api.Orphan {
	var orphans []api.Orphan
	add := func(kind, id, name string, o caller.Ownership) {
		owner, _ := v.Person(o.Owner)
		orphans = append(orphans, api.Orphan{Kind: kind, ID: id, Name: name, Project: o.Project, Owner: o.Owner,
			OwnerName: cmp.Or(owner.Shown(), "a former member")})
	}
	courses, volumes := orphaned(v, func(o caller.Ownership) bool { return wanted(o.Project) })
	for _, b := range courses {
		r, kind := b.Next(), api.OrphanCluster
		if r.Series != "" {
			kind = api.OrphanSeries
		}
		add(kind, r.Course(), b.Name, v.OwnershipOf(r))
	}
	for _, d := range volumes {
		add(api.OrphanVolume, d.ID, d.Name, v.VolumeOwnership(&d))
	}
	slices.SortFunc(orphans, func(a, b api.Orphan) int {
		return cmp.Or(cmp.Compare(a.Project, b.Project), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name))
	})
	return orphans
}

// orphaned returns the courses and the named volumes that former members own, if wanted is true for their ownership.
// It leaves out the homes and snapshots that a hand-over of one of these includes.
func orphaned(v *fsm.View, wanted func(caller.Ownership) bool) (courses []fsm.Booked, volumes []model.DataVolume) {
	courses = slices.DeleteFunc(v.OrphanedCourses(), func(b fsm.Booked) bool { return !wanted(v.OwnershipOf(b.Next())) })
	volumes = slices.DeleteFunc(v.DataVolumes(""), func(d model.DataVolume) bool {
		o := v.VolumeOwnership(&d)
		return !d.Named() || !wanted(o) || !v.HasLeft(o.Project, o.Owner)
	})
	var dates []*model.Reservation // also the past ones, which may have made the homes
	for _, b := range courses {
		dates = append(dates, v.Course(b.Next().Course()).Dates...)
	}
	originals := slices.Clone(volumes)
	for _, r := range dates {
		if homes, ok := v.HomesOf(r); ok && homes.Of != "" {
			originals = append(originals, homes)
		}
	}
	ownerByID := map[string]string{}
	for _, d := range originals {
		for _, id := range append([]string{d.ID}, d.Former...) {
			ownerByID[id] = v.VolumeOwnership(&d).Owner
		}
	}
	return courses, slices.DeleteFunc(volumes, func(d model.DataVolume) bool {
		followsOriginal := ownerByID[d.SnapshotOf()] == v.VolumeOwnership(&d).Owner
		return followsOriginal || slices.ContainsFunc(dates, func(r *model.Reservation) bool { return v.GoesWith(r, &d) })
	})
}
