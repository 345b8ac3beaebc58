package doctor

import (
	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
)

// Advise returns what an operator may want to change although nothing is wrong. followsExtraFor reports whether that
// policy binds a cluster.
//
// Findings of the kind advice:
//   - "extra workers are booked without a bound": The policy `extraFor` is not set, so one job without a time limit can
//     keep an autoscaled worker booked until its cluster ends.
//   - "does not bind … without the roll slurm": The listed clusters have an old `slurm` roll or another scheduler. They
//     ignore `extraFor`, and book autoscaled workers until their slots end.
//   - "extra workers may take the last core": The policy `keepFree` is not set, so autoscaled workers can use all the
//     capacity of the site.
func Advise(v *fsm.View, followsExtraFor func(*model.Reservation) bool) (advice []api.Finding) {
	m, _ := v.Meta()
	autoscale, unbound := 0, []api.Text{}
	for r := range v.Elastic() {
		if !r.Spec.Elastic() {
			continue
		}
		autoscale++
		if outlasts := r.End.Sub(r.Start) > m.Policy.ExtraFor; outlasts && !followsExtraFor(r) {
			unbound = append(unbound, api.Verbatim("%s --project %s", r.Name, r.Project))
		}
	}
	if autoscale == 0 {
		return nil
	}
	f := api.Finding{Kind: api.FindingAdvice}
	if m.Policy.ExtraFor == 0 {
		advice = append(advice, f.WithProblem("extra workers are booked without a bound, so one job without a time limit can block the calendar until its cluster ends").
			WithRemedy("%s", api.Verbatim("vcnctl policy set --extra-for %s", api.DefaultPolicy().ExtraFor)))
	} else if len(unbound) > 0 {
		advice = append(advice, f.WithProblem("%s does not bind %s without the roll slurm 1.6 or later", api.Verbatim("extraFor"), wording.Count(len(unbound), "cluster")).
			WithRemedy("ask the owners to change their software, and to renew their frontends").WithThings(sortTexts(unbound)))
	}
	if m.Policy.KeepFree == 0 {
		advice = append(advice, f.WithProblem("extra workers may take the last core, so asap, access to files and the failover of a frontend may find no room").
			WithRemedy("%s", api.Verbatim("vcnctl policy set --keep-free %s", api.DefaultPolicy().KeepFree)))
	}
	return advice
}
