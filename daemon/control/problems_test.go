package control_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/internal/caller"
)

func TestRefusalHasItsShortageAndRemediesAsDataBesideTheReleasedTexts(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	if p := problem(t, tryReserve(t, r, controltest.Spec("lab", 200)), api.CodeNoFit); !p.WaitsInVain || len(p.Remedies) != 1 {
		t.Errorf("more than the site has: remedies %+v", p.Remedies)
	}
	reserve(t, r, controltest.Spec("first", 30))
	_, err := r.Control.Reserve(t.Context(), caller.Caller{Token: "op"}, controltest.Spec("lab", 30))
	p := problem(t, err, api.CodeNoFit)
	i := slices.IndexFunc(p.Causes, func(c api.Cause) bool { return c.Class == "compute" && c.Shortage != nil })
	if p.Kind != api.CauseShortage || i < 0 || len(p.Causes) != len(p.Reasons) {
		t.Fatalf("kind %q, causes %+v, reasons %q", p.Kind, p.Causes, p.Reasons)
	}
	s := p.Causes[i].Shortage
	if want := fmt.Sprintf("compute: %d of 30 workers (%s) have no host from ", s.Missing, s.Each); s.Wanted != 30 || s.Amount <= 0 || !strings.HasPrefix(p.Reasons[i], want) {
		t.Errorf("shortage %+v beside %q", s, p.Reasons[i])
	}
	const next = "ask for less, for smaller nodes, or for another time (vcnctl when shows what there is); or join the waitlist (reserve --wait-for)"
	if p.Next != next || len(p.Remedies) != 2 || p.Remedies[1].Kind != api.RemedyWaitlist {
		t.Errorf("remedies %+v beside %q", p.Remedies, p.Next)
	}
}

func TestKeysThatNoLoginWouldTakeAreRefused(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	s := controltest.Spec("lab", 1)
	s.Users[0].Keys = []string{`expiry-time="20010101" ` + controltest.Key}
	if _, err := r.Control.Reserve(t.Context(), caller.Caller{Token: "op"}, s); err == nil || !strings.Contains(fmt.Sprint(err), "expiry-time") {
		t.Errorf("a key that has expired: %v", err)
	}
}
