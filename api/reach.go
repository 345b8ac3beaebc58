package api

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"
)

// RulesMax bounds the rules of one direction.
const RulesMax = 64

// Each of these words stands alone in place of a list of rules.
const (
	ReachAll  = "all"
	ReachNone = "none"
)

const wantReach = "none, all, or an IPv4 address or network with optional ports, such as 192.0.2.7:27000, 198.51.100.0/24 or 192.0.2.53:53/udp"

// Rule allows traffic with an IPv4 network. Without Ports it allows every protocol.
type Rule struct {
	Net   netip.Prefix
	Ports Ports `json:",omitzero"`
}

// Everywhere is the rule that allows everything.
var Everywhere = Rule{Net: netip.PrefixFrom(netip.IPv4Unspecified(), 0)}

// ParseRule reads all, 192.0.2.7, 192.0.2.0/24 or 192.0.2.0/24:53/udp. The error is a FieldError without a field.
func ParseRule(s string) (r Rule, err error) {
	if s == ReachAll {
		return Everywhere, nil
	}
	network, ports, hasPorts := strings.Cut(s, ":")
	if hasPorts && slices.Contains([]string{ReachAll, "any", "*", ""}, network) {
		if r, err := ParseRule(Everywhere.Net.String() + ":" + ports); err == nil {
			return Rule{}, FieldError{Value: s, Want: r.String()}
		}
	}
	if !strings.Contains(network, "/") {
		network += "/32"
	}
	if r.Net, err = netip.ParsePrefix(network); err != nil {
		return Rule{}, FieldError{Value: s, Want: wantReach}
	}
	if r.Net != r.Net.Masked() {
		return Rule{}, FieldError{Value: s, Want: fmt.Sprintf("the address %s, or the network %s", r.Net.Addr(), r.Net.Masked())}
	}
	if hasPorts {
		if r.Ports, err = ParsePorts(ports); err != nil {
			return Rule{}, FieldError{Value: s, Want: "after the colon " + wantOf(err)}
		}
	}
	return r, nil
}

// String is the inverse of ParseRule.
func (r Rule) String() string {
	text := strings.TrimSuffix(r.Net.String(), "/32")
	switch {
	case r == Everywhere:
		return ReachAll
	case r.Ports != Ports{}:
		return text + ":" + r.Ports.String()
	}
	return text
}

// intersect returns what both rules allow, if there is anything.
func (r Rule) intersect(o Rule) (Rule, bool) {
	if r.Net.Bits() < o.Net.Bits() {
		r, o = o, r
	}
	a, b := cmp.Or(r.Ports, o.Ports), cmp.Or(o.Ports, r.Ports)
	r.Ports = Ports{max(a.First, b.First), min(a.Last, b.Last), a.Protocol}
	return r, r.Net.Overlaps(o.Net) && a.Protocol == b.Protocol && r.Ports.First <= r.Ports.Last
}

// within reports whether o allows all that r allows.
func (r Rule) within(o Rule) bool {
	both, ok := r.intersect(o)
	return ok && both == r
}

// Perimeter has the rules of a closed cluster. An empty list allows nothing. A nil *Perimeter is that of an open cluster.
type Perimeter struct {
	Reach []Rule // what the cluster may connect to, with the peer's ports
	From  []Rule // who may connect to the frontend, with the frontend's ports
}

func (p *Perimeter) rules() (reach, from []Rule) {
	if p == nil {
		return []Rule{Everywhere}, []Rule{Everywhere}
	}
	return p.Reach, p.From
}

// Narrow returns what is left of p by the reach and reachFrom of a project or a specification. An empty list takes
// nothing away.
func (p *Perimeter) Narrow(reach, reachFrom []string) *Perimeter {
	if len(reach)+len(reachFrom) == 0 {
		return p
	}
	out, in := p.rules()
	out, in = narrowed(out, reach), narrowed(in, reachFrom)
	if slices.Contains(out, Everywhere) && slices.Contains(in, Everywhere) {
		return nil
	}
	return &Perimeter{out, in}
}

// narrowed returns what both the rules and the texts allow. A text that is no rule allows nothing.
func narrowed(rules []Rule, texts []string) (out []Rule) {
	if len(texts) == 0 {
		return rules
	}
	for _, text := range texts {
		asked, err := ParseRule(text)
		for _, r := range rules {
			if both, ok := r.intersect(asked); err == nil && ok && !slices.ContainsFunc(out, both.within) {
				out = append(slices.DeleteFunc(out, func(o Rule) bool { return o.within(both) }), both)
			}
		}
	}
	return out
}

// Texts returns the rules as reach and reachFrom. Both are nil for an open cluster.
func (p *Perimeter) Texts() (reach, reachFrom []string) {
	if p == nil {
		return nil, nil
	}
	return ruleTexts(p.Reach), ruleTexts(p.From)
}

func ruleTexts(rules []Rule) (texts []string) {
	if len(rules) == 0 {
		return []string{ReachNone}
	}
	for _, r := range rules {
		texts = append(texts, r.String())
	}
	return texts
}

// Widened names the rules of a specification that p, the perimeter of its project, does not allow.
func (p *Perimeter) Widened(reach, reachFrom []string) []FieldError {
	var c checker
	check := func(field string, texts []string, allowed []Rule) {
		for i, text := range texts {
			if r, err := ParseRule(text); err == nil && !slices.ContainsFunc(allowed, r.within) {
				c.bad(fmt.Sprintf("%s[%d]", field, i), text, "no more than the operator allows the project: "+strings.Join(ruleTexts(allowed), ", "))
			}
		}
	}
	out, in := p.rules()
	check("reach", reach, out)
	check("reachFrom", reachFrom, in)
	return c.errs
}

// normalRules returns rules in the form in which they can be compared.
func normalRules(texts []string) []string {
	out := slices.Clone(texts)
	for i, text := range texts {
		if r, err := ParseRule(text); err == nil {
			out[i] = r.String()
		}
	}
	return out
}

// reach checks the rules of one direction.
func (c *checker) reach(field string, texts []string) {
	if len(texts) > RulesMax {
		c.bad(field, fmt.Sprintf("%d rules", len(texts)), fmt.Sprintf("at most %d", RulesMax))
		return
	}
	for i, text := range texts {
		at := fmt.Sprintf("%s[%d]", field, i)
		if r, err := ParseRule(text); err != nil && text != ReachNone {
			c.bad(at, text, wantOf(err))
		} else if len(texts) > 1 && (text == ReachNone || r == Everywhere) {
			c.bad(at, text, "either "+text+" alone, or the other rules")
		}
	}
}

// projectReach also refuses an empty list, which one operator would read as none and another as all.
func (c *checker) projectReach(field string, texts []string) {
	if c.reach(field, texts); texts != nil && len(texts) == 0 {
		c.bad(field, "[]", wantReach)
	}
}
