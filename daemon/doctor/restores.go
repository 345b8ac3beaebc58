package doctor

import (
	"cmp"

	"vcn/api"
	"vcn/fsm/model"
)

// findFailedRestores finds the restores of volumes that have failed, for as long as the state keeps their transfers.
// A new try or the deletion of the volume ends the finding. Lost volumes have a finding of their own.
//
// Findings of the kind restore:
//   - "the restore of … has failed": The finding ends with the next attempt, when the volume is deleted, or after ten
//     minutes. The event `volume.restore_failed` remains. A volume that was lost with its host appears under the kind
//     `lost` instead.
func (e *exam) findFailedRestores() {
	for _, x := range e.View.Transfers() {
		// The state does not record whether a restore in place was cancelled, so each that has not finished counts.
		hasFailed := x.Broke || x.Replaces != "" && x.Failed != ""
		if x.Purpose() != model.TransferRestore || !hasFailed {
			continue
		}
		d, ok := e.View.DataVolume(cmp.Or(x.Replaces, x.Into))
		if !ok || !d.Present() || d.Loss != nil {
			continue
		}
		if latest, _ := e.View.TransferOf(&d); latest.ID != x.ID && !latest.Automatic {
			continue
		}
		e.find(api.Finding{Kind: api.FindingRestore, Problem: "the restore of " + d.Project + "/" + e.View.DataName(&d) + " has failed: " + x.Failed}.
			WithRemedy("repair the cause, and restore the volume again; %s finds damaged backups", api.Verbatim("vcnctl storage check")))
	}
}
