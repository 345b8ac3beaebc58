package doctor

import (
	"cmp"
	"slices"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm/model"
)

// soleCopiesNamed bounds the volumes that the finding lists.
const soleCopiesNamed = 10

// findSoleCopies says how much data would be lost with one host, once some of it is old enough to have had a backup.
// Data that somebody wants without backups is no fault, and nor is a single host without a repository.
//
// Findings of the kind sole:
//   - "have no second copy": The listed volumes and homes are neither in Ceph nor in a recent backup, so the loss of
//     one host would destroy them. If a project needs no backups, `vcnctl project change NAME --site-backups off`
//     removes its volumes from the finding.
func (e *exam) findSoleCopies() {
	hasRepository := HasRepository(e.hosts)
	if len(e.hosts) == 1 && !hasRepository {
		return
	}
	var allBytes, overdueBytes int64
	var overdue []model.DataVolume
	for _, d := range e.View.WithoutSecondCopy(e.Now) {
		allBytes += d.SizeBytes
		if e.lacksBackup(&d) {
			overdue, overdueBytes = append(overdue, d), overdueBytes+d.SizeBytes
		}
	}
	if len(overdue) == 0 {
		return
	}
	slices.SortStableFunc(overdue, func(a, b model.DataVolume) int { return cmp.Compare(b.SizeBytes, a.SizeBytes) })
	var things []api.Text
	for _, d := range overdue[:min(len(overdue), soleCopiesNamed)] {
		things = append(things, e.soleCopy(&d))
	}
	if more := len(overdue) - soleCopiesNamed; more > 0 {
		things = append(things, api.Textf("and %s more", api.Number(more)))
	}
	e.find(api.Finding{Kind: api.FindingSole}.WithThings(things).WithRemedy("%s", e.backupRemedy(hasRepository)).
		WithProblem("%s of volumes and homes have no second copy, neither in Ceph nor in a recent backup; %s with %s should have one by now",
			api.Quantity(allBytes), wording.Count(len(overdue), "volume"), api.Quantity(overdueBytes)))
}

// HasRepository reports whether some storage host has a repository of backups.
func HasRepository(hosts []model.Host) bool {
	return slices.ContainsFunc(hosts, func(h model.Host) bool { return slices.Contains(h.Classes, api.ClassStorage) && !h.NoBackups })
}

// lacksBackup reports whether a volume without a recent backup is a fault that no other finding names.
func (e *exam) lacksBackup(d *model.DataVolume) bool {
	if p, _ := e.View.Project(d.Project); p.NoSiteBackups || d.Backups.ByOwner() {
		return false
	}
	if r, ok := e.View.Reservation(d.Of); ok && r.Spec.HomeBackups.Declines() {
		return false
	}
	if m, _ := e.View.Meta(); !d.Backups.Site && e.Now.Sub(d.Created) <= m.Policy.ScheduleAfter {
		return false
	}
	return e.Now.Sub(d.Created) > d.BackupLasts()
}

func (e *exam) soleCopy(d *model.DataVolume) api.Text {
	text := api.Textf("%s/%s on %s, %s", d.Project, e.View.DataName(d), e.name(d.Location().Server()), api.Quantity(d.SizeBytes))
	if !d.Saved.IsZero() {
		text = api.Textf("%s; %s", text, e.age(d))
	}
	return api.JoinTexts("; ", text, api.Stored(d.Backups.Missed).Text())
}

func (e *exam) backupRemedy(hasRepository bool) api.Text {
	schedule := api.Verbatim("vcnctl policy set --backups 1d")
	m, _ := e.View.Meta()
	switch scheduled := m.Policy.Backups.Every > 0; {
	case !hasRepository && scheduled:
		return api.Textf("give the storage hosts a repository of backups, as docs/howto/backups.md shows; the site's schedule then begins")
	case !hasRepository:
		return api.Textf("give the storage hosts a repository of backups, as docs/howto/backups.md shows, and run %s", schedule)
	case !scheduled:
		return api.Textf("let the site back up what lives long: %s", schedule)
	}
	return api.Textf("the site's schedule has yet to reach them, or lacks room: see %s; %s makes one now", api.Verbatim("vcnctl storage list"), api.Verbatim("vcnctl volume backup NAME"))
}
