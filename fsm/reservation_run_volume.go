package fsm

import (
	"slices"

	"vcn/fsm/model"
)

// RunVolume is a data volume that was made for a run. Both rows are constants.
type RunVolume struct {
	Volume *model.DataVolume
	// Run is, of a series, the last date whose command has started, if there is one.
	Run *model.Reservation
}

// runVolumes returns the volumes of a project's runs, by their ids. It reads all reservations, because no index has those
// that are over by their project.
func (r reader) runVolumes(project string) map[string]RunVolume {
	out := map[string]RunVolume{}
	for run := range scan[model.Reservation](r, tabReservations, "id", "") {
		if run.Project != project || !run.HasRunVolume() {
			continue
		}
		v, ok := r.dataVolume(project, run.Spec.HomeVolume())
		if !ok || v.Created.After(run.Created) { // a younger volume only has the name
			continue
		}
		if other, seen := out[v.ID]; !seen || run.Run.Status.Started.After(other.Run.Run.Status.Started) {
			out[v.ID] = RunVolume{v, run}
		}
	}
	return out
}

// VolumesOfPastRuns returns the volumes of a project's runs that no reservation needs any more, the oldest first.
func (v *View) VolumesOfPastRuns(project string) (out []RunVolume) {
	ofRuns := v.runVolumes(project)
	for d := range scan[model.DataVolume](v.reader, tabDataVolumes, "name", key(project)) {
		if x, ok := ofRuns[d.ID]; ok && len(v.usersOf(d)) == 0 {
			out = append(out, x)
		}
	}
	slices.SortStableFunc(out, func(a, b RunVolume) int { return a.Volume.Created.Compare(b.Volume.Created) })
	return out
}

// resultsOn returns the run whose results are on a data volume, or nil.
func (r reader) resultsOn(v *model.DataVolume) *model.Reservation {
	if run := r.runVolumes(v.Project)[v.ID].Run; run != nil && !run.Run.Status.Started.IsZero() {
		return run
	}
	return nil
}
