package api

import (
	"slices"
	"strings"
	"testing"
)

func TestEmptyRulesOfASpecificationCloseTheCluster(t *testing.T) {
	for _, text := range []string{"reach: []\nreachFrom: []", `{"reach": [], "reachFrom": []}`} {
		f, err := DecodeSpecFile(strings.NewReader(text))
		none := []string{ReachNone}
		if err != nil || !slices.Equal(f.Spec.Reach, none) || !slices.Equal(f.Spec.ReachFrom, none) {
			t.Errorf("%s is read as %q and %q: %v", text, f.Spec.Reach, f.Spec.ReachFrom, err)
		}
	}
}

func TestAmbiguousInputIsRefusedUnlessItIsStored(t *testing.T) {
	for text, want := range map[string]string{
		"reach:\n": "reach: want a value: none", `{"reachFrom": null}`: "reachFrom: want a value: none", "frontend: {cpus: 2.000}": "2000 or 2, because 2.000 can mean both",
	} {
		if _, err := ReadSpec(strings.NewReader(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q gives %v, want %s", text, err, want)
		}
	}
	var s Spec
	if err := ReadStored(strings.NewReader("{reach: null, frontend: {cpus: 2.000}}"), SpecSizeMax, &s); err != nil || s.Reach != nil || s.Frontend.CPUs != 2 {
		t.Errorf("a stored file is read as %+v, %v", s, err)
	}
}

func TestAdviceAboutRulesCanBeTypedBackIn(t *testing.T) {
	for typed, advised := range map[string]string{
		"0.0.0.0:443": "0.0.0.0/0:443", "0.0.0.0": "all", "all:443": "0.0.0.0/0:443", "*:53/udp": "0.0.0.0/0:53/udp", "192.0.2.1:53": "192.0.2.1:53/udp",
	} {
		said := strings.Join(RuleWarnings([]string{typed}), "")
		if _, err := ParseRule(typed); err != nil {
			said = wantOf(err)
		}
		if _, err := ParseRule(advised); err != nil || !strings.Contains(said, advised) || RuleWarnings([]string{advised}) != nil {
			t.Errorf("%s: it says %q, want %s: %v", typed, said, advised, err)
		}
	}
	if got := RuleWarnings([]string{"192.0.2.1:53", "192.0.2.0/24:53/udp", "127.0.0.1:3128"}); len(got) != 1 || !strings.HasPrefix(got[0], "127.") {
		t.Errorf("the warnings are %q", got)
	}
}

func TestAdviceAboutPricesCanBeTypedBackIn(t *testing.T) {
	resolve := func(price string) []FieldError {
		_, errs := PriceRequest{Rates: map[string]string{BudgetStorage: price}}.Resolve()
		return errs
	}
	for typed, advised := range map[string]string{
		"0.00006849315": "0.000068493", "6,849315E-05": "0.000068493", "0.05/month": "0.000068493", "10/TiB/month": "0.000013378",
	} {
		if errs := resolve(typed); len(errs) != 1 || !strings.HasPrefix(errs[0].Want, advised+":") || resolve(advised) != nil {
			t.Errorf("%s: %v, want %s", typed, errs, advised)
		}
	}
	for _, typed := range []string{"1e-20", "1e20", "1/fortnight", "1,500/month"} {
		if errs := resolve(typed); len(errs) != 1 || errs[0].Want != wantPrice {
			t.Errorf("%s: %v", typed, errs)
		}
	}
}

func TestMountsMayHaveAnyDepthOutsideTheSystem(t *testing.T) {
	for mount, ok := range map[string]bool{"/opt/ohpc/pub": true, "/cvmfs/sft.cern.ch/lcg/views": true, "/usr/local/x": false, strings.Repeat("/a", 101): false} {
		if want := checkMount(mount); (want == "") != ok {
			t.Errorf("%s: want %q", mount, want)
		}
	}
}
