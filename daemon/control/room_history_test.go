package control_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/daemon/control/controltest"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// tight is a history on hosts that are soon broken up by promises, with owners that ask for
// exact times: promises have to make room again and again.
type tight struct {
	*history
	moves int
}

func newTight(t *testing.T, tb interface{ Fatalf(string, ...any) }) *tight {
	return &tight{history: newHistory(t, tb, controltest.Options{Hosts: 6, CPUs: 6})}
}

func (h *tight) act(t *testing.T, p picker) {
	before := map[string]model.Reservation{}
	at := h.now
	for _, r := range h.live() {
		before[r.ID] = r
	}
	switch p.n("tight", 4) {
	case 0:
		h.history.act(t.Context(), p)
	case 1:
		h.longer(t, p)
	default:
		h.exact(t, p)
	}
	for _, r := range h.live() {
		was, ok := before[r.ID]
		if !ok || was.State != api.StateBooked || slices.Equal(seatsOf(&was), seatsOf(&r)) || !movedForRoom(r) || movedForRoom(was) {
			continue
		}
		h.moves++
		if was.Kept || !was.Provision.After(at.Add(control.RoomSoon)) {
			h.tb.Fatalf("%s was moved at %v; it was to be provisioned at %v, kept %v", r.Name, at, was.Provision, was.Kept)
		}
	}
}

// exact reserves one or two workers at a whole half hour.
func (h *tight) exact(t *testing.T, p picker) {
	h.count++
	s := controltest.Spec(fmt.Sprintf("x%d", h.count), 1+p.n("workers", 2))
	s.Workers[0].CPUs = 2 + p.n("cores", 5)
	start := h.now.UTC().Truncate(30 * time.Minute).Add(time.Duration(1+p.n("start", 24)) * 30 * time.Minute)
	s.Slot = api.Slot{Start: start.Format(time.RFC3339), For: fmt.Sprintf("%dm", 30*(1+p.n("halves", 20)))}
	alone := control.FitsAsItIs(h.r.Control, s) == nil
	_, dry := h.r.Control.DryRun(t.Context(), caller.Caller{}, s)
	_, err := h.r.Control.Reserve(t.Context(), caller.Caller{Token: "op"}, s)
	if (err == nil) != (dry == nil) || alone && err != nil {
		h.tb.Fatalf("it fits as it is: %v; the dry run says %v, the reserve %v", alone, dry, err)
	}
	h.check("exact")
}

// longer extends something that is live, as far as a refusal says that it can be.
func (h *tight) longer(t *testing.T, p picker) {
	all := slices.DeleteFunc(h.live(), func(r model.Reservation) bool { return r.State != api.StateBooked && !r.Running() })
	if len(all) == 0 {
		return
	}
	r := all[p.n("which", len(all))]
	ch := api.Change{Extend: new(fmt.Sprintf("%dh", 1+p.n("by", 12)))}
	_, err := h.r.Control.Change(t.Context(), caller.Caller{Name: "op", Grants: operators}, r.ID, ch, "")
	if until := longestEnd(err); until.After(r.End) {
		if _, err := h.r.Control.Change(t.Context(), caller.Caller{Name: "op", Grants: operators}, r.ID, api.Change{End: new(until.Format(time.RFC3339))}, ""); err != nil {
			h.tb.Fatalf("%s cannot last until %v, and a refusal had said so: %v", r.Name, until, err)
		}
	}
	// The change may have given hosts to a late reservation that had none. The next step provisions it.
	if _, err := h.r.Control.Step(t.Context()); err != nil {
		h.tb.Fatalf("step after longer: %v", err)
	}
	h.check("longer")
}

func longestEnd(err error) time.Time {
	var until time.Time
	if p, ok := asProblem(err); ok && p.Until != "" {
		until, _ = time.Parse(time.RFC3339, p.Until)
	}
	return until
}

func TestHistoriesInWhichPromisesMakeRoom_NoRace(t *testing.T) {
	moves := 0
	rapid.Check(t, func(rt *rapid.T) {
		h := newTight(t, rt)
		for range rapid.IntRange(5, 30).Draw(rt, "steps") {
			h.act(t, rapidPicker{rt})
		}
		moves += h.moves
	})
	if t.Logf("%d moves", moves); moves == 0 {
		t.Error("nobody was ever moved")
	}
}

func TestPromisesMakeRoomAlikeForTheSameInputs_NoRace(t *testing.T) {
	moves := 0
	rapid.Check(t, func(rt *rapid.T) {
		a, b := newTight(t, rt), newTight(t, rt)
		a.loose, b.loose = true, true
		tape := &tape{rapidPicker: rapidPicker{rt}}
		for range rapid.IntRange(3, 20).Draw(rt, "steps") {
			a.act(t, tape)
			b.act(t, tape.replay())
		}
		if x, y := seating(a.r), seating(b.r); !slices.Equal(x, y) {
			rt.Fatalf("the same history gave\n%v\n%v", x, y)
		}
		moves += a.moves
	})
	if moves == 0 {
		t.Error("nobody was ever moved")
	}
}

func asProblem(err error) (*api.Problem, bool) {
	var p *api.Problem
	ok := errors.As(err, &p)
	return p, ok
}
