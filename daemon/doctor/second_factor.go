package doctor

import (
	"slices"
	"strings"

	"vcn/api"
	"vcn/fsm/model"
)

// findDifferentACR finds hosts that disagree on the second factor. The leader's setting decides on each login,
// and any host may come to lead. Only operators are told, because the finding names a way around the second factor.
//
// Findings of the kind host:
//   - "hosts differ in login.provider.acr": The leader's setting decides whether a login needs a second factor, and any
//     voter can become the leader.
func (e *exam) findDifferentACR() {
	var settings []string // in the order of their first hosts
	hosts := map[string][]string{}
	for _, h := range e.hosts {
		m, known := e.Members[h.ID]
		if !known || m.Away || h.Status != model.HostAlive {
			continue
		}
		setting := describeACR(m.Vitals.ACR)
		if hosts[setting] == nil {
			settings = append(settings, setting)
		}
		hosts[setting] = append(hosts[setting], h.Name)
	}
	if len(settings) < 2 {
		return
	}
	f := api.Finding{Kind: api.FindingHost, Problem: "hosts differ in login.provider.acr, so the need for a second factor depends on which host leads",
		Remedy: "give all hosts the same list in vcnd.yaml, and restart vcnd there; it needs vcn 0.6 or later"}
	for _, setting := range settings {
		f.Things = append(f.Things, strings.Join(hosts[setting], ", ")+": "+setting)
	}
	e.find(f)
}

// describeACR returns the same text for lists that accept the same logins.
func describeACR(values []string) string {
	if len(values) == 0 {
		return "not set"
	}
	return strings.Join(slices.Compact(slices.Sorted(slices.Values(values))), " ")
}
