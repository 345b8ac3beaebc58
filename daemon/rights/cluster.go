package rights

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// openActions are all that a restricted caller may do with a cluster. An action that is not listed is refused.
var openActions = []caller.Action{
	caller.Read, caller.ReadPeople, caller.ReadMetrics, caller.Release,
	caller.ReadJobs,   // only those of the own accounts
	caller.Book,       // with CheckMounts
	caller.Change,     // with CheckChange
	caller.UseAccount, // with CheckControl for the accounts of others
}

// Restriction returns a private home that restricts what the caller may do with a cluster.
func Restriction(v *fsm.View, who caller.Caller, r *model.Reservation) (model.DataVolume, bool) {
	if homes := foreignHomes(v, who, r); len(homes) > 0 && !hasSudo(who, r) {
		return homes[0], true
	}
	return model.DataVolume{}, false
}

// foreignHomes returns the volumes of a cluster that the caller may not read. Of one that is over it includes deleted
// volumes, because the output of its run stays.
func foreignHomes(v *fsm.View, who caller.Caller, r *model.Reservation) (homes []model.DataVolume) {
	for _, m := range r.Mounts() {
		d, named := v.DataVolumeByName(r.Project, m.Name)
		candidates := []model.DataVolume{d}
		if !named && !r.Live() {
			candidates = v.DeletedVolumes(r.Project)
		}
		for _, d := range candidates {
			if d.Name == m.Name && !mayRead(who, &d) {
				homes = append(homes, d)
			}
		}
	}
	return homes
}

func hasSudo(who caller.Caller, r *model.Reservation) bool {
	return slices.ContainsFunc(r.Spec.Users, func(u api.User) bool { return u.Admin && isOwn(who, u) })
}

func isOwn(who caller.Caller, u api.User) bool { return u.Member != "" && u.Member == who.Person }

// CheckAction refuses the action of the caller's request, if a private home in one of the clusters restricts the caller.
func CheckAction(v *fsm.View, who caller.Caller, clusters ...*model.Reservation) error {
	if slices.Contains(openActions, who.Action) {
		return nil
	}
	return CheckControl(v, who, clusters...)
}

// CheckControl refuses a caller whom a private home in one of the clusters restricts.
func CheckControl(v *fsm.View, who caller.Caller, clusters ...*model.Reservation) error {
	for _, r := range clusters {
		if d, restricted := Restriction(v, who, r); restricted {
			name := PersonName(v, d.Person)
			return forbidden(fmt.Sprintf("%s: in %s other members can only join without sudo, work as their own account, leave, extend and release", whose(v, &d), r.Name),
				wording.Do("ask "+name+" or a manager to do it, or ask "+name+" to share the home"))
		}
	}
	return nil
}

// CheckChange refuses a change of a cluster that would read, or could delete, the home of somebody else.
func CheckChange(v *fsm.View, who caller.Caller, r *model.Reservation, ch api.Change) error {
	if _, restricted := Restriction(v, who, r); restricted {
		if !readsNoFiles(v, who, r, ch) {
			return CheckControl(v, who, r)
		}
		if err := checkNewAccounts(v, who, r, ch.Users); err != nil {
			return err
		}
	}
	return cmp.Or(CheckMounts(v, who, r.Project, ch.AddVolumes), checkKeptHome(v, who, r, ch))
}

// readsNoFiles reports whether a change only moves the end, or lets the caller join or leave. Fields that are not named here are refused.
func readsNoFiles(v *fsm.View, who caller.Caller, r *model.Reservation, ch api.Change) bool {
	for _, u := range ch.Users {
		if !joins(v, who, r, u) {
			return false
		}
	}
	for _, name := range ch.RemoveUsers {
		if u, has := r.Account(name); has && !isOwn(who, u) {
			return false
		}
	}
	ch.End, ch.For, ch.Extend, ch.Shorten, ch.Users, ch.RemoveUsers = nil, nil, nil, nil, nil, nil
	if ch.AllMembers != nil && *ch.AllMembers == r.Spec.AllMembers {
		ch.AllMembers = nil
	}
	return reflect.DeepEqual(ch, api.Change{})
}

// joins reports whether an account in a change is the caller's own, without sudo.
func joins(v *fsm.View, who caller.Caller, r *model.Reservation, u api.User) bool {
	p, isPerson := v.Person(who.Person)
	if !isPerson || u.Admin {
		return false
	}
	if u.Member != "" && u.Member != p.ID {
		return false
	}
	had, exists := r.Account(u.Name)
	switch {
	case isOwn(who, had):
		return true
	case u.Person != api.Identity{}:
		return false
	case exists: // the planner gives the caller another name, which must be nobody else's either
		named, taken := r.Account(v.NamesIn(r).Of(p))
		isForCaller := u.Name == p.Account && u.Member == p.ID || v.JoinsByTakenName(r, u, p.ID)
		return isForCaller && (!taken || isOwn(who, named))
	case u.Name == p.Account:
		return true
	}
	return len(u.Keys) == 0 && !u.Link && v.MemberNamed(r.Project, u.Name) == p.ID
}

// checkNewAccounts refuses an account that would own the files of a namesake. For the volume at /home the planner
// chooses another name instead.
func checkNewAccounts(v *fsm.View, who caller.Caller, r *model.Reservation, users []api.User) error {
	for _, u := range users {
		if r.HasAccount(u.Name) {
			continue
		}
		isOthers := func(h api.Home) bool { return h.Account == u.Name && h.Member != who.Person }
		for _, d := range foreignHomes(v, who, r) {
			if d.Name != r.Spec.HomeVolume() && slices.ContainsFunc(v.Homes(d), isOthers) {
				return forbidden(fmt.Sprintf("%s, and has files of an account %s that is not known to be yours", whose(v, &d), u.Name),
					wording.Do("ask "+PersonName(v, d.Person)+" to add you, or choose another account name in your profile"))
			}
		}
	}
	return nil
}

// checkKeptHome guards a home that its cluster has made. The cluster's specification has its name and its schedules.
func checkKeptHome(v *fsm.View, who caller.Caller, r *model.Reservation, ch api.Change) error {
	d, _ := v.HomeDisk(r)
	switch {
	case ch.AtEnd != nil && ch.AtEnd.KeepHomes != r.Spec.KeptHomes():
		return CheckDecision(v, who, &d, "rename it or have it deleted at the end")
	case ch.HomeSnapshots != nil || ch.HomeBackups != nil:
		return CheckDecision(v, who, &d, "change its schedules")
	}
	return nil
}

// CheckPurge refuses to end a cluster so that a home goes for good with it.
func CheckPurge(v *fsm.View, who caller.Caller, r *model.Reservation) error {
	if r.Spec.KeptHomes() != "" {
		return nil
	}
	d, _ := v.HomeDisk(r)
	return CheckDecision(v, who, &d, "purge it")
}

// CheckOpening refuses to start a frontend with the private home of a course. forOwnAccount says that the caller only
// gets an account of the course. That is right as long as whoever has booked the course may mount the home.
func CheckOpening(v *fsm.View, who caller.Caller, course string, forOwnAccount bool) error {
	c := v.Course(course)
	if c.Homes == nil || c.Running != nil {
		return nil
	}
	homes := []api.VolumeMount{{Name: c.Homes.Name, Mount: api.HomeMount}}
	if forOwnAccount && CheckMountsOf(v, c.Last().Owner, c.Homes.Project, homes) == nil {
		return nil
	}
	return CheckReading(v, who, c.Homes, "mount it")
}
