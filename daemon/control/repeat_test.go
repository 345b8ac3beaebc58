package control_test

import (
	"errors"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// twice makes a request that comes again while the first is under way, as it does
// when a connection breaks.
func twice(r *controltest.Rig, request func(nth int)) {
	r.Applier.Delay = 300 * time.Millisecond
	var wg sync.WaitGroup
	for i := range 2 {
		wg.Go(func() {
			time.Sleep(time.Duration(i) * 100 * time.Millisecond)
			request(i)
		})
	}
	wg.Wait()
}

func TestChangeThatComesAgainWhileUnderWayIsAnsweredAsTheFirst(t *testing.T) {
	onThree(t, func(t *testing.T, r *controltest.Rig, lab *model.Reservation, _, _ string) {
		twice(r, func(nth int) {
			now, err := r.Control.Change(t.Context(), caller.Caller{Name: "op", Key: "k", Grants: operators}, lab.ID, api.Change{Extend: new("1h")}, "")
			if err != nil {
				t.Errorf("request %d: %v", nth, err)
			} else if long := now.End.Sub(lab.End); long != time.Hour {
				t.Errorf("request %d made it longer by %s, want 1h", nth, long)
			}
		})
	})
}

func TestReserveThatComesAgainWhileUnderWayMovesNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := controltest.New(t, controltest.Options{Hosts: 5, CPUs: 4})
		slot := at(5*time.Hour, "2h")
		beside := func(name string, cores, host int) string {
			s := big(name, cores, slot)
			s.Project = "elsewhere"
			return put(t, r, reserve(t, r, s).ID, controltest.HostID(host)).ID
		}
		beside("small", 1, 4)
		b := beside("b", 3, 2)
		twice(r, func(nth int) {
			if _, err := r.Control.Reserve(t.Context(), caller.Caller{Token: "op", Key: "k"}, big("mine", 4, slot)); err != nil {
				t.Errorf("request %d: %v", nth, err)
			}
		})
		if now := booked(t, r, b); movedForRoom(now) {
			t.Errorf("b has moved to %s for a request that only came twice: %v", workersOn(now), now.Conditions)
		}
	})
}

func TestNobodyMovesForWhatIsRefusedAllTheSame(t *testing.T) {
	t.Run("name taken", func(t *testing.T) {
		onThree(t, func(t *testing.T, r *controltest.Rig, lab *model.Reservation, host, _ string) {
			p := elsewhere(t, r, "secret", host, at(4*time.Hour, "2h"))
			reserve(t, r, big("taken", 1, at(100*time.Hour, "2h")))
			_, err := change(t, r, lab.ID, api.Change{Extend: new("3h"), Name: new("taken")})
			problem(t, err, api.CodeConflict)
			if now := booked(t, r, p.ID); now.Modified != p.Modified {
				t.Errorf("moved to %s: %v", workersOn(now), now.Conditions)
			}
		})
	})
	t.Run("more than may be parked", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			r := controltest.New(t, three)
			a, b := broken(t, r)
			if err := r.Control.SetPolicy(t.Context(), caller.Caller{Name: "op"}, api.Policy{ParkBytes: api.GiB}); err != nil {
				t.Fatal(err)
			}
			spec := big("day", 4, at(time.Hour, "9h"))
			spec.AtEnd = &api.AtEnd{Action: api.EndPark, ParkFor: "1d"}
			_, err := r.Control.Reserve(t.Context(), caller.Caller{Token: "op"}, spec)
			problem(t, err, api.CodeNoFit)
			for _, p := range []model.Reservation{a, b} {
				if now := booked(t, r, p.ID); now.Modified != p.Modified {
					t.Errorf("%s moved to %s: %v", p.Name, workersOn(now), now.Conditions)
				}
			}
		})
	})
}

// meanwhile is a state in which something happens just before it is looked at for the nth time.
type meanwhile struct {
	control.State
	nth    int
	happen func()
}

func (m *meanwhile) View() *fsm.View {
	if m.nth--; m.nth == 0 {
		m.happen()
	}
	return m.State.View()
}

func TestDryRunSaysSomethingUsefulWhateverHappensMeanwhile(t *testing.T) {
	for nth := 1; nth < 12; nth++ {
		synctest.Test(t, func(t *testing.T) {
			r := controltest.New(t, three)
			a, b := broken(t, r)
			state := &meanwhile{State: r.FSM, nth: nth, happen: func() {
				put(t, r, a.ID, workersOn(a))
				put(t, r, b.ID, workersOn(b))
			}}
			c, err := control.New(control.Config{Applier: r.Applier, State: state, Members: r.Gossip, Catalog: r.Catalog, Log: slog.New(slog.DiscardHandler)})
			if err != nil {
				t.Fatal(err)
			}
			_, err = c.DryRun(t.Context(), caller.Caller{}, big("day", 4, at(time.Hour, "9h")))
			if p := (*api.Problem)(nil); err != nil && !errors.As(err, &p) {
				t.Errorf("changed before view %d: %v, want a problem that a user can read", nth, err)
			}
		})
	}
}

// TestRefusalNamesSomebodyWhereNotAllCanMove: each of two could go elsewhere, and both cannot.
func TestRefusalNamesSomebodyWhereNotAllCanMove(t *testing.T) {
	for _, order := range [][]string{{"s", "q"}, {"q", "s"}} {
		onThree(t, func(t *testing.T, r *controltest.Rig, lab *model.Reservation, host, other string) {
			put2 := func(name, on string, from time.Duration, long string) {
				time.Sleep(time.Second) // who was booked first is looked at first
				spec := big(name, 2, at(from, long))
				spec.Project = "elsewhere"
				put(t, r, reserve(t, r, spec).ID, on)
			}
			for _, name := range order {
				if name == "q" {
					put2("q", host, 7*time.Hour, "3h")
				} else {
					put2("s", host, 4*time.Hour, "6h")
				}
			}
			put2("filler", other, 4*time.Hour, "6h")
			_, err := change(t, r, lab.ID, api.Change{Extend: new("7h")})
			p := problem(t, err, api.CodeNoFit)
			if text := strings.Join(p.Reasons, "\n"); !strings.Contains(text, "of project elsewhere") {
				t.Errorf("booked in the order %v: %s", order, text)
			}
		})
	}
}
