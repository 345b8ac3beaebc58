package control_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

func wait(t *testing.T, r *controltest.Rig, name string, workers int, waitFor string) *model.Reservation {
	t.Helper()
	res, err := r.Control.ReserveWait(t.Context(), caller.Caller{Token: "op"}, controltest.Spec(name, workers), waitFor)
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return res
}

func release(t *testing.T, r *controltest.Rig, id string) {
	t.Helper()
	if _, err := r.Control.Release(t.Context(), caller.Caller{Name: "op", Grants: operators}, id); err != nil {
		t.Fatal(err)
	}
	r.Settle()
}

func TestWhoWaitsIsBookedWhenSomethingComesFree(t *testing.T) {
	lead(t, small, func(t *testing.T, r *controltest.Rig) {
		busy := reserve(t, r, controltest.Spec("busy", 3))
		first, second := wait(t, r, "first", 3, "2d"), wait(t, r, "second", 3, "2d")
		if first.State != api.StateBooked || second.State != api.StateBooked {
			t.Fatalf("first is %s, second %s: both fit after what is busy", first.State, second.State)
		}
		none := wait(t, r, "third", 3, "1h")
		if none.State != api.StateWaitlisted || none.Wait.Message == "" {
			t.Fatalf("third is %s, message %q; want waitlisted, with what is short", none.State, none.Wait.Message)
		}
		x, err := r.Control.Explain(caller.Caller{Grants: operators}, none.ID)
		if text := strings.Join(x.Lines, "\n"); err != nil || !strings.Contains(text, "number 1 of 1") || !strings.Contains(text, "short now: ") {
			t.Errorf("explain says %q, %v", text, err)
		}
		release(t, r, busy.ID)
		time.Sleep(10 * time.Second)
		synctest.Wait()
		now := booked(t, r, none.ID)
		if now.State == api.StateWaitlisted {
			t.Fatalf("third still waits: %+v", now.Wait)
		}
		if d := now.End.Sub(now.Start); d != 8*time.Hour || now.Start.After(none.Wait.Latest) {
			t.Errorf("third is %v long and starts at %v", d, now.Start)
		}
	})
}

func TestWhoWaitsForLongerThanItsLatestStartFails(t *testing.T) {
	lead(t, small, func(t *testing.T, r *controltest.Rig) {
		reserve(t, r, controltest.Spec("busy", 3))
		none := wait(t, r, "late", 3, "1h")
		time.Sleep(70 * time.Minute) // provisioning is not waiting
		synctest.Wait()
		if now := booked(t, r, none.ID); now.State != api.StateFailed {
			t.Errorf("it is %s (%s), want failed", now.State, now.Message)
		}
	})
}

func TestWhatCanNeverFitDoesNotWait(t *testing.T) {
	r := controltest.New(t, small)
	_, err := r.Control.ReserveWait(t.Context(), caller.Caller{Token: "op"}, controltest.Spec("huge", 4), "30d")
	if p := problem(t, err, api.CodeNoFit); len(p.Nearest) == 0 {
		t.Errorf("the problem is %+v, want what would fit", p)
	}
	// One host that is dead now comes back: that is worth waiting for.
	r.Apply(fsm.HostStatusSet{Host: controltest.HostID(0), Status: model.HostDead})
	if res := wait(t, r, "lab", 3, "2d"); res.State != api.StateWaitlisted {
		t.Errorf("it is %s", res.State)
	}
}

func TestWhoWaitsCannotTurnToWhatCanNeverBe(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := controltest.New(t, small)
		reserve(t, r, controltest.Spec("busy", 3))
		w := wait(t, r, "waits", 3, "1h")
		_, err := change(t, r, w.ID, api.Change{Workers: map[string]int{"compute": 10}})
		problem(t, err, api.CodeNoFit)
		mustChange(t, r, w.ID, api.Change{Name: new("renamed")})
		for _, start := range []string{time.Now().AddDate(3, 0, 0).Format(time.RFC3339), "asap", time.Now().AddDate(3, 0, 0).Format(time.RFC3339)} {
			now := mustChange(t, r, w.ID, api.Change{Start: &start})
			if long := now.Wait.Latest.Sub(now.Wait.Earliest); long > 365*24*time.Hour {
				t.Errorf("moved to %s it would wait for %v", start, long)
			}
		}
	})
}

// TestHeldOfferIsKept though meanwhile somebody was passed often enough to go first.
func TestHeldOfferIsKept(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := controltest.New(t, controltest.Options{Hosts: 1, CPUs: 16})
		reserve(t, r, controltest.Spec("hog", 1))
		giant := wait(t, r, "giant", 15, "4h")
		held := offers(t, r, api.OfferRequest{Spec: controltest.Spec("mine", 1), Hold: "1h"}).Items[0]
		for i := range model.PassedMax {
			reserve(t, r, specAt(fmt.Sprint("s", i), 1, at(time.Duration(i+1)*time.Hour, "10m")))
		}
		if got := booked(t, r, giant.ID).Wait.Passed; got != model.PassedMax {
			t.Fatalf("the giant was passed %d times", got)
		}
		if _, err := r.Control.TakeOffer(t.Context(), caller.Caller{Project: "studio", Token: "op"}, held.ID, ""); err != nil {
			t.Errorf("take what was held: %v", err)
		}
	})
}

func TestAtMostSoManyPassAndThenNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := controltest.New(t, controltest.Options{Hosts: 1, CPUs: 16})
		hog := reserve(t, r, controltest.Spec("hog", 1)) // so that 15 workers do not fit for 8 hours
		giant := wait(t, r, "giant", 15, "4h")
		if giant.State != api.StateWaitlisted {
			t.Fatalf("the giant is %s", giant.State)
		}
		passed := 0
		for i := range 2 * model.PassedMax {
			spec := controltest.Spec(fmt.Sprintf("s%d", i), 1)
			spec.Slot.For = "10m"
			var res *model.Reservation
			var err error
			if i%2 == 0 {
				res, err = r.Control.Reserve(t.Context(), caller.Caller{Token: "op"}, spec)
			} else if res, err = r.Control.ReserveWait(t.Context(), caller.Caller{Token: "op"}, spec, "30m"); err == nil && res.State == api.StateWaitlisted {
				err = errors.New("it waits")
			}
			if err == nil {
				passed++
				release(t, r, res.ID)
			}
			step(t, r)
		}
		if got := booked(t, r, giant.ID).Wait.Passed; passed != model.PassedMax || got != model.PassedMax {
			t.Errorf("%d passed, counted %d; want %d", passed, got, model.PassedMax)
		}
		_, err := r.Control.Reserve(t.Context(), caller.Caller{Token: "op"}, controltest.Spec("direct", 1))
		if p := problem(t, err, api.CodeNoFit); !strings.Contains(p.Detail, "waited") || len(p.Nearest) == 0 || p.Nearest[0].Parts[0].Provision.Before(giant.Wait.Latest.Add(giant.Wait.Length)) {
			t.Errorf("the problem is %+v: want one that waited, and a time after its window", p)
		}
		if _, err := r.Control.DryRun(t.Context(), caller.Caller{}, controltest.Spec("direct", 1)); err == nil {
			t.Error("a dry run says that it would be booked")
		}
		list := offers(t, r, api.OfferRequest{Spec: controltest.Spec("direct", 1), Split: true, LengthMin: "5m", WorkersMin: 1})
		for _, o := range list.Items {
			if o.Parts[0].Provision.Before(giant.Wait.Latest.Add(giant.Wait.Length)) {
				t.Errorf("offered is %s, which takes from who was passed too often", o.Summary)
			}
		}
		reserve(t, r, specAt("after", 1, at(20*time.Hour, "1h"))) // its window is not touched
		release(t, r, hog.ID)
		step(t, r)
		if now := booked(t, r, giant.ID); now.State != api.StateProvisioning {
			t.Errorf("all is free, and the giant is %s", now.State)
		}
		reserve(t, r, specAt("then", 1, at(12*time.Hour, "1h"))) // nobody waits any more
	})
}

// TestNobodyIsPassedMoreOftenThanIsFair_NoRace whatever comes, and who came first is tried first.
func TestNobodyIsPassedMoreOftenThanIsFair_NoRace(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		h := newHistory(t, rt, controltest.Options{Hosts: 2, CPUs: 8})
		h.loose = true
		behind := map[string]int{} // who came after one that waits, and was booked before it, in its window
		for i := range rapid.IntRange(10, 35).Draw(rt, "steps") {
			before := h.r.FSM.View().Waitlist()
			was := map[string]bool{}
			for _, r := range h.live() {
				was[r.ID] = r.State != api.StateWaitlisted
			}
			spec := controltest.Spec(fmt.Sprintf("c%d", i), rapid.IntRange(1, 9).Draw(rt, "workers"))
			spec.Slot.For = fmt.Sprintf("%dm", rapid.IntRange(10, 200).Draw(rt, "length"))
			switch rapid.IntRange(0, 5).Draw(rt, "act") {
			case 0, 1:
				_, _ = h.r.Control.Reserve(t.Context(), caller.Caller{Token: "op"}, spec)
			case 2, 3:
				_, _ = h.r.Control.ReserveWait(t.Context(), caller.Caller{Token: "op"}, spec, "6h")
			case 4:
				h.now = h.now.Add(15 * time.Minute)
			case 5:
				if all := h.live(); len(all) > 0 {
					_, _ = h.r.Control.Release(t.Context(), caller.Caller{Name: "op"}, all[rapid.IntRange(0, len(all)-1).Draw(rt, "which")].ID)
					h.r.SettleOnce()
				}
			}
			if _, err := h.r.Control.Step(t.Context()); err != nil {
				rt.Fatal(err)
			}
			h.r.SettleOnce()
			for _, w := range before {
				for _, r := range h.live() {
					took := r.Provision.Before(w.Wait.Latest.Add(w.Wait.Length)) && r.End.Add(model.Turnaround).After(w.Wait.Earliest)
					if now, ok := h.r.FSM.View().Reservation(w.ID); ok && now.State == api.StateWaitlisted && !was[r.ID] &&
						r.State != api.StateWaitlisted && r.Created.After(w.Created) && took {
						behind[w.ID]++
					}
				}
				if behind[w.ID] > model.PassedMax {
					rt.Fatalf("%s was passed by %d", w.Name, behind[w.ID])
				}
			}
			h.check("step")
		}
	})
}

func TestWaitlistIsServedOnByTheNextLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := controltest.New(t, small)
		busy := reserve(t, r, controltest.Spec("busy", 3))
		ctx, cancel := context.WithCancel(t.Context())
		go r.Control.RunLeader(ctx)
		synctest.Wait()
		one := wait(t, r, "one", 3, "1h")
		synctest.Wait()
		r.Applier.SetHook(func([]byte) error { return errors.New("not the leader any more") })
		if _, err := r.Control.Release(t.Context(), caller.Caller{Name: "op"}, busy.ID); err == nil {
			t.Fatal("released without a leader")
		}
		cancel()
		synctest.Wait()
		r.Applier.SetHook(nil)
		release(t, r, busy.ID)
		ctx, cancel = context.WithCancel(t.Context())
		defer cancel()
		go r.Control.RunLeader(ctx)
		time.Sleep(5 * time.Second)
		synctest.Wait()
		if now := booked(t, r, one.ID); now.State != api.StateProvisioning {
			t.Errorf("under the next leader it is %s, want provisioning", now.State)
		}
		cancel()
		synctest.Wait()
	})
}
