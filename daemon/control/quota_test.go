package control_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// setQuota gives the project studio a quota. Each node of controltest.Spec has one core.
func setQuota(r *controltest.Rig, q api.Quota) {
	p, _ := r.FSM.View().Project("studio")
	p.Name, p.Quota = "studio", q
	r.Apply(fsm.ProjectSet{Project: p, Was: p.Modified})
}

// withQuota runs a test on a leader whose hosts have far more than the quota.
func withQuota(t *testing.T, q api.Quota, f func(*testing.T, *controltest.Rig)) {
	lead(t, controltest.Options{}, func(t *testing.T, r *controltest.Rig) {
		setQuota(r, q)
		f(t, r)
	})
}

func beyondQuota(t *testing.T, err error, words ...string) *api.Problem {
	t.Helper()
	p := problem(t, err, api.CodeNoFit)
	for _, w := range words {
		if p.Limit != fsm.LimitQuota || !strings.Contains(p.Error(), w) {
			t.Fatalf("limit %q, want a refusal by the quota with %q:\n%v", p.Limit, w, p)
		}
	}
	return p
}

func tryReserve(t *testing.T, r *controltest.Rig, spec api.Spec) error {
	_, err := r.Control.Reserve(t.Context(), caller.Caller{Token: "op"}, spec)
	return err
}

func TestRefusalByTheQuotaSaysWhatWouldFit(t *testing.T) {
	withQuota(t, api.Quota{Cores: new(8)}, func(t *testing.T, r *controltest.Rig) {
		busy := reserve(t, r, specAt("busy", 3, at(time.Hour, "60d")))
		p := beyondQuota(t, tryReserve(t, r, specAt("lab", 7, at(2*time.Hour, "4h"))),
			"beyond the quota of project studio", "it needs 8 cores, and at 2000-01-01T02:00:00Z the project holds 4 cores beside it; the quota is 8 cores")
		if len(p.Nearest) != 2 || !p.Nearest[0].Parts[0].Start.Equal(busy.End) || p.Nearest[1].Workers != 3 {
			t.Errorf("want 7 workers from %s, and 3 workers:\n%v", busy.End, p)
		}
	})
}

func TestOffersAreWithinTheQuotaAndCanBeTaken(t *testing.T) {
	withQuota(t, api.Quota{Cores: new(8)}, func(t *testing.T, r *controltest.Rig) {
		busy := reserve(t, r, specAt("busy", 3, at(4*time.Hour, "4h")))
		req := api.OfferRequest{Spec: specAt("lab", 7, at(3*time.Hour, "4h")), WorkersMin: 1, LengthMin: "30m", Split: true, Hold: "5m"}
		offers(t, r, req)
		list := offers(t, r, req) // they replace those of the same name
		if got := kinds(list); got != "later fewer shorter split" || !strings.Contains(list.Reasons[0], "quota") {
			t.Fatalf("offers are %q, reasons %v", got, list.Reasons)
		}
		later, fewer, shorter, split := list.Items[0], list.Items[1], list.Items[2], list.Items[3]
		if !later.Parts[0].Start.Equal(busy.End) || fewer.Workers != 3 || !shorter.Parts[0].End.Equal(busy.Start) || !split.Parts[1].Start.Equal(busy.End) {
			t.Errorf("offers are %+v", list.Items)
		}
		beyondQuota(t, tryReserve(t, r, specAt("other", 1, at(3*time.Hour, "1h"))), "vcnctl offer release "+later.ID)
		setQuota(r, api.Quota{Cores: new(1)})
		if _, err := r.Control.TakeOffer(t.Context(), caller.Caller{Project: "studio", Token: "op"}, split.ID, ""); err != nil {
			t.Fatal(err)
		}
	})
}

func TestFirstSlotHasRoomOnHostsAndInTheQuota(t *testing.T) {
	lead(t, small, func(t *testing.T, r *controltest.Rig) {
		setQuota(r, api.Quota{Clusters: new(1)})
		for i := range 20 { // the quota and the host are full by turns
			s := specAt(fmt.Sprint("busy", i), 1, at(time.Duration(1+2*i)*time.Hour, "90m"))
			if i%2 == 0 {
				s.Project, s.Workers[0].Count = "other", 3
			}
			reserve(t, r, s)
		}
		spec := controltest.Spec("lab", 1)
		spec.Slot.For, spec.Slot.Latest = "2h", at(100*time.Hour, "").Start
		if got, want := reserve(t, r, spec).Start, time.Now().Add(40*time.Hour+30*time.Minute); !got.Equal(want) {
			t.Errorf("it starts at %s, want %s", got, want)
		}
	})
}

func TestWhenFindsThePeriodWithALargerQuota(t *testing.T) {
	q := api.Quota{Cores: new(4), Periods: []api.QuotaPeriod{{Name: "course", From: "2000-03-04", Until: "2000-04-01", Cores: new(16)}}}
	withQuota(t, q, func(t *testing.T, r *controltest.Rig) {
		list := offers(t, r, api.OfferRequest{Spec: controltest.Spec("lab", 15)})
		if len(list.Items) != 0 || len(list.Nearest) == 0 || !strings.Contains(list.Nearest[0].Summary, "from 2000-03-04T00:00Z") {
			t.Errorf("want no offer within 30 days, and the course as the nearest: %+v", list)
		}
		q.Ahead = "30d"
		setQuota(r, q)
		if list = offers(t, r, api.OfferRequest{Spec: controltest.Spec("lab", 15), Latest: "2000-06-01T00:00:00Z"}); len(list.Items) != 0 {
			t.Errorf("offers are too far ahead: %+v", list.Items)
		}
	})
}

func TestChangesStayWithinTheQuota(t *testing.T) {
	withQuota(t, api.Quota{Cores: new(6), Longest: "1d"}, func(t *testing.T, r *controltest.Rig) {
		lab := reserve(t, r, controltest.Spec("lab", 2))
		settle(r, 5)
		_, err := change(t, r, lab.ID, api.Change{Workers: map[string]int{"compute": 9}})
		beyondQuota(t, err, "it needs 10 cores", "5 workers in all, 3 of them new")

		next := reserve(t, r, specAt("next", 3, at(12*time.Hour, "4h")))
		_, err = change(t, r, lab.ID, api.Change{Extend: new("10h")})
		beyondQuota(t, err, "the longest possible end is 2000-01-01T12:00:00Z")
		x, err := r.Control.Explain(caller.Caller{Project: "studio"}, lab.ID)
		if err != nil || !x.Until.Equal(next.Start) || !strings.Contains(fmt.Sprint(x.Blocked), "the quota is 6 cores") {
			t.Errorf("explained: %+v, %v", x, err)
		}
		_, err = change(t, r, next.ID, api.Change{Extend: new("2d")})
		beyondQuota(t, err, "allows at most 1d", "the longest possible end is 2000-01-02T12:00:00Z")
		_, err = change(t, r, next.ID, api.Change{Start: new(at(2*time.Hour, "").Start)})
		beyondQuota(t, err, "later: 3 workers", "fewer: 2 workers")

		setQuota(r, api.Quota{Cores: new(1), Longest: "1h", Ahead: "1h"})
		for _, id := range []string{lab.ID, next.ID} {
			if _, err := change(t, r, id, api.Change{Workers: map[string]int{"compute": 1}, Shorten: new("1h")}); err != nil {
				t.Errorf("a project over its quota cannot shrink: %v", err)
			}
		}
	})
}

func TestDatesAndClustersOfASeriesCountTogether(t *testing.T) {
	withQuota(t, api.Quota{Clusters: new(2), Ahead: "3d"}, func(t *testing.T, r *controltest.Rig) {
		who := caller.Caller{Token: "op"}
		class := specAt("class", 1, at(time.Hour, "1h"))
		class.Users = nil
		for _, name := range []string{"ann", "bob", "cy"} {
			class.Each = append(class.Each, api.User{Name: name, Keys: []string{controltest.Key}})
		}
		daily := specAt("daily", 1, at(5*time.Hour, "1h"))
		daily.Slot.Repeat, daily.Slot.Zone = "FREQ=DAILY;COUNT=4", "UTC"
		for booked, spec := range map[int]api.Spec{2: class, 3: daily} {
			got, _, err := r.Control.ReserveSeries(t.Context(), who, spec, true, false)
			if err != nil || len(got.Booked) != booked || len(got.Missing) != 1 || !strings.Contains(got.Missing[0].Reasons[0], "quota") {
				t.Errorf("%s: %+v, %v; want %d booked and one beyond the quota", spec.Name, got, err, booked)
			}
		}
	})
}

func TestParkedDisksAndVolumesStayWithinTheQuota(t *testing.T) {
	withQuota(t, api.Quota{Clusters: new(1)}, func(t *testing.T, r *controltest.Rig) {
		who := caller.Caller{Token: "op", Project: "studio"}
		lab := reserve(t, r, controltest.Spec("lab", 1))
		settle(r, 5)
		if _, err := r.Control.Park(t.Context(), who, lab.ID, api.ParkRequest{For: "2d"}); err != nil {
			t.Fatal(err)
		}
		settle(r, 5)
		disks := api.Quantity(3 * lab.Nodes[0].DiskBytes) // two nodes and the homes
		setQuota(r, api.Quota{Clusters: new(1), Storage: new(2 * disks)})
		next := reserve(t, r, specAt("next", 1, at(time.Hour, "4h")))
		_, err := r.Control.CreateVolume(t.Context(), who, api.VolumeRequest{Name: "data", Size: api.GiB})
		beyondQuota(t, err, "it needs 1GiB of storage, and at 2000-01-01T01:00:00Z")
		reserve(t, r, specAt("large", 2, at(72*time.Hour, "4h")))
		_, err = change(t, r, lab.ID, api.Change{AtEnd: &api.AtEnd{Action: api.EndPark, ParkFor: "5d"}})
		beyondQuota(t, err, "at 2000-01-04T00:00:00Z")

		slot := at(2*time.Hour, "1h")
		_, err = r.Control.Resume(t.Context(), who, lab.ID, slot)
		beyondQuota(t, err, "it needs 1 cluster", "later: ")
		slot.Latest = at(10*time.Hour, "").Start
		if _, err = change(t, r, lab.ID, api.Change{AtEnd: &api.AtEnd{Action: api.EndPark, ParkFor: "1d"}}); err != nil {
			t.Fatal(err)
		}
		if back, err := r.Control.Resume(t.Context(), who, lab.ID, slot); err != nil || !back.Start.Equal(next.End) {
			t.Errorf("resumed: %v, %v; want a start at %s", back, err, next.End)
		}
	})
}

func TestWaitlistWaitsForTheQuota(t *testing.T) {
	withQuota(t, api.Quota{Cores: new(4)}, func(t *testing.T, r *controltest.Rig) {
		_, err := r.Control.ReserveWait(t.Context(), caller.Caller{Token: "op"}, controltest.Spec("never", 4), "1h")
		beyondQuota(t, err, "it needs 5 cores")
		reserve(t, r, controltest.Spec("busy", 3))
		waits := wait(t, r, "waits", 3, "1h")
		if waits.State != api.StateWaitlisted {
			t.Fatalf("it is %s", waits.State)
		}
		for i := range model.PassedMax + 2 { // it keeps nobody from hosts that it could not use
			other := controltest.Spec(fmt.Sprint("other", i), 1)
			other.Project = "other"
			reserve(t, r, other)
		}
		if passed := booked(t, r, waits.ID).Wait.Passed; passed != 0 {
			t.Errorf("it counts as passed %d times", passed)
		}
		setQuota(r, api.Quota{Cores: new(8)})
		time.Sleep(2 * time.Second) // of the bubble's clock
		synctest.Wait()
		if state := booked(t, r, waits.ID).State; state == api.StateWaitlisted {
			t.Errorf("it still waits after the quota was raised")
		}
	})
}

func TestWhoWasPassedTooOftenStopsBlockingOnceOverItsQuota(t *testing.T) {
	lead(t, controltest.Options{Hosts: 1}, func(t *testing.T, r *controltest.Rig) {
		other := func(name string) api.Spec {
			s := controltest.Spec(name, 1)
			s.Project = "other"
			return s
		}
		reserve(t, r, other("busy"))
		wait(t, r, "large", 15, "1h")
		for i := range model.PassedMax {
			release(t, r, reserve(t, r, other(fmt.Sprint("small", i))).ID)
		}
		problem(t, tryReserve(t, r, other("last")), api.CodeNoFit)
		setQuota(r, api.Quota{Cores: new(4)})
		reserve(t, r, other("last"))
	})
}

func TestWaitlistLeavesOutASuspendedProject(t *testing.T) {
	lead(t, small, func(t *testing.T, r *controltest.Rig) {
		busy := reserve(t, r, controltest.Spec("busy", 3))
		waits := wait(t, r, "waits", 3, "1h")
		stateAfter := func(reason string) api.State {
			if err := r.Control.SuspendProject(t.Context(), caller.Caller{Name: "op"}, "studio", reason); err != nil {
				t.Fatal(err)
			}
			release(t, r, busy.ID)
			time.Sleep(2 * time.Second) // of the bubble's clock
			synctest.Wait()
			return booked(t, r, waits.ID).State
		}
		if state := stateAfter("unpaid"); state != api.StateWaitlisted {
			t.Errorf("it is %s while its project is suspended", state)
		}
		if stateAfter("") == api.StateWaitlisted {
			t.Errorf("it still waits after the suspension")
		}
	})
}

func TestBookingsAtOnceFillTheQuotaExactly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := controltest.New(t, controltest.Options{Delay: 10 * time.Millisecond})
		setQuota(r, api.Quota{Clusters: new(7)})
		errs := make([]error, 20)
		var all sync.WaitGroup
		for i := range errs {
			all.Go(func() { errs[i] = tryReserve(t, r, controltest.Spec(fmt.Sprint("c", i), 1)) })
		}
		all.Wait()
		for _, err := range errs {
			if err != nil {
				beyondQuota(t, err, "the quota is 7 clusters")
			}
		}
		if n := len(r.FSM.View().Reservations(fsm.ReservationFilter{})); n != 7 {
			t.Errorf("%d are booked, want 7", n)
		}
	})
}
