package control_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// TestFewerWorkersAreAsManyAsFit_NoRace asks about each number of workers by itself.
func TestFewerWorkersAreAsManyAsFit_NoRace(t *testing.T) {
	offered := 0
	rapid.Check(t, func(rt *rapid.T) {
		h := newHistory(t, rt, controltest.Options{Hosts: rapid.IntRange(2, 4).Draw(rt, "hosts"), CPUs: 6})
		slot := api.Slot{Start: h.now.Truncate(time.Minute).Add(time.Hour).Format(time.RFC3339), For: "1h"}
		for i := range rapid.IntRange(0, 3).Draw(rt, "bookings") {
			s := specAt(fmt.Sprintf("b%d", i), rapid.IntRange(1, 3).Draw(rt, "busy"), slot)
			_, _ = h.r.Control.Reserve(t.Context(), caller.Caller{Token: "op"}, s) // what does not fit is not there
		}
		want := specAt("lab", 0, slot)
		want.Workers = nil
		for i := range rapid.IntRange(1, 3).Draw(rt, "groups") {
			want.Workers = append(want.Workers, api.WorkerGroup{Name: fmt.Sprintf("g%d", i), Count: rapid.IntRange(1, 12).Draw(rt, "count"),
				NodeShape: api.NodeShape{CPUs: rapid.IntRange(1, 4).Draw(rt, "cpus")}})
		}
		req := api.OfferRequest{Spec: want, WorkersMin: 1, Latest: slot.Start, Hold: "5m"}
		list := offers(t, h.r, req)
		best := 0
		for _, o := range list.Items {
			if o.Kind == api.OfferExact {
				return
			}
			if o.Kind == api.OfferFewer {
				best = o.Workers
			}
		}
		fits := func(n int) bool {
			s := want
			s.Name = "alone"
			s.Workers = share(want.Workers, n)
			// Not a dry run: that would move promises, which offers do not.
			list, err := h.r.Control.Offers(t.Context(), caller.Caller{Token: "op"}, api.OfferRequest{Spec: s, Latest: slot.Start, Hold: "0s"})
			return err == nil && slices.ContainsFunc(list.Items, func(o api.Offer) bool { return o.Kind == api.OfferExact })
		}
		var res []string
		if best > 0 {
			offered++
			taken, err := h.r.Control.TakeOffer(t.Context(), caller.Caller{Project: "studio", Token: "op"}, list.Items[len(list.Items)-1].ID, "")
			if err != nil {
				rt.Fatalf("take %+v: %v", list.Items, err)
			}
			for _, n := range taken.Nodes {
				res = append(res, n.Name)
			}
			if names := taken.Spec.NodeNames(); len(names) != best+1 || !slices.Equal(names, res) {
				rt.Fatalf("%d workers are offered; the nodes are %v, by the specification %v", best, res, names)
			}
			if _, err := h.r.Control.Release(t.Context(), caller.Caller{Name: "op"}, taken.ID); err != nil {
				rt.Fatal(err)
			}
			if !fits(best) {
				rt.Fatalf("%d workers are offered and do not fit", best)
			}
		}
		all := 0
		for _, g := range want.Workers {
			all += g.Count
		}
		if next := best + 1; next < all && fits(next) {
			rt.Fatalf("%d workers are offered (%+v), and one more fits", best, list.Items)
		}
	})
	if offered == 0 {
		t.Error("no case offered fewer workers")
	}
}

func TestDefaultFrontendShrinksWithFewerWorkers(t *testing.T) {
	for _, c := range []struct {
		asked, gets api.NodeShape
		workers     int
	}{
		{api.NodeShape{}, api.NodeShape{CPUs: 1, Memory: 512 * api.MiB, Disk: 8 * api.GiB}, 11},
		{api.NodeShape{Memory: 3 * api.GiB}, api.NodeShape{CPUs: 2, Memory: 3 * api.GiB, Disk: 8 * api.GiB}, 10},
	} {
		r := controltest.New(t, controltest.Options{Hosts: 2, CPUs: 6})
		want := controltest.Spec("lab", 40)
		want.Frontend = c.asked
		list := offers(t, r, api.OfferRequest{Spec: want, WorkersMin: 1, Hold: "5m"})
		if kinds(list) != api.OfferFewer || strings.HasSuffix(list.Items[0].Summary, "with a frontend of 1 core and 512MiB") != (c.gets.CPUs == 1) {
			t.Fatalf("the offers are %+v", list)
		}
		got, err := r.Control.TakeOffer(t.Context(), caller.Caller{Project: "studio", Token: "op"}, list.Items[0].ID, "")
		if err != nil {
			t.Fatal(err)
		}
		if got.Spec.Frontend != c.gets || got.Nodes[0].CPUs != c.gets.CPUs || len(got.Nodes) != 1+c.workers {
			t.Errorf("asked for a frontend of %+v: it has %+v and %d workers, want %+v and %d", c.asked, got.Spec.Frontend, len(got.Nodes)-1, c.gets, c.workers)
		}
	}
}

func TestBookedFrontendKeepsItsSizeBesideFewerWorkers(t *testing.T) {
	r := controltest.New(t, controltest.Options{Hosts: 2, CPUs: 6})
	spec := controltest.Spec("lab", 40)
	spec.Frontend = spec.DefaultFrontend()
	spec.Workers[0].Count, spec.Slot.Start = 2, time.Now().Add(24*time.Hour).Format(time.RFC3339)
	id := reserve(t, r, spec).ID
	_, err := change(t, r, id, api.Change{Workers: map[string]int{"compute": 40}})
	nearest := problem(t, err, api.CodeNoFit).Nearest
	if len(nearest) == 0 || nearest[0].Kind != api.OfferFewer || nearest[0].Workers != 10 {
		t.Fatalf("the nearest are %+v, want 10 workers beside the frontend's 2 cores", nearest)
	}
	mustChange(t, r, id, api.Change{Workers: map[string]int{"compute": 10}})
}

// share is n of the workers, in proportion, and what is left over one by one.
func share(groups []api.WorkerGroup, n int) []api.WorkerGroup {
	all, left := 0, n
	for _, g := range groups {
		all += g.Count
	}
	out := slices.Clone(groups)
	for i := range out {
		out[i].Count = out[i].Count * n / all
		left -= out[i].Count
	}
	for i := range out[:left] {
		out[i].Count++
	}
	return slices.DeleteFunc(out, func(g api.WorkerGroup) bool { return g.Count == 0 })
}

// secondAlone books the first slot of a split, and asks for the rest by itself: it has to
// start when the second slot does.
func secondAlone(ctx context.Context, fatalf func(string, ...any), r *controltest.Rig, want api.Spec, latest string) (first, second api.OfferPart, ok bool) {
	ask := func(s api.Spec, split bool) []api.Offer {
		list, err := r.Control.Offers(ctx, caller.Caller{Token: "op"}, api.OfferRequest{Spec: s, Split: split, Latest: latest, Hold: "0s"})
		if err != nil {
			fatalf("ask for offers: %v", err)
		}
		return list.Items
	}
	list := ask(want, true)
	k := slices.IndexFunc(list, func(o api.Offer) bool { return o.Kind == api.OfferSplit })
	if k < 0 {
		return first, second, false
	}
	first, second = list[k].Parts[0], list[k].Parts[1]
	one, two := want, want
	one.Slot = api.Slot{Start: first.Start.Format(time.RFC3339), End: first.End.Format(time.RFC3339)}
	if _, err := r.Control.Reserve(ctx, caller.Caller{Token: "op"}, one); err != nil {
		fatalf("book the first slot %+v: %v", first, err)
	}
	two.Name = "rest"
	two.Slot = api.Slot{Start: first.End.Format(time.RFC3339), For: second.End.Sub(second.Start).String()}
	if rest := ask(two, false); len(rest) == 0 || !rest[0].Parts[0].Start.Equal(second.Start) {
		fatalf("the second slot is %+v; beside the first one, the earliest is %+v", second, rest)
	}
	return first, second, true
}

func TestTheSecondSlotOfASplitIsTheEarliestBesideTheFirst_NoRace(t *testing.T) {
	offered := 0
	rapid.Check(t, func(rt *rapid.T) {
		h := newHistory(t, rt, controltest.Options{Hosts: rapid.IntRange(1, 5).Draw(rt, "hosts"), CPUs: 8})
		begin := h.now.Truncate(time.Minute).Add(time.Hour)
		slot := func(minutes, length int) api.Slot {
			return api.Slot{Start: begin.Add(time.Duration(minutes) * time.Minute).Format(time.RFC3339), For: fmt.Sprintf("%dm", length)}
		}
		for i := range rapid.IntRange(1, 6).Draw(rt, "bookings") {
			s := specAt(fmt.Sprintf("b%d", i), rapid.IntRange(1, 2).Draw(rt, "workers"),
				slot(rapid.IntRange(0, 200).Draw(rt, "start"), rapid.IntRange(5, 120).Draw(rt, "length")))
			s.Workers[0].CPUs = 5
			_, _ = h.r.Control.Reserve(t.Context(), caller.Caller{Token: "op"}, s) // what does not fit is not there
		}
		want := specAt("lab", rapid.IntRange(1, 3).Draw(rt, "want"), slot(0, rapid.IntRange(60, 240).Draw(rt, "long")))
		want.Workers[0].CPUs = 5
		if _, _, ok := secondAlone(t.Context(), rt.Fatalf, h.r, want, begin.Add(12*time.Hour).Format(time.RFC3339)); ok {
			offered++
		}
	})
	if offered == 0 {
		t.Error("no case offered a split")
	}
}

func TestTheSecondSlotOfASplitTakesNothingOfTheFirst(t *testing.T) {
	for _, c := range []struct {
		name     string
		frontend int // cores of what begins after 100 minutes
		workers  int
		bias     bool
		atOnce   bool
	}{
		{"other hosts are free when the first slot ends", 12, 1, false, true},
		{"a host of the first slot is needed again", 1, 2, true, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := controltest.New(t, controltest.Options{Hosts: 3})
				cores := func(name string, frontend, workers, each int, slot api.Slot) api.Spec {
					s := specAt(name, workers, slot)
					s.Frontend.CPUs, s.Workers[0].CPUs = frontend, each
					return s
				}
				first := 1
				if c.bias { // the next ones go elsewhere
					reserve(t, r, cores("bias", 1, 1, 1, at(160*time.Minute, "5h")))
				} else {
					first = 2
				}
				reserve(t, r, cores("before", 1, first, 12, at(time.Hour, "60m")))
				reserve(t, r, cores("after", c.frontend, 1, 12, at(160*time.Minute, "5h")))
				one, two, ok := secondAlone(t.Context(), t.Fatalf, r, cores("lab", 1, c.workers, 12, at(time.Hour, "200m")), at(24*time.Hour, "").Start)
				if !ok {
					t.Fatal("no split is offered")
				}
				if two.Start.Equal(one.End) != c.atOnce || !c.atOnce && two.Provision.Before(one.End.Add(model.Turnaround)) {
					t.Errorf("the first slot is %+v, the second %+v", one, two)
				}
			})
		})
	}
}

// TestNobodysOwnOffersAreInHisWay: of one name only one can be had.
func TestNobodysOwnOffersAreInHisWay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := controltest.New(t, controltest.Options{Hosts: 3, CPUs: 4})
		slot := at(time.Hour, "2h")
		ask := func(name string, workers int) api.OfferList {
			t.Helper()
			return offers(t, r, api.OfferRequest{Spec: specAt(name, workers, slot), Latest: slot.Start, Hold: "10m"})
		}
		exact := func(l api.OfferList) bool { return len(l.Items) > 0 && l.Items[0].Kind == api.OfferExact }
		first := ask("lab", 11) // all there is
		if !exact(first) {
			t.Fatalf("%+v", first)
		}
		if other := ask("other", 4); exact(other) {
			t.Fatal("another name is offered what is held")
		}
		second := ask("lab", 10)
		if !exact(second) {
			t.Fatalf("asked again: %+v", second.Reasons)
		}
		if _, err := r.Control.Offer(first.Items[0].ID); err == nil {
			t.Error("the first offers are held beside the second")
		}

		// What is refused leaves them; what is booked ends them.
		_, err := r.Control.Reserve(t.Context(), caller.Caller{Token: "op"}, specAt("lab", 12, slot))
		problem(t, err, api.CodeNoFit)
		if _, err := r.Control.Offer(second.Items[0].ID); err != nil {
			t.Fatalf("after a reservation was refused: %v", err)
		}
		if _, err := r.Control.DryRun(t.Context(), caller.Caller{}, specAt("lab", 11, slot)); err != nil {
			t.Errorf("dry run: %v", err)
		}
		if _, err := r.Control.Reserve(t.Context(), caller.Caller{Token: "op"}, specAt("lab", 11, slot)); err != nil {
			t.Fatalf("reserve under the name that was asked for: %v", err)
		}
		if n := len(r.FSM.View().Holds()); n != 0 {
			t.Errorf("%d holds are left", n)
		}
		sound(t, r)
	})
}

func TestOfferOfASlotThatIsOverIsInNobodysWay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := controltest.New(t, controltest.Options{Hosts: 1, CPUs: 16})
		short := controltest.Spec("short", 8)
		short.Slot.For = "1m"
		offers(t, r, api.OfferRequest{Spec: short, Hold: "1h"})
		time.Sleep(12 * time.Minute)
		step(t, r)
		if len(r.FSM.View().Holds()) != 1 {
			t.Fatal("the offer is not held any more")
		}
		reserve(t, r, controltest.Spec("other", 12))
	})
}

func TestSecondSlotOfTheLongestNameHasAName(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := controltest.New(t, small)
		reserve(t, r, specAt("busy", 3, at(2*time.Hour, "1h")))
		long := controltest.Spec(strings.Repeat("a", api.NameSizeMax), 3)
		long.Slot.For = "4h"
		for _, o := range offers(t, r, api.OfferRequest{Spec: long, Split: true, Hold: "10m"}).Items {
			if o.Kind != api.OfferSplit {
				continue
			}
			if _, err := r.Control.TakeOffer(t.Context(), caller.Caller{Project: "studio", Token: "op"}, o.ID, ""); err != nil {
				t.Fatal(err)
			}
			if _, ok := r.FSM.View().ReservationByName("studio", long.Name[:api.NameSizeMax-2]+"-2"); !ok {
				t.Error("the second slot has another name")
			}
			return
		}
		t.Fatal("no split was offered")
	})
}

// TestNobodyMovesToWhereOwnOffersAre: others move before the asker's own offers end.
func TestNobodyMovesToWhereOwnOffersAre(t *testing.T) {
	for _, workers := range []int{1, 2} { // of two cores each, held beside p, q or both
		synctest.Test(t, func(t *testing.T) {
			r := controltest.New(t, three)
			slot := at(5*time.Hour, "2h")
			for i, name := range []string{"p", "q"} {
				s := big(name, 2, slot)
				s.Project = "elsewhere"
				put(t, r, reserve(t, r, s).ID, controltest.HostID(1+i))
			}
			held := specAt("mine", workers, slot)
			held.Workers[0].CPUs = 2
			if l := offers(t, r, api.OfferRequest{Spec: held, Latest: slot.Start, Hold: "10m"}); len(l.Items) != 1 || l.Items[0].Kind != api.OfferExact {
				t.Fatalf("offers are %+v", l.Items)
			}
			want := big("mine", 4, slot) // fits where p and q are on one host
			_, dry := r.Control.DryRun(t.Context(), caller.Caller{}, want)
			_, err := r.Control.Reserve(t.Context(), caller.Caller{Token: "op"}, want)
			if workers == 1 && err != nil {
				t.Errorf("one host beside is free for p or q: %v", err)
			}
			if (dry == nil) != (err == nil) {
				t.Errorf("%d held: the dry run says %v, and then: %v", workers, dry, err)
			}
			if err != nil {
				if _, err := r.Control.ReserveWait(t.Context(), caller.Caller{Token: "op"}, want, "30m"); err != nil {
					t.Errorf("%d held: it does not even wait: %v", workers, err)
				}
			}
			sound(t, r)
		})
	}
}

func TestTwoQuestionsOfOneNameAtOnceHoldOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := controltest.New(t, three)
		slot := at(time.Hour, "2h")
		r.Applier.Delay = 300 * time.Millisecond
		var wg sync.WaitGroup
		for range 2 {
			wg.Go(func() {
				offers(t, r, api.OfferRequest{Spec: specAt("lab", 4, slot), Latest: slot.Start, Hold: "10m"})
			})
		}
		wg.Wait()
		if n := len(r.FSM.View().Holds()); n != 1 {
			t.Errorf("%d holds of lab", n)
		}
		if _, err := r.Control.Reserve(t.Context(), caller.Caller{Token: "op"}, specAt("lab", 9, slot)); err != nil {
			t.Errorf("own offers are in the way: %v", err)
		}
		sound(t, r)
	})
}

func TestOwnOffersAreNotInTheWayOfWhoWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := controltest.New(t, three)
		slot := at(5*time.Hour, "2h")
		x := specAt("x", 5, slot)
		x.Project = "elsewhere"
		other := reserve(t, r, x)
		offers(t, r, api.OfferRequest{Spec: specAt("lab", 5, slot), Latest: slot.Start, Hold: "1h"})
		lab, err := r.Control.ReserveWait(t.Context(), caller.Caller{Token: "op"}, specAt("lab", 8, slot), "10m")
		if err != nil || lab.State != api.StateWaitlisted {
			t.Fatalf("%+v, %v", lab, err)
		}
		if _, err := r.Control.Release(t.Context(), caller.Caller{Name: "op"}, other.ID); err != nil {
			t.Fatal(err)
		}
		if _, err := r.Control.Step(t.Context()); err != nil {
			t.Fatal(err)
		}
		if now := booked(t, r, lab.ID); now.State != api.StateBooked {
			t.Errorf("lab is %s; all hosts are free but for its own offers", now.State)
		}
		sound(t, r)
	})
}
