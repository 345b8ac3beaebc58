package rights

import (
	"cmp"
	"fmt"
	"net/http"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// mayDecide reports whether the caller decides what becomes of a volume.
func mayDecide(who caller.Caller, d *model.DataVolume) bool {
	return d.Person == "" || d.Person == who.Person || who.May(caller.ActAsOwner, d.Project)
}

// mayRead reports whether the caller may get at all files of a volume.
func mayRead(who caller.Caller, d *model.DataVolume) bool { return !d.Private() || mayDecide(who, d) }

// CheckDecision refuses to do something to a home that only its person decides. what completes "can …", as "delete it" does.
func CheckDecision(v *fsm.View, who caller.Caller, d *model.DataVolume, what string) error {
	if mayDecide(who, d) {
		return nil
	}
	if d.Person == model.SeveralPeople {
		return managersOnly(v, d, what)
	}
	name := PersonName(v, d.Person)
	return forbidden(fmt.Sprintf("%s, and only %s or a manager can %s", whose(v, d), name, what),
		wording.Do("ask "+name+", or a manager of project "+d.Project))
}

// CheckReading refuses to mount or copy a private home, or a snapshot that a purged volume has left. what is as for CheckDecision.
func CheckReading(v *fsm.View, who caller.Caller, d *model.DataVolume, what string) error {
	if mayRead(who, d) {
		return CheckLeftover(v, who, d, what)
	}
	if d.Person == model.SeveralPeople {
		return managersOnly(v, d, what)
	}
	name := PersonName(v, d.Person)
	return forbidden(fmt.Sprintf("%s, and only %s or a manager can %s", whose(v, d), name, what), askToShare(v, d))
}

func managersOnly(v *fsm.View, d *model.DataVolume, what string) error {
	return forbidden(whose(v, d)+", and only a manager can "+what, wording.Do("ask a manager of project "+d.Project))
}

// CheckCopying is CheckReading for a copy that is made or read now. It also refuses the homes of a cluster that has a
// private home elsewhere, and their snapshots and backups: they have the keys of that cluster's accounts.
func CheckCopying(v *fsm.View, who caller.Caller, d *model.DataVolume, what string) error {
	if err := CheckReading(v, who, d, what); err != nil {
		return err
	}
	original, _ := v.DataVolume(cmp.Or(d.SnapshotOf(), d.ID))
	r, inUse := v.Reservation(cmp.Or(original.Of, original.Reservation))
	if homes, _ := v.HomesOf(&r); !inUse || homes.ID != original.ID {
		return nil
	}
	if private, restricted := Restriction(v, who, &r); restricted {
		return forbidden(fmt.Sprintf("%s, and %s has the keys of the accounts that can read it in %s", whose(v, &private), v.DataName(&original), r.Name),
			wording.Do("try again when "+r.Name+" has ended, or ask "+PersonName(v, private.Person)+" or a manager"))
	}
	return nil
}

// CheckMounts refuses a cluster that would get a private home of somebody else, or would write to a snapshot that its
// person may count on. The planner refuses unknown names.
func CheckMounts(v *fsm.View, who caller.Caller, project string, mounts []api.VolumeMount) error {
	for _, m := range mounts {
		d, _ := v.DataVolumeByName(project, m.Name)
		check := CheckReading
		if d.IsSnapshot() { // another cluster can have it while its original is in use
			check = CheckCopying
		}
		if err := check(v, who, &d, "mount it"); err != nil {
			return err
		}
		if !m.ReadOnly && isOthersSnapshot(who, &d) && !mayDecide(who, &d) {
			return forbidden(whose(v, &d)+", and would be none any more if it was written to", wording.Do("mount it read-only, or mount a copy of it"))
		}
	}
	return nil
}

// isOthersSnapshot reports whether a schedule, or somebody other than the caller, has made a snapshot.
func isOthersSnapshot(who caller.Caller, d *model.DataVolume) bool {
	return d.Origin != "" || d.SnapshotOf() != "" && d.Owner != who.Owner()
}

// CheckRestore refuses to give a volume the content of source. It also refuses where that would show a private home to others.
func CheckRestore(v *fsm.View, who caller.Caller, d, source *model.DataVolume) error {
	if err := cmp.Or(CheckDecision(v, who, d, "roll it back"), CheckCopying(v, who, source, "restore it")); err != nil {
		return err
	}
	staysPrivate := d.Private() && d.Person == source.Person
	if !source.Private() || staysPrivate {
		return nil
	}
	return forbidden(fmt.Sprintf("%s, and others can read %s", whose(v, source), d.Name), wording.Do("restore it under a new name, or share the home first"))
}

// CheckHandOver refuses to give a volume away. Only a manager gives away what belongs to the project.
func CheckHandOver(v *fsm.View, who caller.Caller, d *model.DataVolume) error {
	if d.Person == "" && !who.May(caller.ActAsOwner, d.Project) {
		return forbidden(d.Name+" belongs to its project, and only a manager can make it somebody's home", wording.Do("ask a manager of project "+d.Project))
	}
	return CheckDecision(v, who, d, "hand it over")
}

// CheckErasure refuses to erase a volume with its backups, unless it is the caller's own home or the caller may erase any.
func CheckErasure(v *fsm.View, who caller.Caller, d *model.DataVolume) error {
	switch {
	case who.May(caller.EraseVolume, d.Project):
		return nil
	case who.Barred(caller.EraseVolume, d.Project):
		return forbidden("project "+d.Project+" is suspended: "+who.Suspended[d.Project], wording.Do("it may only read and release; ask an operator"))
	case d.Person == "":
		return forbidden(d.Name+" belongs to its project, and erasing it needs the role manager", wording.Do("ask a manager of project "+d.Project))
	}
	return CheckDecision(v, who, d, "erase it")
}

// CheckMountsOf is CheckMounts for what happens later than its request. owner is the id that caller.Caller.Owner gave
// then, and the role of that person or token counts as it is now.
func CheckMountsOf(v *fsm.View, owner, project string, mounts []api.VolumeMount) error {
	if manages(v, owner, project) {
		return nil
	}
	return CheckMounts(v, caller.Caller{Person: owner}, project, mounts) // no home has the id of a token as its person
}

func manages(v *fsm.View, owner, project string) bool {
	if token, ok := v.TokenByID(owner); ok {
		return token.Operates() || token.Role.Includes(api.RoleManager)
	}
	s := v.Standing(project, owner)
	return s.Person.Operator || s.Role.Includes(api.RoleManager)
}

// PersonName returns how people call the person of a home.
func PersonName(v *fsm.View, id string) string {
	if id == model.SeveralPeople {
		return "several members"
	}
	p, _ := v.Person(id)
	return cmp.Or(p.Shown(), "a former member")
}

// whose says whose home a volume is.
func whose(v *fsm.View, d *model.DataVolume) string {
	kind := "the home"
	if d.Private() {
		kind = "the private home"
	}
	if d.SystemOf != "" {
		kind = "a node's disk with the keys to " + kind
	}
	if d.SnapshotOf() != "" {
		kind = "a snapshot of " + kind
	}
	return fmt.Sprintf("%s is %s of %s", d.Name, kind, PersonName(v, d.Person))
}

func askToShare(v *fsm.View, d *model.DataVolume) api.Remedy {
	return wording.Do("ask " + PersonName(v, d.Person) + " to share the home, or ask a manager of project " + d.Project)
}

func forbidden(detail string, remedies ...api.Remedy) error {
	p := &api.Problem{Status: http.StatusForbidden, Title: http.StatusText(http.StatusForbidden), Code: api.CodeForbidden, Detail: detail}
	return p.Advise(remedies...)
}
