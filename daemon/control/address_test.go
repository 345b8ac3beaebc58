package control_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

var threeAddresses = fsm.Pools{VLANFirst: 100, VLANLast: 199, Subnets: "10.64.0.0/12", SubnetBits: 24,
	PublicFirst: "192.0.2.10", PublicLast: "192.0.2.12", PublicBits: 24, MACPrefix: "02:76:63"}

// addressed is a site with threeAddresses.
type addressed struct {
	*controltest.Rig
	t *testing.T
}

func withThreeAddresses(t *testing.T, f func(*testing.T, addressed)) {
	synctest.Test(t, func(t *testing.T) {
		r := controltest.New(t, controltest.Options{Pools: threeAddresses})
		f(t, addressed{r, t})
		sound(t, r)
	})
}

// passTo lets time pass until a moment after at, with hosts that obey.
func (s addressed) passTo(at time.Time) {
	time.Sleep(time.Until(at) + time.Second)
	for range 2 {
		step(s.t, s.Rig)
		s.Settle()
	}
	sound(s.t, s.Rig)
}

func (s addressed) address(id string) string { return booked(s.t, s.Rig, id).Nodes[0].PublicIP }

// run starts a cluster, and returns its id and its address.
func (s addressed) run(spec api.Spec) (id, address string) {
	id = reserve(s.t, s.Rig, spec).ID
	s.Settle()
	return id, s.address(id)
}

func (s addressed) release(id string) {
	release(s.t, s.Rig, id)
	s.Settle()
}

func (s addressed) park(id string) {
	s.Apply(fsm.ReservationPark{ID: id, For: 24 * time.Hour})
	s.Settle()
}

func (s addressed) resume(id string) *model.Reservation {
	s.t.Helper()
	r, err := s.Control.Resume(s.t.Context(), caller.Caller{}, id, api.Slot{Start: api.StartAsap, For: "1h"})
	if err != nil {
		s.t.Fatal(err)
	}
	s.Settle()
	return r
}

func (s addressed) series(spec api.Spec) ([]model.Reservation, error) {
	_, row, err := s.Control.ReserveSeries(s.t.Context(), caller.Caller{Token: "op"}, spec, false, false)
	if err != nil {
		return nil, err
	}
	return s.FSM.View().OfSeries(row.ID), nil
}

func (s addressed) refused(err error, words string) {
	s.t.Helper()
	if p := problem(s.t, err, api.CodeNoFit); !strings.Contains(strings.Join(p.Reasons, "\n"), words) {
		s.t.Errorf("the reasons are %q, want %q", p.Reasons, words)
	}
}

func keeping(spec api.Spec) api.Spec {
	spec.KeepAddress = true
	return spec
}

func repeated(name, rule string) api.Spec {
	s := specAt(name, 1, at(2*time.Hour, "1h"))
	s.Slot.Zone, s.Slot.Repeat = "UTC", rule
	return s
}

func TestResumedClusterHasItsAddressUnlessThePoolRanOut(t *testing.T) {
	withThreeAddresses(t, func(t *testing.T, s addressed) {
		lab, had := s.run(controltest.Spec("lab", 1))
		s.park(lab)
		for range 3 { // once round the pool
			id, address := s.run(controltest.Spec("brief", 1))
			if address == had {
				t.Fatalf("another cluster has %s while two addresses are free", had)
			}
			s.release(id)
		}
		if r := s.resume(lab); r.Nodes[0].PublicIP != had || r.FormerAddress != "" {
			t.Fatalf("it has %s, and had %s", r.Nodes[0].PublicIP, had)
		}
		s.park(lab)
		one, other := s.run(controltest.Spec("one", 1))
		s.run(controltest.Spec("two", 1))
		if _, last := s.run(controltest.Spec("three", 1)); last != had {
			t.Errorf("the last cluster has %s, want %s", last, had)
		}
		s.release(one)
		if r := s.resume(lab); r.Nodes[0].PublicIP != other || r.FormerAddress != had {
			t.Errorf("it has %s after %q, want %s after %s", r.Nodes[0].PublicIP, r.FormerAddress, other, had)
		}
		told := 0
		for _, e := range s.FSM.View().Events(0, 1000, lab) {
			if e.Kind == "reservation.address_changed" && strings.Contains(e.Message(), had) {
				told++
			}
		}
		if told != 1 {
			t.Errorf("%d events say that the address has changed", told)
		}
	})
}

func TestDatesHaveOneAddressAlsoMonthsApart(t *testing.T) {
	withThreeAddresses(t, func(t *testing.T, s addressed) {
		dates, err := s.series(repeated("course", "FREQ=MONTHLY;INTERVAL=2;COUNT=2"))
		if err != nil {
			t.Fatal(err)
		}
		s.passTo(dates[0].Start)
		first := s.address(dates[0].ID)
		s.passTo(dates[0].End)
		s.passTo(dates[0].End.Add(model.ClosedLife + time.Hour))
		s.passTo(dates[1].Start)
		if second := s.address(dates[1].ID); second != first || first == "" {
			t.Errorf("the dates have %q and %q", first, second)
		}
	})
}

func TestPromisedAddressCountsAgainstThePoolBetweenDates(t *testing.T) {
	withThreeAddresses(t, func(t *testing.T, s addressed) {
		dates, err := s.series(keeping(repeated("course", "FREQ=DAILY;COUNT=2")))
		if err != nil {
			t.Fatal(err)
		}
		promise, _ := s.FSM.View().PromisedAddress(&dates[1])
		if resting := s.FSM.View().RestingAddresses(); len(resting) != 1 || resting[0].Value != promise.Value || resting[0].Reservation != dates[0].ID {
			t.Errorf("promised is %+v, and listed %+v", promise, resting)
		}
		for _, name := range []string{"one", "two"} {
			s.run(specAt(name, 1, api.Slot{Start: api.StartAsap, For: "10d"}))
		}
		s.refused(tryReserve(t, s.Rig, specAt("between", 1, at(10*time.Hour, "1h"))), "keep their addresses hold 1 of the 3 public addresses")
		s.refused(tryReserve(t, s.Rig, keeping(specAt("later", 1, at(20*24*time.Hour, "1h")))), "all 3 are promised")
		_, err = s.Control.Offers(t.Context(), owner, api.OfferRequest{Spec: keeping(specAt("later", 1, at(20*24*time.Hour, "1h"))), Hold: "0s"})
		s.refused(err, "all 3 are promised")
		after := reserve(t, s.Rig, specAt("after", 1, at(30*time.Hour, "1h")))
		mustChange(t, s.Rig, dates[1].ID, api.Change{Extend: new("1h"), Workers: map[string]int{"compute": 2}}) // the pool is full, and it needs no more of it
		_, err = change(t, s.Rig, dates[1].ID, api.Change{Extend: new("3h")})
		s.refused(err, "at "+after.Provision.UTC().Format(time.RFC3339)+" all 3 are promised")
		if e, err := s.Control.Explain(owner, dates[1].ID); err != nil || !e.Until.Equal(after.Provision.Add(-model.Turnaround-dates[1].Grace).Truncate(time.Second)) {
			t.Errorf("it could last until %v (%v), and the address is needed at %v", e.Until, err, after.Provision)
		}
		for _, d := range dates {
			s.passTo(d.Start)
			if got := s.address(d.ID); got != promise.Value {
				t.Errorf("%s has %q, want %s", d.Name, got, promise.Value)
			}
			s.passTo(booked(t, s.Rig, d.ID).End)
		}
		s.passTo(after.Start)
		if got := s.address(after.ID); got != promise.Value {
			t.Errorf("after the last date the next cluster has %q, want %s", got, promise.Value)
		}
	})
}

func TestPromisedAddressIsHeldWhileParkedAndKeepsItsRange(t *testing.T) {
	withThreeAddresses(t, func(t *testing.T, s addressed) {
		more := []fsm.PoolRange{{Kind: fsm.LeasePublic, Text: "192.0.2.20-192.0.2.20/24"}}
		s.Apply(fsm.PoolsChange{Ranges: more})
		var first string
		for _, name := range []string{"one", "two", "three"} {
			first, _ = s.run(controltest.Spec(name, 1))
		}
		lab, had := s.run(keeping(controltest.Spec("lab", 1)))
		s.park(lab)
		s.refused(tryReserve(t, s.Rig, controltest.Spec("four", 1)), "also while they do not run")
		if r := s.resume(lab); r.Nodes[0].PublicIP != had {
			t.Errorf("it has %s, and had %s", r.Nodes[0].PublicIP, had)
		}
		s.park(lab)
		s.release(first)
		remove := fsm.PoolsChange{Ranges: more, Remove: true}
		if err := s.FSM.View().DryRun().Apply(remove, time.Now()); err == nil || !strings.Contains(err.Error(), "192.0.2.20 is promised to studio/lab") {
			t.Errorf("its range is removed: %v", err)
		}
		s.release(lab)
		s.Apply(remove)
	})
}

func TestDatesThatKeepAnAddressCannotOverlap(t *testing.T) {
	withThreeAddresses(t, func(t *testing.T, s addressed) {
		dates, err := s.series(keeping(repeated("course", "FREQ=DAILY;COUNT=2")))
		if err != nil {
			t.Fatal(err)
		}
		_, err = change(t, s.Rig, dates[0].ID, api.Change{For: new("24h")})
		s.refused(err, "the provisioning of "+dates[1].Name+" begins")
	})
}

func TestNextDateWaitsForTheFrontendBeforeItAndNotForOtherDeadHosts(t *testing.T) {
	withThreeAddresses(t, func(t *testing.T, s addressed) {
		dates, err := s.series(keeping(repeated("course", "FREQ=DAILY;COUNT=2")))
		if err != nil {
			t.Fatal(err)
		}
		s.passTo(dates[0].Start)
		first := booked(t, s.Rig, dates[0].ID)
		s.Apply(fsm.ReservationRelease{ID: first.ID})
		time.Sleep(time.Until(dates[1].Start))
		step(t, s.Rig)
		if r := booked(t, s.Rig, dates[1].ID); r.Bound {
			t.Fatalf("the second date has %s while the frontend of the first one runs", r.Nodes[0].PublicIP)
		}
		for _, h := range s.FSM.View().Hosts() { // the nodes are gone, and their disks are not
			if !booked(t, s.Rig, first.ID).NodesGone {
				s.Report(h.ID)
			}
		}
		time.Sleep(time.Minute)
		step(t, s.Rig)
		if was := booked(t, s.Rig, first.ID); was.State != api.StateEnding || s.address(dates[1].ID) != first.Nodes[0].PublicIP {
			t.Errorf("the first date is %s, and the second has %q", was.State, s.address(dates[1].ID))
		}
	})
}

func TestEachClusterKeepsAnAddressWithinTheQuotaOfClusters(t *testing.T) {
	withThreeAddresses(t, func(t *testing.T, s addressed) {
		setQuota(s.Rig, api.Quota{Clusters: new(2)})
		spec := keeping(class("anna", "ben"))
		spec.Slot = at(2*time.Hour, "1h")
		if _, err := s.series(spec); err != nil || len(s.FSM.View().PromisedAddresses()) != 2 {
			t.Fatalf("promised are %+v, %v", s.FSM.View().PromisedAddresses(), err)
		}
		beyondQuota(t, tryReserve(t, s.Rig, keeping(specAt("later", 1, at(48*time.Hour, "1h")))), "the project keeps 2")
		reserve(t, s.Rig, specAt("later", 1, at(48*time.Hour, "1h")))
	})
}

func TestKeptAddressWithoutAFreeVLANDoesNotFit(t *testing.T) {
	pools := threeAddresses
	pools.VLANLast = pools.VLANFirst
	r := controltest.New(t, controltest.Options{Pools: pools})
	reserve(t, r, controltest.Spec("first", 1))
	spec := controltest.Spec("second", 1)
	spec.KeepAddress = true
	problem(t, tryReserve(t, r, spec), api.CodeNoFit)
}

func TestARetiredAddressStaysOnlyWithAClusterThatWasPromisedIt(t *testing.T) {
	withThreeAddresses(t, func(t *testing.T, s addressed) {
		keeper, promised := s.run(keeping(controltest.Spec("keeper", 1)))
		other, preferred := s.run(controltest.Spec("other", 1))
		s.park(keeper)
		s.park(other)
		s.Apply(fsm.PoolsChange{Ranges: []fsm.PoolRange{{Kind: fsm.LeasePublic, Text: "192.0.2.20-192.0.2.21/24"}}})
		s.Apply(fsm.PoolsRetire{Ranges: []fsm.PoolRange{{Kind: fsm.LeasePublic, Text: "192.0.2.0/28"}}})
		if r := s.resume(other); r.Nodes[0].PublicIP != "192.0.2.20" || r.FormerAddress != preferred {
			t.Errorf("without a promise it has %s after %q", r.Nodes[0].PublicIP, r.FormerAddress)
		}
		if r := s.resume(keeper); r.Nodes[0].PublicIP != promised {
			t.Errorf("it has %s, and was promised %s", r.Nodes[0].PublicIP, promised)
		}
		s.park(keeper)
		s.release(keeper)
		if m, _ := s.FSM.View().Meta(); len(m.Pools.Retiring) > 0 {
			t.Errorf("%v outlives the promise", m.Pools.Retiring)
		}
	})
}
