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
		if len(v.Standing(o.Project, person).Added.Budgets) > 0 {
			return needsConsent(v, o.Project, to, fmt.Sprintf("the bill for %s would move, and %s has a personal budget", name, PersonName(v, person)))
		}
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
//
// A cluster keeps its accounts. So without the receiver's consent it also refuses a hand-over after which the cluster
// would keep a shared volume when the sharing ends.
func CheckReceiver(v *fsm.View, who caller.Caller, r *model.Reservation, to string) error {
	receiver := v.AsOwner(r.Project, to)
	for _, m := range r.Mounts() {
		d, ok := v.DataVolumeByName(r.Project, m.Name)
		if !ok || v.GoesWith(r, &d) {
			continue
		}
		if !v.MayMount(receiver, &d) {
			return forbidden(fmt.Sprintf("%s has the private data volume %s, which the receiver may not mount", r.Name, d.Name),
				wording.Run("first hand the volume over", "volume hand-over "+d.Name+" --to PERSON"),
				wording.Run("or make the receiver its co-owner", "volume co-owner add "+d.Name+" PERSON"))
		}
		o := v.VolumeOwnership(&d)
		outlastsSharing := o.Shared && !who.Controls(o) && receiver.Entitled(caller.ChangeVolume, o)
		if outlastsSharing && !speaksFor(who, r.Project, to) {
			return needsConsent(v, r.Project, to, fmt.Sprintf("%s has the data volume %s of %s, and would keep it with its accounts when the sharing ends",
				r.Name, d.Name, OwnerName(v, o)))
		}
	}
	return nil
}

// needsConsent refuses a hand-over that only its receiver or a manager may ask for.
func needsConsent(v *fsm.View, project, to, why string) error {
	detail, askManager := why+", so only the receiver or a manager can hand it over", "ask a manager of project "+project+" to hand it over"
	if to == api.OwnerProject {
		return forbidden(why+", so only a manager can give it to the project", wording.Do(askManager))
	}
	return forbidden(detail, wording.Do("make "+PersonName(v, to)+" a co-owner, who can then take it with a hand-over"), wording.Do("or "+askManager))
}

// CheckCoOwners refuses to add or remove co-owners of somebody else's object. Everybody may remove themselves.
func CheckCoOwners(v *fsm.View, who caller.Caller, name string, o caller.Ownership, add, remove []string) error {
	if len(add) == 0 && slices.Equal(remove, []string{who.Person}) {
		return nil
	}
	return Check(v, who, caller.NameCoOwners, name, o)
}
