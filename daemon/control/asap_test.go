package control_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

func TestAsapSlotCountsFromWhenItShouldBeReadyAndIsUsableBefore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := controltest.New(t, three)
		res := reserve(t, r, big("lab", 3, api.Slot{Start: api.StartAsap, For: "40m"}))
		if res.State != api.StateProvisioning || res.Lead == 0 || !res.Start.Equal(res.Provision.Add(res.Lead)) || res.End.Sub(res.Start) != 40*time.Minute {
			t.Fatalf("it is %s, provisioned at %s for %s, from %s to %s", res.State, res.Provision, res.Lead, res.Start, res.End)
		}
		time.Sleep(10 * time.Second)
		r.Settle()
		now := booked(t, r, res.ID)
		if now.State != api.StateActive || !now.Start.Equal(res.Start) || !now.End.Equal(res.End) || !now.Periods[0].Start.Equal(now.ReadyAt) {
			t.Errorf("when it is ready it is %s from %s to %s, periods %+v", now.State, now.Start, now.End, now.Periods)
		}
		sound(t, r)
	})
}

func TestAsapThatCannotBeAsLongSaysSo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := controltest.New(t, controltest.Options{Hosts: 1, CPUs: 4})
		next := reserve(t, r, big("next", 3, at(2*time.Hour, "1h")))
		free := time.Until(next.Provision) - model.Turnaround
		_, err := r.Control.Reserve(t.Context(), caller.Caller{Token: "op"}, big("lab", 3, api.Slot{Start: api.StartAsap, For: api.FormatDuration(free.Truncate(time.Second))}))
		if p := problem(t, err, api.CodeNoFit); len(p.Nearest) == 0 {
			t.Errorf("the problem is %+v, want what would fit", p)
		}
		res := reserve(t, r, big("lab", 3, api.Slot{Start: api.StartAsap, For: api.FormatDuration((free - next.Lead - time.Second).Truncate(time.Second))}))
		if !res.End.Add(model.Turnaround).After(next.Provision.Add(-3 * time.Second)) {
			t.Errorf("it ends at %s, and the next is provisioned at %s", res.End, next.Provision)
		}
	})
}

func TestAsapUntilATimeEndsThen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := controltest.New(t, three)
		end := time.Now().Add(time.Hour).UTC().Truncate(time.Second)
		slot := api.Slot{Start: api.StartAsap, End: end.Format(time.RFC3339)}
		list := offers(t, r, api.OfferRequest{Spec: big("lab", 3, slot), Hold: "0s"})
		if p := list.Items[0].Parts[0]; !p.End.Equal(end) || !p.Start.After(p.Provision) {
			t.Errorf("the offer is %+v, want an end at %s", p, end)
		}
		if res := reserve(t, r, big("lab", 3, slot)); !res.End.Equal(end) || !res.Start.Equal(res.Provision.Add(res.Lead)) {
			t.Errorf("it is from %s to %s", res.Start, res.End)
		}
		slot.End = time.Now().Add(65 * time.Second).Format(time.RFC3339)
		_, err := r.Control.Reserve(t.Context(), caller.Caller{Token: "op"}, big("short", 1, slot))
		if p := problem(t, err, api.CodeInvalid); !strings.Contains(p.Error(), "to provision it takes about") {
			t.Errorf("the problem is %v", p)
		}
	})
}

func TestAsapWithALatestStartStartsByThen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := controltest.New(t, three)
		latest := time.Now().Add(10 * time.Second).UTC().Truncate(time.Second)
		res := reserve(t, r, big("lab", 3, api.Slot{Start: api.StartAsap, Latest: latest.Format(time.RFC3339), For: "1h"}))
		if !res.Start.Equal(latest) || res.State != api.StateProvisioning {
			t.Errorf("it is %s and starts at %s, want %s", res.State, res.Start, latest)
		}
	})
}

func TestAsapOfferThatIsTakenLaterIsAsLongIfItsHostsAreFree(t *testing.T) {
	for name, busy := range map[string]bool{"free": false, "others are next": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := controltest.New(t, controltest.Options{Hosts: 1, CPUs: 4})
				o := offers(t, r, api.OfferRequest{Spec: big("lab", 3, api.Slot{Start: api.StartAsap, For: "1h"}), Hold: "10m"}).Items[0]
				if busy {
					reserve(t, r, big("next", 3, at(80*time.Minute, "1h")))
				}
				time.Sleep(9 * time.Minute)
				res, err := r.Control.TakeOffer(t.Context(), caller.Caller{Project: "studio", Token: "op"}, o.ID, "")
				if err != nil {
					t.Fatal(err)
				}
				if !res.Provision.Equal(time.Now().UTC()) || !res.Start.Equal(res.Provision.Add(res.Lead)) {
					t.Errorf("it is provisioned at %s for %s and starts at %s", res.Provision, res.Lead, res.Start)
				}
				if whole := res.End.Sub(res.Start) == time.Hour; whole == busy || busy && !res.End.Equal(o.Parts[0].End) {
					t.Errorf("it is from %s to %s, offered from %s to %s", res.Start, res.End, o.Parts[0].Start, o.Parts[0].End)
				}
				r.Settle()
				if now := booked(t, r, res.ID); now.State != api.StateActive {
					t.Errorf("when it is ready it is %s", now.State)
				}
			})
		})
	}
}

func TestPromiseMovedToAsapIsProvisionedAtOnceAndKeepsItsLength(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := controltest.New(t, three)
		lab := reserve(t, r, big("lab", 3, at(5*time.Hour, "2h")))
		now := mustChange(t, r, lab.ID, api.Change{Start: new("asap")})
		if now.Provision.After(time.Now().Add(time.Second)) || !now.Start.Equal(now.Provision.Add(now.Lead)) || now.End.Sub(now.Start) != 2*time.Hour || !now.Asap {
			t.Errorf("provisioned at %s for %s, from %s to %s", now.Provision, now.Lead, now.Start, now.End)
		}
	})
}

func TestOwnOfferInTheWayIsNamedWithTheCommandThatGivesItUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := controltest.New(t, controltest.Options{Hosts: 1, CPUs: 4})
		o := offers(t, r, api.OfferRequest{Spec: big("wide", 3, at(time.Hour, "1h")), Hold: "10m"}).Items[0]
		_, err := r.Control.Reserve(t.Context(), caller.Caller{Token: "op"}, big("lab", 1, at(time.Hour, "1h")))
		p := problem(t, err, api.CodeNoFit)
		if !strings.Contains(p.Error(), "holds are in the way: wide") || !strings.Contains(p.Next, "vcnctl offer release "+o.ID) {
			t.Errorf("the problem is %v", p)
		}
		list := offers(t, r, api.OfferRequest{Spec: big("lab", 1, at(time.Hour, "1h")), Hold: "0s"})
		if !strings.Contains(list.Next, "vcnctl offer release "+o.ID) {
			t.Errorf("the offers say %+v", list)
		}
		other := big("lab", 1, at(time.Hour, "1h"))
		other.Project = "elsewhere"
		_, err = r.Control.Reserve(t.Context(), caller.Caller{Token: "op"}, other)
		if p := problem(t, err, api.CodeNoFit); strings.Contains(p.Error(), "wide") || strings.Contains(p.Error(), o.ID) {
			t.Errorf("another project is told %v", p)
		}
		if held := r.Control.HeldOffers(caller.Caller{Grants: operators}); len(held) != 1 || held[0].Name != "wide" {
			t.Errorf("held are %+v", held)
		}
		if held := r.Control.HeldOffers(caller.Caller{Grants: memberOf("elsewhere")}); len(held) != 0 {
			t.Errorf("another project sees %+v", held)
		}
	})
}

func TestWorkerLargerThanAnyHostIsToldHowLargeTheyAre(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := controltest.New(t, three)
		lab := reserve(t, r, big("lab", 1, api.Slot{Start: api.StartAsap, For: "8h"}))
		r.Settle()
		huge := big("huge", 5, at(time.Hour, "1h"))
		tell := func(what string, err error) {
			t.Helper()
			p := problem(t, err, api.CodeNoFit)
			if !strings.Contains(p.Error(), "the largest has 4 cores") || strings.Contains(p.Next, "wait-for") {
				t.Errorf("%s: the problem is %v", what, p)
			}
		}
		_, err := r.Control.Reserve(t.Context(), caller.Caller{Token: "op"}, huge)
		tell("reserve", err)
		_, err = r.Control.ReserveWait(t.Context(), caller.Caller{Token: "op"}, huge, "7d")
		tell("wait", err)
		_, err = change(t, r, lab.ID, api.Change{Shapes: map[string]api.NodeShape{lab.Spec.Workers[0].Name: {CPUs: 5}}})
		tell("change", err)
		list := offers(t, r, api.OfferRequest{Spec: huge, Hold: "0s"})
		if len(list.Items) != 0 || !strings.Contains(strings.Join(list.Reasons, " "), "the largest has 4 cores") {
			t.Errorf("the offers are %+v", list)
		}
	})
}

func TestRefusedGrowthAndChangeNameTheNearestPossibility(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := controltest.New(t, three)
		lab := reserve(t, r, big("lab", 2, api.Slot{Start: api.StartAsap, For: "2h"}))
		r.Settle()
		group := lab.Spec.Workers[0].Name
		_, err := change(t, r, lab.ID, api.Change{Workers: map[string]int{group: 30}})
		p := problem(t, err, api.CodeNoFit)
		if len(p.Nearest) != 1 || p.Nearest[0].Kind != api.OfferFewer {
			t.Fatalf("the problem is %+v", p)
		}
		most := p.Nearest[0].Workers
		if _, err := change(t, r, lab.ID, api.Change{Workers: map[string]int{group: most + 1}}); err == nil {
			t.Errorf("%d workers are named, and %d fit", most, most+1)
		}
		mustChange(t, r, lab.ID, api.Change{Workers: map[string]int{group: most}})

		next := reserve(t, r, big("next", 3, at(5*time.Hour, "1h")))
		_, err = change(t, r, next.ID, api.Change{Start: new(time.Now().Add(time.Hour).Format(time.RFC3339))})
		if p := problem(t, err, api.CodeNoFit); len(p.Nearest) == 0 || !p.Nearest[0].Parts[0].Start.After(lab.End) {
			t.Errorf("the problem is %+v, want a start after %s", p, lab.End)
		}
	})
}

func TestQuestionWithoutAnOfferNamesTheNearestPossibility(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := controltest.New(t, controltest.Options{Hosts: 1, CPUs: 4})
		busy := reserve(t, r, big("busy", 3, at(time.Hour, "4h")))
		slot := at(2*time.Hour, "1h")
		list := offers(t, r, api.OfferRequest{Spec: big("lab", 3, slot), Latest: slot.Start, Hold: "10m"})
		if len(list.Items) != 0 || len(list.Nearest) == 0 || list.Nearest[0].ID != "" || list.Nearest[0].Parts[0].Start.Before(busy.End) {
			t.Errorf("the answer is %+v", list)
		}
	})
}
