package rights

import (
	"reflect"
	"slices"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// OnCluster returns what a caller may do with a reservation.
func OnCluster(v *fsm.View, who caller.Caller, r *model.Reservation) api.ClusterRights {
	o := v.OwnershipOf(r)
	may := func(a caller.Action) bool { return who.May(a, r.Project) && entitled(v, who, a, r, o) }
	return clusterRights(may)
}

// OnSeries returns what a caller may do with a series.
func OnSeries(who caller.Caller, s *model.Series) api.ClusterRights {
	return clusterRights(func(a caller.Action) bool { return who.MayDo(a, fsm.SeriesOwnership(s)) })
}

func clusterRights(may func(caller.Action) bool) api.ClusterRights {
	return api.ClusterRights{
		Change:       may(caller.Change),
		Release:      may(caller.Release),
		Power:        may(caller.Power),
		Console:      may(caller.OpenConsole),
		ReadJobs:     may(caller.ReadJobs),
		HandOver:     may(caller.HandOver),
		NameCoOwners: may(caller.NameCoOwners),
	}
}

func entitled(v *fsm.View, who caller.Caller, a caller.Action, r *model.Reservation, o caller.Ownership) bool {
	if r.IsFileAccess() {
		return entitledToFileAccess(v, who, a, r, o)
	}
	if who.Entitled(a, o) {
		return true
	}
	return a == caller.ReadJobs && hasAccount(who, r) // the scheduler shows them to each account
}

func hasAccount(who caller.Caller, r *model.Reservation) bool {
	return slices.ContainsFunc(r.Spec.Users, func(u api.User) bool { return isOwn(who, u) })
}

func isOwn(who caller.Caller, u api.User) bool { return u.Member != "" && u.Member == who.Person }

// CheckCluster refuses an action on a reservation that is not the caller's.
func CheckCluster(v *fsm.View, who caller.Caller, a caller.Action, r *model.Reservation) error {
	o := v.OwnershipOf(r)
	switch {
	case entitled(v, who, a, r, o):
		return nil
	case r.IsFileAccess():
		return refuseFileAccess(who, a, r)
	}
	return notOwn(v, who, a, r.Name, o)
}

// CheckSeries refuses an action on a series that is not the caller's.
func CheckSeries(v *fsm.View, who caller.Caller, a caller.Action, s *model.Series) error {
	return Check(v, who, a, s.Name, fsm.SeriesOwnership(s))
}

// CheckChange refuses a change of somebody else's cluster, and a change that touches somebody else's volume.
func CheckChange(v *fsm.View, who caller.Caller, r *model.Reservation, ch api.Change) error {
	if r.IsFileAccess() { // the planner says why it takes no changes
		return CheckCluster(v, who, caller.UseAccount, r)
	}
	if takesOutOwn(v, who, r, ch) {
		return nil
	}
	if o := v.OwnershipOf(r); !who.Entitled(caller.Change, o) {
		p := notOwn(v, who, caller.Change, r.Name, o)
		if len(ch.Users)+len(ch.AddUsers) > 0 {
			p.Advise(askOwner(v, o, "add the account"))
		}
		return p
	}
	if err := CheckMounts(v, who, r.Project, ch.AddVolumes); err != nil {
		return err
	}
	if homes, ok := v.HomeDisk(r); ok && changesHomes(r, ch) {
		if err := CheckVolume(v, who, caller.ChangeVolume, &homes); err != nil {
			return err
		}
	}
	if onlyGivesUp(ch) {
		return nil
	}
	kept := slices.DeleteFunc(slices.Clone(r.Mounts()), func(m api.VolumeMount) bool { return slices.Contains(ch.RemoveVolumes, m.Name) })
	return CheckKeptMounts(v, who, r, kept)
}

// CheckSeriesChange refuses a change of somebody else's series as a whole. Each date still needs CheckChange.
func CheckSeriesChange(v *fsm.View, who caller.Caller, s *model.Series, ch api.Change) error {
	if slices.ContainsFunc(v.Dates(s.ID), func(r *model.Reservation) bool { return takesOutOwn(v, who, r, ch) }) {
		return nil
	}
	return CheckSeries(v, who, caller.Change, s)
}

// takesOutOwn reports whether a change only removes the caller's own account and volumes. Everybody may do that in
// any cluster.
func takesOutOwn(v *fsm.View, who caller.Caller, r *model.Reservation, ch api.Change) bool {
	for _, name := range ch.RemoveUsers {
		if u, _ := r.Account(name); !isOwn(who, u) {
			return false
		}
	}
	for _, name := range ch.RemoveVolumes {
		if d, ok := v.DataVolumeByName(r.Project, name); !ok || !who.Controls(v.VolumeOwnership(&d)) {
			return false
		}
	}
	removes := len(ch.RemoveUsers)+len(ch.RemoveVolumes) > 0
	ch.RemoveUsers, ch.RemoveVolumes = nil, nil
	return removes && isEmpty(ch)
}

// onlyGivesUp reports whether a change only removes time, accounts or volumes.
func onlyGivesUp(ch api.Change) bool {
	ch.Shorten, ch.RemoveUsers, ch.RemoveVolumes = nil, nil, nil
	return isEmpty(ch)
}

func isEmpty(ch api.Change) bool { return reflect.DeepEqual(ch, api.Change{}) }

// changesHomes reports whether a change resizes or renames the homes that a cluster has made, has them deleted at
// its end, or sets their schedules.
func changesHomes(r *model.Reservation, ch api.Change) bool {
	ch, _ = ch.Resolve(r.Spec) // the planner reports the errors
	if ch.AtEnd != nil && ch.AtEnd.KeepHomes != r.Spec.KeptHomes() {
		return true
	}
	return ch.Home != nil || ch.HomeSnapshots != nil || ch.HomeBackups != nil
}

// CheckKeptMounts refuses to go on using volumes that a reservation has already, if neither its owner nor the caller
// may mount them any more.
func CheckKeptMounts(v *fsm.View, who caller.Caller, r *model.Reservation, mounts []api.VolumeMount) error {
	owner := v.AsOwner(r.Project, v.OwnershipOf(r).Owner)
	for _, m := range mounts {
		if d, ok := v.DataVolumeByName(r.Project, m.Name); ok && !v.MayMount(owner, &d) && !v.MayMount(who, &d) {
			p := private(v, &d)
			p.Detail += ", so " + r.Name + " can only be shortened or ended while it has that volume"
			if m.Mount != api.HomeMount {
				p.Advise(append(p.Steps(), wording.Run("or remove the volume", "change "+r.Name+" --remove-volume "+d.Name))...)
			}
			return p
		}
	}
	return nil
}

// CheckOpening refuses to open a course whose owner may no longer mount its homes.
func CheckOpening(v *fsm.View, course string) error {
	c := v.Course(course)
	if c.Homes == nil || c.Running != nil || v.MayMount(v.AsOwner(c.Homes.Project, v.OwnershipOf(c.Last()).Owner), c.Homes) {
		return nil
	}
	return private(v, c.Homes)
}

// CheckPurge refuses to end a cluster so that homes are purged which the caller may not delete.
func CheckPurge(v *fsm.View, who caller.Caller, r *model.Reservation) error {
	if homes, ok := v.HomeDisk(r); ok && r.Spec.KeptHomes() == "" {
		return CheckVolume(v, who, caller.DeleteVolume, &homes)
	}
	return nil
}
