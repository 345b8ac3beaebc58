package rights

import (
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// entitledToFileAccess is the rule for access to files. That is one person's login on a volume that may be somebody
// else's, so nobody else gets in, and its console is closed unless its account has sudo.
func entitledToFileAccess(v *fsm.View, who caller.Caller, a caller.Action, r *model.Reservation, o caller.Ownership) bool {
	isAsker := who.Owner() == r.Files.Asker
	switch a {
	case caller.Read, caller.ReadPeople, caller.ReadMetrics:
		return true
	case caller.Release: // it keeps the volume from its owner
		d, ok := v.DataVolume(r.Files.Volume)
		return who.Entitled(a, o) || ok && who.Controls(v.VolumeOwnership(&d))
	case caller.Power, caller.Reinstall, caller.ReadConsole:
		return isAsker || who.May(caller.ManageHosts, caller.Site)
	case caller.OpenConsole:
		return isAsker && len(r.Spec.Users) > 0 && r.Spec.Users[0].Admin
	case caller.Change, caller.HandOver, caller.NameCoOwners:
		return false
	}
	return isAsker
}

func refuseFileAccess(who caller.Caller, a caller.Action, r *model.Reservation) error {
	switch {
	case who.Owner() != r.Files.Asker:
		return forbidden(r.Name+" is somebody else's access to files", wording.Run("to see where you have files of your own", "volume list --my-files"))
	case a == caller.OpenConsole:
		return forbidden("the console is root's, and your account on "+r.Name+" has no sudo", wording.Run("work as your account", "ssh "+r.Name))
	}
	return forbidden(r.Name+" is access to files, which is yours alone and ends by itself", wording.Do("for more, book a cluster with the data volume"))
}
