package control_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

var approver = caller.Caller{Token: "op", Name: "olga", Grants: operators}

func (s thrifty) ask(spec api.Spec) model.Approval {
	s.t.Helper()
	a, err := s.Control.AskApproval(s.t.Context(), spenderAna.WithKey("key of "+spec.Name), api.ApprovalRequest{Spec: spec, Reason: "deadline"})
	if err != nil {
		s.t.Fatalf("ask for %s: %v", spec.Name, err)
	}
	return a
}

func (s thrifty) close(a model.Approval, state api.ApprovalState) model.Approval {
	s.t.Helper()
	a, err := s.Control.CloseApproval(s.t.Context(), approver, a.ID, state, api.Decision{Reason: "because"})
	if err != nil || a.State != state {
		s.t.Fatalf("the request is %s (%v), want %s", a.State, err, state)
	}
	return a
}

func TestApprovedReservationIsExemptAsApprovedAndCharged(t *testing.T) {
	withBudgets(t, "50h/month", func(t *testing.T, s thrifty) {
		p, _ := s.FSM.View().Project("studio")
		p.Quota = api.Quota{Cores: new(10), Longest: "4h"}
		s.Apply(fsm.ProjectSet{Project: p, Was: p.Modified})
		a := s.ask(tenCores("big", "01-10T00", "10h"))
		if again := s.ask(tenCores("big", "01-10T00", "10h")); again.ID != a.ID || !a.Held || len(a.Beyond) == 0 || len(s.FSM.View().BookingsOf(a.ID)) == 0 {
			t.Fatalf("the request is %+v, and %s when it comes again", a, again.ID)
		}
		_, err := s.Control.TakeOffer(t.Context(), spenderAna, a.Offer.ID, "")
		problem(t, err, api.CodeExpired)
		s.book(spenderAna, tenCores("big", "01-10T00", "1h")) // the request takes neither its name nor its quota
		s.left(40)

		s.close(a, api.ApprovalApproved)
		a = s.close(a, api.ApprovalApproved)
		r, _ := s.FSM.View().Reservation(a.Reservation)
		if r.Name != "big-2" || r.Owner != spenderAna.Person || a.Decision != (model.Decision{By: "olga", Reason: "because"}) {
			t.Errorf("%+v has booked %s for %s", a, r.Name, r.Owner)
		}
		s.left(-60)
		if _, err := s.Control.Change(t.Context(), spenderAna, r.ID, api.Change{Shorten: new("1h")}, ""); err != nil {
			t.Errorf("shorten it: %v", err)
		}
		_, err = s.Control.Change(t.Context(), spenderAna, r.ID, api.Change{Extend: new("2h")}, "")
		problem(t, err, api.CodeNoFit)
		_, err = s.Control.CloseApproval(t.Context(), approver, a.ID, api.ApprovalDenied, api.Decision{Reason: "too late"})
		problem(t, err, api.CodeConflict)
	})
}

func TestRequestKeepsItsPlaceUntilItEnds(t *testing.T) {
	for _, state := range []api.ApprovalState{api.ApprovalDenied, api.ApprovalWithdrawn, api.ApprovalExpired} {
		withBudgets(t, "0h/month", func(t *testing.T, s thrifty) {
			spec := tenCores("a", "01-10T00", "1h")
			spec.Frontend.CPUs = 30
			a := s.ask(spec)
			spec.Project = "rival"
			s.book(approver, spec) // on the other gateway
			spec.Name = "b"
			_, err := s.Control.Reserve(t.Context(), approver, spec)
			problem(t, err, api.CodeNoFit)
			if state == api.ApprovalExpired {
				time.Sleep(fsm.ApprovalLife + time.Second)
				s.Apply(fsm.ClockAdvance{})
			}
			s.close(a, state)
			s.book(approver, spec)
			time.Sleep(model.ClosedLife + time.Second)
			if s.Apply(fsm.ClockAdvance{}); len(s.FSM.View().Approvals()) > 0 {
				t.Errorf("the request that is %s is never forgotten", state)
			}
		})
	}
}

func TestAsapRequestBeginsWithItsApproval(t *testing.T) {
	withBudgets(t, "0h/month", func(t *testing.T, s thrifty) {
		a := s.ask(tenCores("a", api.StartAsap, "2h"))
		time.Sleep(24 * time.Hour)
		s.Apply(fsm.ClockAdvance{})
		a = s.close(a, api.ApprovalApproved)
		r, _ := s.FSM.View().Reservation(a.Reservation)
		if r.State != api.StateProvisioning || r.End.Sub(r.Start) != 2*time.Hour {
			t.Errorf("it is %s from %s to %s", r.State, r.Start, r.End)
		}
	})
}

func TestRequestsAreBounded(t *testing.T) {
	withBudgets(t, "0h/month", func(t *testing.T, s thrifty) {
		var all []model.Approval
		for i := range fsm.ApprovalsPendingMax { // each has a third of the site's 192 cores
			spec := tenCores(fmt.Sprint("c", i), fmt.Sprintf("01-1%dT00", i), "1h")
			spec.Workers[0].Count = 12
			all = append(all, s.ask(spec))
			if held := len(s.FSM.View().BookingsOf(all[i].ID)) > 0; held != (i == 0) || all[i].Held != held {
				t.Errorf("request %d holds hosts: %t, and says %t", i, held, all[i].Held)
			}
		}
		_, err := s.Control.AskApproval(t.Context(), spenderAna, api.ApprovalRequest{Spec: tenCores("more", "01-20T00", "1h"), Reason: "more"})
		if p := problem(t, err, api.CodeConflict); !strings.Contains(p.Detail, "3 pending requests") {
			t.Errorf("the fourth request: %v", p)
		}
		s.close(all[2], api.ApprovalApproved)
	})
}

func TestOnlyLimitsCanBeAskedAway(t *testing.T) {
	withBudgets(t, "50h/month", func(t *testing.T, s thrifty) {
		ask := func(spec api.Spec, reason string, want api.Code) {
			t.Helper()
			_, err := s.Control.AskApproval(t.Context(), spenderAna, api.ApprovalRequest{Spec: spec, Reason: reason})
			problem(t, err, want)
		}
		ask(tenCores("small", "01-10T00", "1h"), "why not", api.CodeConflict)
		spec := tenCores("big", "01-10T00", "10h")
		ask(spec, " ", api.CodeInvalid)
		ask(spec, "two\nlines", api.CodeInvalid)
		spec.Workers[0].Count = 100
		ask(spec, "more than the hosts have", api.CodeNoFit)
		if n := len(s.FSM.View().Approvals()); n > 0 {
			t.Errorf("%d requests were made", n)
		}
	})
}

func TestRequestNamesEachLimitThatItExceeds(t *testing.T) {
	withBudgets(t, "", func(t *testing.T, s thrifty) {
		s.set("20h/month 100h/year", model.Member{Project: "studio", Person: spenderAna.Person, Subject: "ana", Role: api.RoleMember, Budgets: s.parse("30h/month")})
		s.book(spenderBen, tenCores("earlier", "02-10T00", "2h"))
		p, _ := s.FSM.View().Project("studio")
		p.Quota = api.Quota{Cores: new(4), Clusters: new(0), Longest: "4h", Ahead: "1d"}
		s.Apply(fsm.ProjectSet{Project: p, Was: p.Modified})
		a := s.ask(keeping(tenCores("big", "01-10T00", "10h")))
		for _, want := range []string{"at most 4h", "1d ahead", "is 4 cores", "needs 1 cluster", "20 are left", "80 are left", "30 are left to ana", "public address"} {
			if strings.Count(strings.Join(a.Beyond, "\n"), want) != 1 {
				t.Errorf("%q: want %q once", a.Beyond, want)
			}
		}
	})
}

func TestSeriesBeyondTheQuotaSaysOnceWhatWouldFit(t *testing.T) {
	withThreeAddresses(t, func(t *testing.T, s addressed) {
		setQuota(s.Rig, api.Quota{Cores: new(20)})
		spec := tenCores("course", api.StartAsap, "1h")
		spec.Slot, spec.Workers[0].Count = repeated("", "FREQ=DAILY;COUNT=4").Slot, 9
		_, err := s.series(spec)
		if s.refused(err, "all would fit with 3 workers"); len(problem(t, err, api.CodeNoFit).Reasons) != 1 {
			t.Errorf("want one reason: %v", err)
		}
	})
}
