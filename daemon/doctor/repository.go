package doctor

import (
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// unreadMax is how long no part of the repository may be read. One is due each week, and may take days.
const unreadMax = 14 * 24 * time.Hour

// findRepositoryFaults repeats what the checks of the repository of backups have found.
//
// Findings of the kind backup:
//   - "the repository of backups is damaged": A check has found damaged data. Backups that need this data are likely to
//     fail when you restore them.
//   - "the check of the repository of backups has failed": vcn could not complete a check, so it does not know whether
//     the repository is intact.
//   - "no check of the repository of backups has ended": A check is due each week, and none has finished for 14 days.
func (e *exam) findRepositoryFaults() {
	if !slices.ContainsFunc(e.hosts, func(h model.Host) bool { return !h.NoBackups }) { // what is known is of a former repository
		return
	}
	check := e.View.RepositoryCheck()
	if check.Damage != nil {
		e.find(api.Finding{Kind: api.FindingBackup, Problem: "the repository of backups is damaged; " + check.Damage.Summary()}.
			WithRemedy("%s names the packs and backups; repair it as docs/howto/backups.md#repair-the-repository says", api.Verbatim("vcnctl storage check --last")))
		e.summarize("the repository of backups is damaged")
	}
	switch {
	case check.Failure != "":
		e.find(api.Finding{Kind: api.FindingBackup, Problem: "the check of the repository of backups has failed, at " + utc(check.Tried) + ": " + check.Failure}.
			WithRemedy("try %s on a storage host, and then %s; vcn tries again each hour", api.Verbatim("restic snapshots"), api.Verbatim("vcnctl storage check")))
	case !check.Read.IsZero() && e.Now.Sub(check.Read) > unreadMax:
		e.find(api.Finding{Kind: api.FindingBackup, Problem: "no check of the repository of backups has ended since " + utc(check.Read)}.
			WithRemedy("a check begins anew with each leader; look at %s on the host that leads", api.Verbatim("journalctl -u vcnd")))
	}
}
