package plan

import (
	"fmt"
	"slices"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
)

// pastRunsMax bounds the volumes that a refusal names.
const pastRunsMax = 5

// WithPastRuns returns the refusal with the volumes that past runs have left, if these take storage that it lacks.
// Nobody has made them by hand, so their owners do not think of them.
func (r Refusal) WithPastRuns(v *fsm.View) *Refusal {
	if r.storage == nil {
		return &r
	}
	left := slices.DeleteFunc(v.VolumesOfPastRuns(r.storage.Project), func(x fsm.RunVolume) bool {
		return !x.Volume.Expires.IsZero() && x.Volume.Expires.Before(r.storage.At)
	})
	if len(left) == 0 {
		return &r
	}
	r.Causes = slices.Concat(r.Causes, pastRunCauses(left))
	r.Remedies = slices.Concat(pastRunRemedies(left), r.Remedies)
	return &r
}

func pastRunCauses(left []fsm.RunVolume) (causes []api.Cause) {
	var unnamedBytes int64
	for i, x := range left {
		if i >= pastRunsMax {
			unnamedBytes += x.Volume.SizeBytes
			continue
		}
		life := "no expiry"
		if expires := x.Volume.Expires; !expires.IsZero() {
			life = "until " + expires.In(Zone(x.Run.Zone)).Format("2006-01-02T15:04Z07:00")
		}
		causes = append(causes, api.Cause{Name: x.Run.Name, Text: fmt.Sprintf("the data volume %s (%s, %s) is left of %s's run %s (%s), id %s",
			x.Volume.Name, api.Quantity(x.Volume.SizeBytes).Short(), life, x.Run.Spec.Run.User, x.Run.Name, x.Run.Run.Status.State, x.Run.ID)})
	}
	if more := len(left) - pastRunsMax; more > 0 {
		causes = append(causes, api.NewCause("", api.Textf("and %s of past runs (%s)%s",
			wording.Count(more, "more volume"), api.Quantity(unnamedBytes), api.Hint("vcnctl volume list has them all"))))
	}
	return causes
}

// pastRunRemedies gives the commands for the oldest volume. Its results are fetched first, if it has any.
func pastRunRemedies(left []fsm.RunVolume) (next advice) {
	oldest := left[0]
	if !oldest.Run.Run.Status.Started.IsZero() {
		next = append(next, wording.Run("fetch a run's results into its directory", "run --attach "+oldest.Run.ID))
	} else if slices.ContainsFunc(left, func(x fsm.RunVolume) bool { return !x.Run.Run.Status.Started.IsZero() }) {
		next = append(next, wording.Run("fetch a run's results into its directory", "run --attach ID"))
	}
	return append(next, wording.Run("delete its volume, which then counts no more", "volume delete "+oldest.Volume.Name))
}

// DataQuotaRefusal says to a person that the site allows a project no more data volumes.
func DataQuotaRefusal(e *fsm.DataQuotaError) *Refusal {
	return &Refusal{Code: api.CodeConflict, Detail: e.Error(), storage: &fsm.StorageShortage{Project: e.Project},
		Remedies: advice{GiveBack}}
}
