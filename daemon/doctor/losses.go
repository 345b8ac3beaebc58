package doctor

import (
	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm/model"
)

// findLostVolumes finds the data volumes and homes that were lost with a host, until they have content again or are deleted.
//
// Findings of the kind lost:
//   - "the site has lost": Data volumes or homes were stored on a host that has been forgotten. Each line says whether
//     the volume has a backup. The finding ends when each volume is restored or deleted.
func (e *exam) findLostVolumes() {
	var hosts []string
	lost := map[string][]api.Text{}
	for _, d := range e.View.LostVolumes() {
		host, text := e.describeLoss(&d)
		if lost[host] == nil {
			hosts = append(hosts, host)
		}
		lost[host] = append(lost[host], api.Textf("%s/%s: %s", d.Project, e.View.DataName(&d), text))
	}
	for _, host := range hosts {
		name, ref := e.name(host), e.name(host)
		if _, taken := e.View.HostByName(name); taken { // by a new server, which must not be forgotten in its place
			name, ref = "the former "+name, host
		}
		e.find(api.Finding{Kind: api.FindingLost, Host: name, Problem: "the site has lost " + wording.Count(len(lost[host]), "volume") + " with it"}.WithThings(lost[host]).
			WithRemedy("%s brings back those with a backup. Owners give the others up, or go on without their files: %s",
				api.Verbatim("vcnctl host forget %s --restore", ref), api.Verbatim("vcnctl volume restore NAME --empty")))
	}
}

// describeLoss returns the id of the host that had a lost volume, and what is left of the volume.
func (e *exam) describeLoss(d *model.DataVolume) (host string, text api.Text) {
	switch l := d.Loss; {
	case l == nil && d.SavedAs != "":
		return d.Location().Server(), api.Textf("it has a backup of %s", d.Saved.UTC())
	case l == nil:
		return d.Location().Server(), api.Words("no backup of it is known")
	case l.Backup == "" && len(l.Failed) > 0:
		return l.Host, api.Textf("its restore has failed, because no backup could be read; see %s, and repair the repository first", api.Verbatim("vcnctl storage check --last"))
	case l.Backup == "":
		return l.Host, api.Words("no backup of it is known")
	case l.Restore && l.Waits != "":
		return l.Host, api.Textf("its restore has to wait: %s", api.Stored(l.Waits))
	case l.Restore:
		return l.Host, api.Textf("vcn restores %s", api.Stored(l.BackupText()))
	case len(l.Failed) > 0:
		return l.Host, api.Textf("its restore has failed, because a later backup could not be read; it also has %s", api.Stored(l.BackupText()))
	default:
		return l.Host, api.Textf("it has %s", api.Stored(l.BackupText()))
	}
}
