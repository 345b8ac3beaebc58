package plan

import (
	"slices"
	"strings"

	"vcn/api"
)

// slurmOfFifthRelease takes a job in a cluster without workers for one that may still start.
const slurmOfFifthRelease = "slurm@1.5"

// checkNoWorkers refuses a run without workers whose rolls could not start its frontend.
func checkNoWorkers(spec api.Spec, rolls []string) error {
	if !spec.HasNoWorkers() {
		return nil
	}
	refuse := func(detail, want string) error {
		return invalid(detail, []api.FieldError{{Field: "rolls", Value: strings.Join(spec.Rolls, " "), Want: want}})
	}
	if hasRoll(rolls, api.ScratchGroup) && spec.ScratchSpace() == nil {
		return refuse("without workers, no node could keep the files of /scratch", "no roll scratch, or /scratch on data nodes (scratch.size)")
	}
	if slices.Contains(rolls, slurmOfFifthRelease) {
		return refuse("a job would wait for workers until the slot ends", "the roll slurm in version 1.6 or later")
	}
	return nil
}

func (w *changePlan) noWorkers() error { return checkNoWorkers(w.cmd.Spec, w.cmd.Rolls) }
