package doctor

import (
	"slices"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
)

// Advise returns what an operator may want to change although nothing is wrong. followsExtraFor reports whether that
// policy binds a cluster.
func Advise(v *fsm.View, followsExtraFor func(*model.Reservation) bool) (advice []api.Finding) {
	m, _ := v.Meta()
	autoscale, unbound := 0, []string{}
	for r := range v.Elastic() {
		if !r.Spec.Elastic() {
			continue
		}
		autoscale++
		if outlasts := r.End.Sub(r.Start) > m.Policy.ExtraFor; outlasts && !followsExtraFor(r) {
			unbound = append(unbound, r.Name+" --project "+r.Project)
		}
	}
	if autoscale == 0 {
		return nil
	}
	advise := func(problem, remedy string, things ...string) {
		advice = append(advice, api.Finding{Kind: api.FindingAdvice, Problem: problem, Remedy: remedy, Things: things})
	}
	if m.Policy.ExtraFor == 0 {
		advise("extra workers are booked without a bound, so one job without a time limit can block the calendar until its cluster ends",
			"vcnctl policy set --extra-for "+api.DefaultPolicy().ExtraFor)
	} else if len(unbound) > 0 {
		slices.Sort(unbound)
		advise("extraFor does not bind "+wording.Count(len(unbound), "cluster")+" without the roll slurm 1.6 or later",
			"ask the owners to change their software, and to renew their frontends", slices.Compact(unbound)...)
	}
	if m.Policy.KeepFree == 0 {
		advise("extra workers may take the last core, so asap, access to files and the failover of a frontend may find no room",
			"vcnctl policy set --keep-free "+api.DefaultPolicy().KeepFree)
	}
	return advice
}
