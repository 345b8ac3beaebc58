package rights

import (
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// Rolls and imported images run as root in each cluster that names them. So only their owners and managers may give
// their names another content.

// MayRemoveRoll reports whether a caller may remove one version of a roll.
func MayRemoveRoll(who caller.Caller, r *model.AddedRoll) bool {
	return who.MayDo(caller.ManageRolls, caller.Ownership{Project: r.Project, Owner: r.Owner})
}

// CheckRollRemoval refuses to remove somebody else's version of a project's roll. id is name@version.
func CheckRollRemoval(v *fsm.View, who caller.Caller, project, id string) error {
	for _, r := range v.AddedRolls() {
		if r.ID() == id && r.Project == project {
			return Check(v, who, caller.ManageRolls, "the roll "+id, caller.Ownership{Project: project, Owner: r.Owner})
		}
	}
	return nil
}

// CheckNewVersion refuses a further version of a roll, unless the caller owns one of its versions.
func CheckNewVersion(v *fsm.View, who caller.Caller, project, name string) (err error) {
	for _, r := range v.AddedRolls() {
		if r.Name != name {
			continue
		}
		o := caller.Ownership{Project: project}
		if r.Project == project {
			o.Owner = r.Owner
		}
		if who.Entitled(caller.ManageRolls, o) {
			return nil
		}
		err = notOwn(v, who, caller.ManageRolls, "the roll "+name, o).Advise(wording.Do("give your roll another name"), askOwner(v, o, "add it"))
	}
	return err
}

// CheckImport refuses a member's image that would hide one for all projects.
func CheckImport(v *fsm.View, who caller.Caller, project, name string) error {
	img, exists := v.ImportedImage(project, name)
	if !exists || img.Imported.Project == project || who.Entitled(caller.ManageRolls, caller.Ownership{Project: project}) {
		return nil
	}
	return forbidden("there is an image "+name+" for all projects, and yours would replace it in the clusters of your colleagues",
		wording.Do("choose another name, or ask a manager of project "+project))
}
