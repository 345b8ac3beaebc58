package doctor

import (
	"al.essio.dev/pkg/shellescape"

	"vcn/api"
)

// findStatesBeforeRestore finds the files in which vcnd restore has saved a host's newer state. Nothing else removes them.
func (e *exam) findStatesBeforeRestore() {
	for _, h := range e.hosts {
		if files := e.vitals(h.ID).BeforeRestore; len(files) > 0 {
			e.find(api.Finding{Kind: api.FindingSnapshot, Host: h.Name,
				Problem: "it keeps the state from before a restore, which has all secrets and may be plain"}.
				WithRemedy("unless you will go back to that state, run there: %s", api.Verbatim("rm %s", shellescape.QuoteCommand(files))))
		}
	}
}
