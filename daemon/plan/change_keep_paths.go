package plan

import (
	"fmt"
	"strings"

	"vcn/api"
	"vcn/api/wording"
	"vcn/rolls"
)

// checkKeepPaths refuses paths that a frontend of this recipe would not keep.
func checkKeepPaths(spec api.Spec, frontend rolls.Recipe) error {
	if len(spec.KeepPaths) > 0 && !frontend.KeepsOwnersPaths() {
		return invalid("its rolls cannot keep the owner's paths", []api.FieldError{{Field: "keepPaths", Value: strings.Join(spec.KeepPaths, " "),
			Want: "none with " + frontend.Rolls[0].ID() + ": name its rolls without versions first, and renew a frontend that runs"}})
	}
	var errs []api.FieldError
	for i, path := range spec.KeptPaths() {
		if roll := frontend.RollOfFile(path); roll != nil {
			errs = append(errs, api.FieldError{Field: fmt.Sprintf("keepPaths[%d]", i), Value: path,
				Want: "a file of your own: the roll " + roll.Name + " writes this one on each new disk"})
		}
	}
	if len(errs) > 0 {
		return invalid("", errs)
	}
	return nil
}

// keepPaths checks and notes what the frontend keeps for its owner. Both the disk that it has and the next one must be able to.
func (w *changePlan) keepPaths() error {
	from, to := strings.Join(w.r.Spec.KeepPaths, " "), strings.Join(w.cmd.Spec.KeepPaths, " ")
	if from == to {
		return nil
	}
	catalog := w.Catalog(w.r.Project)
	if next, err := catalog.Resolve(w.cmd.Rolls, api.FrontendName); err == nil { // otherwise it cannot be renewed at all
		if err := checkKeepPaths(w.cmd.Spec, next); err != nil {
			return err
		}
	}
	if hasDisk := w.r.Running() || w.r.Kept; hasDisk && to != "" {
		has, _ := w.v.Software(&w.r, &w.r.Nodes[0])
		if now, err := catalog.Resolve(has, api.FrontendName); err == nil && !now.KeepsOwnersPaths() {
			return w.conflict("its frontend still has "+now.Rolls[0].ID()+", which cannot keep the owner's paths",
				wording.Do("copy the files to a home, renew the frontend with the latest rolls, and name the paths then"))
		}
	}
	w.note("keepPaths", from, to, api.HowInPlace, "they go along whenever the frontend is renewed")
	return nil
}
