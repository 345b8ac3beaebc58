package plan

import (
	"slices"
	"strings"

	"vcn/api"
	"vcn/fsm"
)

// basesWithoutShares are the versions of the roll base that mount no shares.
var basesWithoutShares = []string{"base@1.1", "base@1.2", "base@1.3"}

// checkAccess refuses what the project's rules and grants do not allow. Only the rules that are asked for now must lie
// within the project's: older ones are cut to fit when the operator narrows the project.
func checkAccess(v *fsm.View, spec *api.Spec, reach, reachFrom []string) error {
	p, _ := v.Project(spec.Project)
	if errs := append(p.Perimeter().Widened(reach, reachFrom), v.AccessFaults(spec.Project, spec)...); len(errs) > 0 {
		return invalid("", errs)
	}
	return nil
}

// checkShareRolls refuses rolls whose nodes would be ready without their shares.
func (d *draft) checkShareRolls() error {
	if len(d.spec.Shares) == 0 || !slices.ContainsFunc(d.rolls, func(r string) bool { return slices.Contains(basesWithoutShares, r) }) {
		return nil
	}
	return invalid("its rolls cannot mount shares", []api.FieldError{{
		Field: "rolls", Value: strings.Join(d.spec.Rolls, " "), Want: "a version of the roll base that mounts shares: leave the versions out"}})
}

// access checks and notes the rules after the change.
func (w *changePlan) access() error {
	changed := func(field string, was, now []string) []string {
		if slices.Equal(was, now) {
			return nil
		}
		w.note(field, strings.Join(was, " "), strings.Join(now, " "), api.HowInPlace, "its gateway follows within seconds, if it runs")
		return now
	}
	was, now := &w.r.Spec, &w.cmd.Spec
	return checkAccess(w.v, now, changed("reach", was.Reach, now.Reach), changed("reachFrom", was.ReachFrom, now.ReachFrom))
}
