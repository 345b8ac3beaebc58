package doctor

import (
	"al.essio.dev/pkg/shellescape"

	"vcn/api"
)

// findStatesBeforeRestore finds the files in which vcnd restore has saved a host's newer state. Nothing else removes them.
//
// Findings of the kind snapshot:
//   - "it keeps the state from before a restore": `vcnd restore` has saved the newer state of this host as
//     `before-restore-INDEX.vcnsnapshot` in the data directory. The file contains all secrets, and is not encrypted
//     unless a snapshot key was set. vcn never deletes it, not even with `--fix`.
func (e *exam) findStatesBeforeRestore() {
	for _, h := range e.hosts {
		if files := e.vitals(h.ID).BeforeRestore; len(files) > 0 {
			e.find(api.Finding{Kind: api.FindingSnapshot, Host: h.Name,
				Problem: "it keeps the state from before a restore, which has all secrets and may be plain"}.
				WithRemedy("unless you will go back to that state, run there: %s", api.Verbatim("rm %s", shellescape.QuoteCommand(files))))
		}
	}
}
