package doctor

import (
	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm/model"
)

// findLostVolumes finds the data volumes and homes that were lost with a host, until they have content again or are deleted.
func (e *exam) findLostVolumes() {
	var hosts []string
	lost := map[string][]string{}
	for _, d := range e.View.LostVolumes() {
		host, text := e.describeLoss(&d)
		if lost[host] == nil {
			hosts = append(hosts, host)
		}
		lost[host] = append(lost[host], d.Project+"/"+e.View.DataName(&d)+": "+text)
	}
	for _, host := range hosts {
		name, ref := e.name(host), e.name(host)
		if _, taken := e.View.HostByName(name); taken { // by a new server, which must not be forgotten in its place
			name, ref = "the former "+name, host
		}
		e.find(api.Finding{Kind: api.FindingLost, Host: name, Things: lost[host], Problem: "the site has lost " + wording.Count(len(lost[host]), "volume") + " with it",
			Remedy: "vcnctl host forget " + ref + " --restore brings back those with a backup. Owners give the others up, or go on without their files: vcnctl volume restore NAME --empty"})
	}
}

// describeLoss returns the id of the host that had a lost volume, and what is left of the volume.
func (e *exam) describeLoss(d *model.DataVolume) (host, text string) {
	switch l := d.Loss; {
	case l == nil && d.SavedAs != "":
		return d.Location().Server(), "it has a backup of " + utc(d.Saved)
	case l == nil:
		return d.Location().Server(), "no backup of it is known"
	case l.Backup == "" && len(l.Failed) > 0:
		return l.Host, "its restore has failed, because no backup could be read; see vcnctl storage check --last, and repair the repository first"
	case l.Backup == "":
		return l.Host, "no backup of it is known"
	case l.Restore && l.Waits != "":
		return l.Host, "its restore has to wait: " + l.Waits
	case l.Restore:
		return l.Host, "vcn restores " + l.BackupText()
	case len(l.Failed) > 0:
		return l.Host, "its restore has failed, because a later backup could not be read; it also has " + l.BackupText()
	default:
		return l.Host, "it has " + l.BackupText()
	}
}
