package plan

import (
	"slices"

	"vcn/api"
	"vcn/api/wording"
)

// namedSlurm is the last version of the roll that writes the cluster's name into Slurm's configuration.
const namedSlurm = "slurm@1.1"

func (w *changePlan) naming() error {
	w.noteTexts("title", api.Words(w.r.Spec.Title), api.Words(w.cmd.Spec.Title), api.HowInPlace, nil)
	if w.ch.Name == nil {
		return nil
	}
	if other, taken := w.v.ReservationByName(w.r.Project, *w.ch.Name); taken && other.ID != w.r.ID {
		return nameTaken(&other)
	}
	if *w.ch.Name != w.r.Name && w.ch.Rolls == nil && w.r.Placed() && slices.Contains(w.r.Rolls, namedSlurm) {
		return w.conflict("its nodes were made with "+namedSlurm+", whose scheduler would never start again under another name",
			wording.Do("keep the name, or change the rolls to slurm, which makes every node anew"))
	}
	w.cmd.Name = *w.ch.Name
	w.note("name", w.r.Name, *w.ch.Name, api.HowInPlace, "nodes keep the cluster's name that they booted with")
	return nil
}
