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

// closeEmptyRules reads an empty list of rules in a specification as none. Left out, they are the project's.
func (w *walker) closeEmptyRules(prefix string, m map[string]any) {
	for _, field := range []string{"reach", "reachFrom"} {
		value, given := m[field]
		if list, ok := value.([]any); ok && len(list) == 0 {
			m[field] = []any{ReachNone}
			w.warn(prefix+field, "[] is read as none; for the project's rules leave the field out")
		} else if given && value == nil {
			w.warn(prefix+field, "it has no value, so the cluster is as open as its project; to close it write none")
		}
	}
}

func (w *walker) warnOfRules(reach, reachFrom []string) {
	for _, text := range RuleWarnings(reach) {
		w.warn("reach", text)
	}
	for _, text := range RuleWarnings(reachFrom) {
		w.warn("reachFrom", text)
	}
}
