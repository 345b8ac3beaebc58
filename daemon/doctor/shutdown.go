package doctor

import (
	"slices"

	"vcn/api"
	"vcn/fsm/model"
)

// findShutdown names the shutdown of the site that is under way, and what it waits for.
//
// Findings of the kind shutdown:
//   - "the site is shut down until": The finding lists what the shutdown still waits for. During a shutdown, the doctor
//     does not examine clusters and images.
func (e *exam) findShutdown(s *model.Shutdown) {
	e.find(api.Finding{Kind: api.FindingShutdown, Things: slices.Collect(e.View.ShutdownWaits(s)),
		Problem: "the site is shut down until " + utc(s.End) + ": " + s.Reason}.
		WithRemedy("%s shows how far that is, and %s ends it early", api.Verbatim("vcnctl host maintenance --all"), api.Verbatim("--cancel")))
}
