package control

import (
	"cmp"
	"fmt"
	"slices"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
)

const leftUnlisted = "the repository cannot be read; the log of vcnd says why"

// preview returns the answer of a dry run. It names the obstacles that are known beforehand.
func (e *eraser) preview() api.Erasure {
	v := e.c.cfg.State.View()
	out := api.Erasure{ID: e.ID, Name: e.Name, Project: e.Project, DryRun: true}
	e.backups = nil // they would go first
	needed := e.neededRecords(v)
	out.Parts = e.recordParts(func(id string) string { return cmp.Or(usedBy(v, id), storeAway(v, id), keptAsLink(needed[id])) })
	out.Parts = append(out.Parts, e.backupParts(func(api.Backup) string { return "" })...)
	for _, x := range e.Transfers(v, e.seen) {
		if x.Kind == model.TransferBackup && v.BackupRemains(&x) {
			e.stopped = append(e.stopped, x.ID)
			out.Parts = append(out.Parts, api.ErasurePart{Kind: api.PartTransfer, ID: x.ID})
		}
	}
	if e.needsPrune() || e.hasPendingPrune() {
		out.Parts = append(out.Parts, api.ErasurePart{Kind: api.PartPrune})
	}
	return out
}

// report says what is gone by what hosts have reported and the repository has answered, not by what was asked for.
func (e *eraser) report() api.Erasure {
	v := e.c.cfg.State.View()
	e.Update(v)
	out := api.Erasure{ID: e.ID, Name: e.Name, Project: e.Project}
	needed := e.neededRecords(v)
	out.Parts = e.recordParts(func(id string) string { return recordLeft(v, id, needed[id]) })
	out.Parts = append(out.Parts, e.backupParts(e.backupLeft)...)
	for _, id := range e.stopped {
		part := api.ErasurePart{Kind: api.PartTransfer, ID: id}
		if x, ok := v.Transfer(id); ok && v.BackupRemains(&x) {
			part.Left = "host " + hostName(v, x.To) + " has not confirmed that it has stopped and removed it"
		}
		out.Parts = append(out.Parts, part)
	}
	if e.pruning || len(e.seen) > 0 {
		out.Parts = append(out.Parts, api.ErasurePart{Kind: api.PartPrune, Left: e.pruneLeft()})
	}
	out.Complete = len(out.Left()) == 0
	return out
}

func (e *eraser) recordParts(left func(id string) string) []api.ErasurePart {
	parts := []api.ErasurePart{}
	for _, d := range e.Records {
		part := api.ErasurePart{Kind: api.PartVolume, ID: d.ID, Name: d.Name, Time: new(d.Created), Left: left(d.ID)}
		if e.IsSnapshot(&d) {
			part.Kind = api.PartSnapshot
		}
		parts = append(parts, part)
	}
	return parts
}

func (e *eraser) backupParts(left func(api.Backup) string) (parts []api.ErasurePart) {
	for _, b := range e.seen {
		parts = append(parts, api.ErasurePart{Kind: api.PartBackup, ID: b.ID, Time: new(b.Time), Left: left(b)})
	}
	if e.unlisted {
		parts = append(parts, api.ErasurePart{Kind: api.PartBackup, Left: leftUnlisted})
	}
	return parts
}

func (e *eraser) backupLeft(b api.Backup) string {
	switch {
	case !hasBackup(e.backups, b.ID):
		return ""
	case e.refused:
		return "the repository did not delete it: it is append-only, another backup has it locked, or it fails; the log of vcnd says which"
	case e.unlisted:
		return leftUnlisted
	}
	return "it was saved during the erasure"
}

// recordLeft says why the state still has a volume, or returns "".
func recordLeft(v *fsm.View, id string, needed bool) string {
	d, there := v.DataVolume(id)
	switch {
	case !there:
		return ""
	case isPurged(&d):
		return cmp.Or(storeAway(v, id), "its store "+hostName(v, d.Location().Server())+" has not removed it yet")
	}
	return cmp.Or(usedBy(v, id), keptAsLink(needed), "it was not purged; the log of vcnd says why")
}

func isPurged(d *model.DataVolume) bool {
	return d.GoneIndex != 0 || d.Deleted != nil && d.Deleted.Purge
}

// usedBy says which reservation keeps a volume from being purged, or returns "".
func usedBy(v *fsm.View, id string) string {
	d, _ := v.DataVolume(id)
	if users := v.DataUsers(d); len(users) > 0 {
		return fmt.Sprintf("cluster %s names it, and is %s", users[0].Name, users[0].State)
	}
	return ""
}

// storeAway says which store of a volume cannot remove it now, or returns "".
func storeAway(v *fsm.View, id string) string {
	d, there := v.DataVolume(id)
	hosts := slices.Collect(d.Location().Hosts())
	if i := slices.IndexFunc(hosts, func(host string) bool { return !isAlive(v, host) }); there && i >= 0 {
		return "its store " + hostName(v, hosts[i]) + " is away, and cannot remove it before it is back"
	}
	return ""
}

func keptAsLink(needed bool) string {
	if needed {
		return "it goes last, because only its record leads to copies that are left"
	}
	return ""
}

func isAlive(v *fsm.View, host string) bool {
	h, _ := v.Host(host)
	return h.Status == model.HostAlive
}

func hostName(v *fsm.View, host string) string {
	h, _ := v.Host(host)
	return cmp.Or(h.Name, host)
}
