package api

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
)

func TestWrongRulesAndSharesAreRefusedWithWhatIsRight(t *testing.T) {
	for text, want := range map[string]string{
		"reach: none\nreachFrom: [192.0.2.0/24:22, 192.0.2.7:1-9/udp]\nshares: [{name: a, mount: /apps}]": "",

		"reach: example.org":       "an IPv4 address",
		"reach: '2001:db8::/32'":   "an IPv4 address",
		"reach: ''":                "an IPv4 address",
		"reach: 192.0.2.7/24":      "the address 192.0.2.7, or the network 192.0.2.0/24",
		"reachFrom: '192.0.2.7:'":  "after the colon a port",
		"reach: [none, 192.0.2.7]": "none alone",
		"reach: [192.0.2.7, all]":  "all alone",

		"shares: [{name: a, mount: /home}]":                                 "a new directory",
		"shares: [{name: a, mount: /apps/x}]":                               "a new directory",
		"shares: [{name: 'a,b', mount: /a}]":                                WantPoolName,
		"shares: [{name: a, mount: /a}, {name: a, mount: /b}]":              "each share once",
		"shares: [{name: a, mount: /a}, {name: b, mount: /a/b}]":            "a is mounted at /a",
		"shares: [{name: a, mount: /a}]\nvolumes: [{name: v, mount: /a/b}]": "v is mounted at /a/b",
		"shares: [{name: a, mount: /a}]\nimage: rocky":                      "imported image",
	} {
		s, err := ReadSpec(strings.NewReader("name: lab\nslot: {start: asap, for: 1h}\nworkers: [{count: 1}]\n" + text))
		if err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		if errs := s.Defaults().ValidateBooked(); (want == "") != (len(errs) == 0) || !strings.Contains(fmt.Sprint(errs), want) {
			t.Errorf("%s: %v, want %q", text, errs, want)
		}
	}
	if errs := (ProjectSpec{Name: "p", Reach: []string{}}).Validate(); len(errs) != 1 {
		t.Errorf("a project's empty reach: %v", errs)
	}
}

// allowed returns which of some packets the rules allow, one bit for each.
func allowed(texts []string) (bits uint64) {
	for _, address := range []string{"192.0.2.7", "192.0.2.8", "192.0.2.200", "198.51.100.1"} {
		for _, protocol := range []string{"tcp", "udp", "icmp"} {
			for _, port := range []int{21, 22, 53, 80, 99} {
				bits <<= 1
				if len(texts) == 0 || slices.ContainsFunc(texts, func(text string) bool {
					r, _ := ParseRule(text)
					return r.Net.Contains(netip.MustParseAddr(address)) && (r.Ports == Ports{} || r.Ports.Protocol == protocol && r.Ports.First <= port && port <= r.Ports.Last)
				}) {
					bits |= 1
				}
			}
		}
	}
	return bits
}

func TestAClusterMayDoWhatBothItsProjectAndItsSpecificationAllow(t *testing.T) {
	lists := [][]string{nil, {"all"}, {"none"}}
	rules := []string{"192.0.2.7", "192.0.2.0/25", "192.0.2.0/24:22-53", "192.0.2.7:53/udp", "0.0.0.0/0:53-80", "192.0.2.7:80"}
	for _, a := range rules {
		for _, b := range rules {
			lists = append(lists, []string{a, b})
		}
	}
	for _, project := range lists {
		for _, spec := range lists {
			p := (*Perimeter)(nil).Narrow(project, spec)
			reach, from := p.Narrow(spec, project).Texts()
			want := allowed(project) & allowed(spec)
			if allowed(reach) != want || allowed(from) != want || (reach == nil) != (want == allowed(nil)) {
				t.Fatalf("%v and %v give %v and %v", project, spec, reach, from)
			}
			if errs := p.Widened(spec, nil); spec != nil && (len(errs) > 0) != (want != allowed(spec)) {
				t.Fatalf("%v within %v: %v", spec, project, errs)
			}
		}
	}
}
