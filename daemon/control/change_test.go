package control_test

import (
	"errors"
	"fmt"
	"slices"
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

func change(t *testing.T, r *controltest.Rig, id string, ch api.Change) (*model.Reservation, error) {
	t.Helper()
	now := booked(t, r, id)
	return r.Control.Change(t.Context(), caller.Caller{Name: "op", Grants: operators}, id, ch, now.Name)
}

func mustChange(t *testing.T, r *controltest.Rig, id string, ch api.Change) *model.Reservation {
	t.Helper()
	now, err := change(t, r, id, ch)
	if err != nil {
		t.Fatalf("change: %v", err)
	}
	return now
}

func step(t *testing.T, r *controltest.Rig) {
	t.Helper()
	if _, err := r.Control.Step(t.Context()); err != nil {
		t.Fatal(err)
	}
}

// inState brings a reservation of two workers into a state.
func inState(t *testing.T, r *controltest.Rig, state string) string {
	t.Helper()
	spec := specAt("lab", 2, at(5*time.Hour, "4h"))
	switch state {
	case "waitlisted":
		block := reserve(t, r, specAt("block", 45, at(4*time.Hour, "7d")))
		spec.Workers[0].CPUs = 3
		res, err := r.Control.ReserveWait(t.Context(), caller.Caller{Token: "op"}, spec, "1h")
		if err != nil || res.State != api.StateWaitlisted || block == nil {
			t.Fatalf("wait: %+v, %v", res, err)
		}
		return res.ID
	case "booked":
		return reserve(t, r, spec).ID
	}
	id := reserve(t, r, controltest.Spec("lab", 2)).ID
	if state == "provisioning" {
		return id
	}
	r.Settle()
	step(t, r)
	if state == "active" {
		return id
	}
	if _, err := r.Control.Park(t.Context(), caller.Caller{Name: "op"}, id, api.ParkRequest{For: "5d"}); err != nil {
		t.Fatal(err)
	}
	r.Settle()
	if state == "parked" {
		return id
	}
	if _, err := r.Control.Resume(t.Context(), caller.Caller{}, id, at(5*time.Hour, "4h")); err != nil { // kept: its disks exist
		t.Fatal(err)
	}
	return id
}

// TestWhatEachChangeDoesInEachState_NoRace: how a field is changed, or the code of its refusal.
func TestWhatEachChangeDoesInEachState_NoRace(t *testing.T) {
	changes := map[string]api.Change{
		"name":     {Name: new("renamed")},
		"start":    {Start: new("asap")},
		"extend":   {Extend: new("1h")},
		"shorten":  {Shorten: new("30m")},
		"grow":     {Workers: map[string]int{"compute": 3}},
		"shrink":   {Workers: map[string]int{"compute": 1}},
		"remove":   {Remove: []string{"compute-0"}},
		"frontend": {Frontend: &api.NodeShape{CPUs: 2}},
		"disk":     {Frontend: &api.NodeShape{Disk: 8 * api.GiB}},
		"rolls":    {Rolls: &[]string{"users"}},
		"atEnd":    {AtEnd: &api.AtEnd{Action: api.EndPark, ParkFor: "2d"}},
		"notify":   {Notify: &api.Notify{Mail: "alice@example.org"}},
		"cores":    {Shapes: map[string]api.NodeShape{"compute": {CPUs: 2}}},
		"nothing":  {Name: new("lab")},
	}
	order := []string{"name", "start", "extend", "shorten", "grow", "shrink", "remove", "frontend", "disk", "rolls", "atEnd", "notify", "cores", "nothing"}
	in, roll, no, repl := api.HowInPlace, api.HowRolling, string(api.CodeConflict), api.HowReplace
	want := map[string][]string{
		"waitlisted":   {in, in, in, in, in, in, no, in, in, in, in, in, in, ""},
		"booked":       {in, in, in, in, in, in, no, in, in, in, in, in, in, ""},
		"provisioning": {in, no, in, in, no, no, no, in, no, repl, in, in, no, ""},
		"active":       {in, no, in, in, roll, roll, roll, in, no, roll, in, in, roll, ""},
		"parked":       {in, no, no, no, in, in, in, repl, no, roll, in, in, repl, ""},
		"kept":         {in, in, in, in, in, in, in, repl, no, roll, in, in, repl, ""},
	}
	for state, hows := range want {
		for i, field := range order {
			t.Run(state+"/"+field, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					r := controltest.New(t, controltest.Options{})
					id := inState(t, r, state)
					before := booked(t, r, id)
					got := ""
					plan, err := r.Control.PlanChange(t.Context(), caller.Caller{Grants: operators}, id, changes[field], "")
					if err != nil {
						got = string(problem(t, err, api.CodeConflict).Code)
					} else if len(plan.Fields) > 0 {
						got = plan.Fields[0].How
					}
					if got != hows[i] {
						t.Fatalf("the dry run says %q (%+v, %v), want %q", got, plan.Fields, err, hows[i])
					}
					if now := booked(t, r, id); now.Modified != before.Modified {
						t.Error("a dry run changed it")
					}
					now, err := change(t, r, id, changes[field])
					if (err != nil) != (got == no) {
						t.Fatalf("the change says %v, its dry run %q", err, got)
					}
					if err == nil && got != "" && now.Modified == before.Modified || err != nil && booked(t, r, id).Modified != before.Modified {
						t.Errorf("changed or not: %v and %v", err, got)
					}
					if err := fsm.CheckInvariants(r.FSM.View()); err != nil {
						t.Error(err)
					}
				})
			})
		}
	}
}

func TestDataIsLostOnlyWhenItsNameIsTyped(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	spec := controltest.Spec("lab", 2)
	spec.Rolls = []string{"base@1.2", "slurm"} // its frontend cannot be renewed
	id := reserve(t, r, spec).ID
	r.Settle()
	ch := api.Change{Rolls: &[]string{"users"}}
	for _, typed := range []string{"", "lba"} {
		_, err := r.Control.Change(t.Context(), caller.Caller{Name: "op", Grants: operators}, id, ch, typed)
		if p := problem(t, err, api.CodeDataLoss); len(p.Reasons) == 0 || !strings.Contains(p.Next, "lab") {
			t.Errorf("the problem is %+v", p)
		}
	}
	if now, err := r.Control.Change(t.Context(), caller.Caller{Name: "op", Grants: operators}, id, ch, "lab"); err != nil || now.State != api.StateProvisioning {
		t.Errorf("with the name typed: %+v, %v", now, err)
	}
}

func TestRenamedPromiseKeepsItsPlaceAndItsLead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := controltest.New(t, small)
		res := reserve(t, r, specAt("lab", 3, at(5*time.Hour, "4h")))
		r.Settle() // images are there now: the lead would be another one
		now := mustChange(t, r, res.ID, api.Change{Name: new("renamed"), Shorten: new("1h")})
		if now.Name != "renamed" || !now.Provision.Equal(res.Provision) || now.Lead != res.Lead || now.End.Sub(now.Start) != 3*time.Hour {
			t.Errorf("it is %s, provisioned at %v (was %v), %v long", now.Name, now.Provision, res.Provision, now.End.Sub(now.Start))
		}
	})
}

func TestRunningOnADeadHostItCanStillBeRenamedAndShortened(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	id := inState(t, r, "active")
	r.Apply(fsm.HostStatusSet{Host: booked(t, r, id).Nodes[1].Host, Status: model.HostDead})
	mustChange(t, r, id, api.Change{Name: new("renamed")})
	mustChange(t, r, id, api.Change{Shorten: new("1h")})
	mustChange(t, r, id, api.Change{Extend: new("30m")})
}

// TestLongestPossibleEndIsPossibleAndAMinuteLaterIsNot, of one that runs and of a promise,
// which may move for it.
func TestLongestPossibleEndIsPossibleAndAMinuteLaterIsNot(t *testing.T) {
	for name, c := range map[string]struct {
		slot api.Slot
		park bool
	}{
		"running":            {slot: api.Slot{Start: api.StartAsap, For: "2h"}},
		"promised":           {slot: api.Slot{Start: "2000-01-01T02:00Z", For: "2h"}},
		"parked at its end":  {slot: api.Slot{Start: "2000-01-01T02:00Z", For: "2h"}, park: true},
		"running and parked": {slot: api.Slot{Start: api.StartAsap, For: "2h"}, park: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := controltest.New(t, small)
				spec := specAt("lab", 2, c.slot)
				if c.park {
					spec.AtEnd = &api.AtEnd{Action: api.EndPark, ParkFor: "1d"}
				}
				res := reserve(t, r, spec)
				other := specAt("secret", 2, api.Slot{Start: "2000-01-01T10:00Z", For: "2h"})
				other.Project, other.Frontend.Disk = "elsewhere", api.TiB-12*api.GiB // and as much for the homes
				if !c.park {
					other.Frontend.Disk = 4 * api.GiB
				} else {
					other.Slot.Start = "2000-01-03T10:00Z"
				}
				reserve(t, r, other)
				_, err := r.Control.PlanChange(t.Context(), caller.Caller{Grants: memberOf("studio")}, res.ID, api.Change{Extend: new("4d")}, "")
				p := problem(t, err, api.CodeNoFit)
				text := fmt.Sprint(p.Detail, p.Reasons, p.Next)
				if p.Until == "" || strings.Contains(text, "secret") || strings.Contains(text, "elsewhere") || !strings.Contains(text, "another project") {
					t.Fatalf("the problem is %+v: want until when, who blocks it, and no other project's names", p)
				}
				_, err = r.Control.PlanChange(t.Context(), caller.Caller{Grants: operators}, res.ID, api.Change{Extend: new("4d")}, "")
				if p := problem(t, err, api.CodeNoFit); !strings.Contains(fmt.Sprint(p.Reasons), "secret of project elsewhere") {
					t.Errorf("who may see it reads %v", p.Reasons)
				}
				until, err := time.Parse(time.RFC3339, p.Until)
				if err != nil || !until.After(res.End) {
					t.Fatalf("until %s, %v; it ends at %v", p.Until, err, res.End)
				}
				x, err := r.Control.Explain(caller.Caller{Grants: memberOf("studio")}, res.ID)
				if err != nil || x.Until == nil || !x.Until.Equal(until) || strings.Contains(fmt.Sprint(x.Blocked), "secret") || len(x.Blocked) == 0 {
					t.Errorf("explain says until %v, blocked by %v, %v; the refusal %v", x.Until, x.Blocked, err, until)
				}
				if _, err := r.Control.PlanChange(t.Context(), caller.Caller{Grants: memberOf("studio")}, res.ID, api.Change{End: new(until.Add(time.Minute).Format(time.RFC3339))}, ""); err == nil {
					t.Error("a minute more is possible, too")
				}
				if now := mustChange(t, r, res.ID, api.Change{End: &p.Until}); !now.End.Equal(until) {
					t.Errorf("it ends at %v", now.End)
				}
			})
		})
	}
}

func TestWhatIsMovedIsNotCalledAnExtension(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := controltest.New(t, small)
		reserve(t, r, specAt("full", 3, at(20*time.Hour, "4h")))
		res := reserve(t, r, specAt("lab", 3, at(2*time.Hour, "1h")))
		to := at(21*time.Hour, "").Start
		_, err := change(t, r, res.ID, api.Change{Start: &to})
		if p := problem(t, err, api.CodeNoFit); strings.Contains(p.Detail, "extended") || p.Until != "" {
			t.Errorf("the refusal is %+v", p)
		}
	})
}

func TestWorkersThatLeaveComeBackWhenTheyAreWantedAgain(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	id := reserve(t, r, controltest.Spec("lab", 4)).ID
	r.Settle()
	step(t, r)
	names := func(leaving bool) string {
		var out []string
		for _, n := range booked(t, r, id).Nodes[1:] {
			if n.Leaving == leaving {
				out = append(out, n.Name)
			}
		}
		return strings.Join(out, " ")
	}
	mustChange(t, r, id, api.Change{Workers: map[string]int{"compute": 2}, Deadline: new("2h")})
	if got := names(true); got != "compute-2 compute-3" {
		t.Errorf("%s leave, want the last two", got)
	}
	mustChange(t, r, id, api.Change{Remove: []string{"compute-0"}})
	if got := names(true); got != "compute-0 compute-2 compute-3" {
		t.Errorf("%s leave", got)
	}
	if _, err := change(t, r, id, api.Change{Remove: []string{"compute-0"}}); err != nil {
		t.Errorf("asked again: %v", err)
	}
	if _, err := change(t, r, id, api.Change{Remove: []string{"compute-1"}}); err == nil {
		t.Error("the last worker may leave")
	}
	plan, err := r.Control.PlanChange(t.Context(), caller.Caller{Grants: operators}, id, api.Change{Workers: map[string]int{"compute": 3}}, "")
	if err != nil || !slices.ContainsFunc(plan.Fields, func(f api.FieldChange) bool { return f.Field == "workers stay" && f.How == api.HowInPlace }) {
		t.Errorf("the dry run says %+v, %v", plan.Fields, err)
	}
	mustChange(t, r, id, api.Change{Workers: map[string]int{"compute": 5}})
	if got := names(false); got != "compute-0 compute-1 compute-2 compute-3 compute-4" || names(true) != "" {
		t.Errorf("%s stay, %s leave; want all four and a fifth", got, names(true))
	}
	if got := booked(t, r, id).Spec.Workers[0].Count; got != 5 {
		t.Errorf("the specification says %d workers, want 5", got)
	}
}

func TestWorkersThatRunAreReplacedByLargerOnes(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	id := inState(t, r, "active")
	workers := func() string {
		var out []string
		for _, n := range booked(t, r, id).Nodes[1:] {
			text := fmt.Sprintf("%s:%d", n.Name, n.CPUs)
			if n.Leaving {
				text += " leaves"
			}
			out = append(out, text)
		}
		return strings.Join(out, ", ")
	}
	reshape := func(cores int) {
		mustChange(t, r, id, api.Change{Shapes: map[string]api.NodeShape{"compute": {CPUs: cores}}})
	}
	reshape(2)
	reshape(1)
	if got, want := workers(), "compute-0:1, compute-1:1, compute-2:2 leaves, compute-3:2 leaves"; got != want {
		t.Fatalf("with the old shape again workers are %s, want %s", got, want)
	}
	reshape(2)
	if got, want := workers(), "compute-0:1 leaves, compute-1:1 leaves, compute-2:2, compute-3:2"; got != want {
		t.Fatalf("workers are %s, want %s", got, want)
	}
	mustChange(t, r, id, api.Change{Extend: new("1h")}) // says nothing of workers
	mustChange(t, r, id, api.Change{Workers: map[string]int{"compute": 3}})
	r.Settle()
	step(t, r)
	r.Settle()
	if got, want := workers(), "compute-2:2, compute-3:2, compute-4:2"; got != want {
		t.Errorf("in the end workers are %s, want %s", got, want)
	}
	if g := booked(t, r, id).Spec.Workers[0]; g.Count != 3 || g.CPUs != 2 {
		t.Errorf("the specification says %+v", g)
	}
	if err := fsm.CheckInvariants(r.FSM.View()); err != nil {
		t.Error(err)
	}
}

func TestDeadlineAloneIsForThoseThatLeave(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	id := inState(t, r, "active")
	mustChange(t, r, id, api.Change{Workers: map[string]int{"compute": 1}})
	if n := booked(t, r, id).Nodes[2]; !n.Leaving || !n.LeaveBy.IsZero() {
		t.Fatalf("node is %+v, want it to leave without a deadline", n)
	}
	mustChange(t, r, id, api.Change{Deadline: new("30m")})
	if n := booked(t, r, id).Nodes[2]; !n.Leaving || n.LeaveBy.IsZero() {
		t.Errorf("node is %+v, want a deadline", n)
	}
}

func TestChangesMadeAtOnceBothHappen(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	id := inState(t, r, "booked")
	r.Applier.SetHook(func([]byte) error { // between planning and applying
		r.Applier.SetHook(nil)
		_, err := r.Control.Change(t.Context(), caller.Caller{Name: "op", Grants: operators}, id, api.Change{Name: new("first")}, "")
		return err
	})
	if now := mustChange(t, r, id, api.Change{Extend: new("1h")}); now.Name != "first" || now.End.Sub(now.Start) != 5*time.Hour {
		t.Errorf("it is %s, %v long", now.Name, now.End.Sub(now.Start))
	}
}

func TestChangesThatComeAgainAtOnceAreMadeOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := controltest.New(t, controltest.Options{})
		res := reserve(t, r, specAt("lab", 2, at(5*time.Hour, "4h")))
		var group sync.WaitGroup
		for range 8 {
			group.Go(func() {
				now, err := r.Control.Change(t.Context(), caller.Caller{Name: "op", Key: "k", Grants: operators}, res.ID, api.Change{Extend: new("1h")}, "")
				if err != nil || now.End.Sub(res.End) != time.Hour {
					t.Errorf("it answers %+v, %v", now, err)
				}
			})
		}
		group.Wait()
		_, err := r.Control.Change(t.Context(), caller.Caller{Name: "op", Key: "k", Grants: operators}, res.ID, api.Change{Extend: new("2h")}, "")
		problem(t, err, api.CodeConflict)
		if now := booked(t, r, res.ID); now.End.Sub(res.End) != time.Hour {
			t.Errorf("it is longer by %v, want 1h", now.End.Sub(res.End))
		}
		sound(t, r)
	})
}

// TestExtensionThatComesAgainDoesNotNeedRoomTwice: what the first one took is in the
// way of a second hour, which is not asked for.
func TestExtensionThatComesAgainDoesNotNeedRoomTwice(t *testing.T) {
	onThree(t, func(t *testing.T, r *controltest.Rig, lab *model.Reservation, _, _ string) {
		reserve(t, r, big("next", 4, at(time.Until(lab.End)+90*time.Minute, "4h")))
		reserve(t, r, big("next2", 4, at(time.Until(lab.End)+90*time.Minute, "4h")))
		for range 2 {
			now, err := r.Control.Change(t.Context(), caller.Caller{Name: "op", Key: "k", Grants: operators}, lab.ID, api.Change{Extend: new("1h")}, "")
			if err != nil || now.End.Sub(lab.End) != time.Hour {
				t.Fatalf("it answers %+v, %v", now, err)
			}
		}
		if _, err := change(t, r, lab.ID, api.Change{Extend: new("1h")}); err == nil {
			t.Fatal("there is room for a second hour: the test does not test what it says")
		}
	})
}

func TestSeriesChangeThatComesAgainChangesNoDateTwice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := controltest.New(t, controltest.Options{})
		s := controltest.Spec("night", 1)
		s.Slot = api.Slot{Start: time.Now().Add(48 * time.Hour).UTC().Format(time.RFC3339), For: "1h", Zone: "UTC", Repeat: "FREQ=DAILY;COUNT=4"}
		_, row, err := r.Control.ReserveSeries(t.Context(), caller.Caller{Token: "op"}, s, false, false)
		if err != nil {
			t.Fatal(err)
		}
		longer := api.Change{Extend: new("1h")}
		// The first two dates were changed when the leader was lost.
		made := 0
		r.Applier.SetHook(func([]byte) error {
			if made++; made > 2 {
				return errors.New("lost")
			}
			return nil
		})
		if _, err := r.Control.ChangeSeries(t.Context(), caller.Caller{Name: "op", Key: "k", Grants: operators}, row.ID, longer, false); err == nil {
			t.Fatal("it is done though its leader was lost")
		}
		r.Applier.SetHook(nil)
		out, err := r.Control.ChangeSeries(t.Context(), caller.Caller{Name: "op", Key: "k", Grants: operators}, row.ID, longer, false)
		if err != nil || len(out.Booked) != 4 || len(out.Missing) != 0 {
			t.Fatalf("it comes again: %+v, %v", out, err)
		}
		for _, d := range r.FSM.View().OfSeries(row.ID) {
			if d.End.Sub(d.Start) != 2*time.Hour {
				t.Errorf("%s takes %v, want 2h", d.Name, d.End.Sub(d.Start))
			}
		}
		_, err = r.Control.ChangeSeries(t.Context(), caller.Caller{Name: "op", Key: "k", Grants: operators}, row.ID, api.Change{Extend: new("2h")}, false)
		problem(t, err, api.CodeConflict)
	})
}
