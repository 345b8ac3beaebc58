package rights

import (
	"fmt"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// A purge does not shorten the retention of a volume's copies, so that a member cannot destroy them. It takes them
// away from the project's members instead.

// CheckPurgedBackup refuses to restore a backup of a purged volume, unless the caller manages its project or it was
// the caller's home.
func CheckPurgedBackup(who caller.Caller, b api.Backup) error {
	isPrivate := b.Person != "" && !b.Shared // CheckReading has the same rule, and names the person
	if !b.Purged || isPrivate || mayUsePurged(who, b.Project, b.Person) {
		return nil
	}
	return forbidden(fmt.Sprintf("%s was deleted for good, and only a manager can restore its backups", b.Volume),
		wording.Do("ask a manager of project "+b.Project))
}

// CheckLeftover is CheckPurgedBackup for a scheduled snapshot. what is as for CheckDecision.
func CheckLeftover(v *fsm.View, who caller.Caller, d *model.DataVolume, what string) error {
	if d.Origin == "" || !v.Purged(d.Origin) || mayUsePurged(who, d.Project, d.Person) {
		return nil
	}
	return forbidden(fmt.Sprintf("%s is a snapshot of a volume that was deleted for good, and only a manager can %s", d.Name, what),
		wording.Do("ask a manager of project "+d.Project))
}

func mayUsePurged(who caller.Caller, project, person string) bool {
	return person != "" && person == who.Person || who.May(caller.ActAsOwner, project)
}
