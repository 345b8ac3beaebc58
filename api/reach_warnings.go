package api

import (
	"fmt"
	"slices"
)

// udpServices are those that people expect a rule without a protocol to allow.
var udpServices = map[int]string{53: "DNS", 123: "NTP"}

// RuleWarnings names the rules of one direction that are valid, but cannot do what is probably meant.
func RuleWarnings(texts []string) (warnings []string) {
	var rules []Rule
	for _, text := range texts[:min(len(texts), RulesMax)] {
		if r, err := ParseRule(text); err == nil {
			rules = append(rules, r)
		}
	}
	for _, r := range rules {
		everywhere, byUDP := r, r
		everywhere.Net, byUDP.Ports.Protocol = Everywhere.Net, "udp"
		service := udpServices[int(r.Ports.First)]
		switch {
		case r.Net.Addr().IsUnspecified() && r.Net.Bits() >= 8:
			warnings = append(warnings, fmt.Sprintf("%s matches no machine; for every address write %s", r, everywhere))
		case r.Net.Addr().IsLoopback():
			warnings = append(warnings, fmt.Sprintf("%s matches no packet, because it is each machine itself; write that machine's address in the network", r))
		case service != "" && r.Ports.First == r.Ports.Last && !slices.ContainsFunc(rules, byUDP.within):
			warnings = append(warnings, fmt.Sprintf("%s allows only TCP; for %s add %s", r, service, byUDP))
		}
	}
	return warnings
}

// wantRules says what to write in place of rules that have no value.
const wantRules = "a value: none to allow nothing, all, or rules; or leave the field out"

// emptyRules reads an empty list of rules in a specification as none. It refuses rules without a value, which
// would leave the cluster as open as its project.
func (w *walker) emptyRules(prefix string, m map[string]any) {
	for _, field := range []string{"reach", "reachFrom"} {
		value, given := m[field]
		if list, ok := value.([]any); ok && len(list) == 0 {
			m[field] = []any{ReachNone}
		} else if given && value == nil && !w.stored {
			w.bad(prefix+field, "", wantRules)
		}
	}
}
