package rights

import (
	"fmt"
	"slices"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// CheckHandOver refuses to hand over somebody else's object. It also refuses to move a bill into or out of a member's
// own budget, unless the receiver or a manager asks for that. to is the id of the receiver, or api.OwnerProject.
func CheckHandOver(v *fsm.View, who caller.Caller, name string, o caller.Ownership, to string) error {
	if err := Check(v, who, caller.HandOver, name, o); err != nil {
		return err
	}
	if speaksFor(who, o.Project, to) {
		return nil
	}
	for _, person := range []string{to, o.Owner} {
		if len(v.Standing(o.Project, person).Added.Budgets) == 0 {
			continue
		}
		why := fmt.Sprintf("%s has a personal budget, so only the receiver or a manager can move the bill for %s", PersonName(v, person), name)
		askManager := "ask a manager of project " + o.Project + " to hand it over"
		if to == api.OwnerProject {
			return forbidden(why, wording.Do(askManager))
		}
		return forbidden(why, wording.Do("make "+PersonName(v, to)+" a co-owner, who can then take it with a hand-over"), wording.Do("or "+askManager))
	}
	return nil
}

// speaksFor reports whether the caller can consent for the receiver of a hand-over.
func speaksFor(who caller.Caller, project, receiver string) bool {
	return who.Person == receiver || who.May(caller.ActAsOwner, project)
}

// MayBecomeHome reports whether a personal home that is handed over becomes the receiver's. Forms mount a person's home
// without asking. So it must not displace the receiver's own home, and a colleague must not plant one with his own keys.
func MayBecomeHome(v *fsm.View, who caller.Caller, project, receiver string) bool {
	hasHome := slices.ContainsFunc(v.OwnHomes(receiver), func(d model.DataVolume) bool { return d.Project == project })
	return speaksFor(who, project, receiver) && !hasHome
}

// CheckReceiver refuses to hand a cluster over to somebody who may not mount the volumes that do not go with it.
func CheckReceiver(v *fsm.View, r *model.Reservation, to string) error {
	receiver := v.AsOwner(r.Project, to)
	for _, m := range r.Mounts() {
		d, ok := v.DataVolumeByName(r.Project, m.Name)
		if ok && !v.GoesWith(r, &d) && !v.MayMount(receiver, &d) {
			return forbidden(fmt.Sprintf("%s has the private data volume %s, which the receiver may not mount", r.Name, d.Name),
				wording.Run("first hand the volume over", "volume hand-over "+d.Name+" --to PERSON"),
				wording.Run("or make the receiver its co-owner", "volume co-owner add "+d.Name+" PERSON"))
		}
	}
	return nil
}

// CheckCoOwners refuses to add or remove co-owners of somebody else's object. Everybody may remove themselves.
func CheckCoOwners(v *fsm.View, who caller.Caller, name string, o caller.Ownership, add, remove []string) error {
	if len(add) == 0 && slices.Equal(remove, []string{who.Person}) {
		return nil
	}
	return Check(v, who, caller.NameCoOwners, name, o)
}
