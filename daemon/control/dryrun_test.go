package control_test

import (
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"pgregory.net/rapid"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// attempt makes a request, for real or as a dry run, and describes the answer.
type attempt func(dry bool) (string, error)

// limited draws requests near the limits of a policy, of a project and its members, of the addresses and of small hosts.
type limited struct {
	t   *testing.T
	rt  *rapid.T
	r   *controltest.Rig
	n   int
	who caller.Caller // makes the last request
	// asked is the name of the cluster that the last request was to book alone.
	asked string
}

var owner = caller.Caller{Token: "op", Grants: operators}

func slotAndNodes(start, end time.Time, nodes int) string {
	return fmt.Sprint(start.UTC(), end.UTC(), nodes)
}

func datesText(r api.SeriesResult) (out string) {
	for _, d := range r.Booked {
		out += fmt.Sprint(" booked ", d.Name, d.Start.UTC(), d.End.UTC())
	}
	for _, d := range r.Missing {
		out += fmt.Sprint(" missing ", d.Name, d.Reasons)
	}
	return out
}

func (l *limited) atEnd() *api.AtEnd {
	return rapid.SampledFrom([]*api.AtEnd{{Action: api.EndPark, ParkFor: "1d"}, {}, {Action: api.EndPark, ParkFor: "9d"}}).Draw(l.rt, "atEnd")
}

func (l *limited) spec() api.Spec {
	l.n++
	s := controltest.Spec(fmt.Sprintf("c%d", rapid.SampledFrom([]int{l.n, l.n, l.n, 1}).Draw(l.rt, "name")), rapid.IntRange(1, 6).Draw(l.rt, "workers"))
	s.Slot = api.Slot{Start: rapid.SampledFrom([]string{"2030-04-02T09:00Z", "asap"}).Draw(l.rt, "start"), For: "8h"}
	s.AtEnd, s.KeepAddress = l.atEnd(), rapid.Bool().Draw(l.rt, "keepAddress")
	return s
}

func (l *limited) change() api.Change {
	switch rapid.IntRange(0, 3).Draw(l.rt, "change") {
	case 0:
		return api.Change{AtEnd: l.atEnd()}
	case 1:
		return api.Change{Workers: map[string]int{"compute": rapid.IntRange(1, 12).Draw(l.rt, "count")}}
	case 2:
		return api.Change{Extend: new("2d")}
	}
	return api.Change{Shapes: map[string]api.NodeShape{"compute": {Disk: 16 * api.GiB}}}
}

func (l *limited) reserve() attempt {
	spec := l.spec()
	l.asked = spec.Name
	return func(dry bool) (string, error) {
		if dry {
			p, err := l.r.Control.DryRun(l.t.Context(), l.who, spec)
			return slotAndNodes(p.Start, p.End, len(p.Nodes)), err
		}
		r, err := l.r.Control.Reserve(l.t.Context(), l.who, spec)
		if err != nil {
			return "", err
		}
		return slotAndNodes(r.Start, r.End, len(r.Nodes)), nil
	}
}

// limitProject draws a quota, and budgets for the project and for ana.
func (l *limited) limitProject() {
	budget := func(whose string) []api.Budget {
		return thrifty{t: l.t}.parse(rapid.SampledFrom([]string{"", "30h/month", "200h/month"}).Draw(l.rt, whose))
	}
	quota := rapid.SampledFrom([]api.Quota{{}, {Clusters: new(1)}, {Cores: new(8)}}).Draw(l.rt, "quota")
	l.r.Apply(fsm.ProjectSet{Project: model.Project{Name: "studio", Quota: quota, Budgets: budget("budget")}, SetMembers: true,
		Members: []model.Member{{Project: "studio", Person: spenderAna.Person, Subject: "ana", Role: api.RoleMember, Budgets: budget("ana's budget")}}})
}

// when asks for offers that are not held, and then reserves what one of them says.
func (l *limited) when() attempt {
	spec, offered := l.spec(), false
	spec.Name = fmt.Sprint("w", l.n)
	return func(dry bool) (string, error) {
		if dry {
			list, _ := l.r.Control.Offers(l.t.Context(), l.who, api.OfferRequest{Spec: spec, WorkersMin: 1, LengthMin: "1h", Hold: "0s"})
			if offered = len(list.Items) > 0; offered {
				o := rapid.SampledFrom(list.Items).Draw(l.rt, "offer")
				spec.Workers[0].Count, spec.Slot = o.Workers, api.Slot{Start: o.Parts[0].Start.Format(time.RFC3339), End: o.Parts[0].End.Format(time.RFC3339)}
			}
		}
		if dry || !offered {
			return "", nil
		}
		_, err := l.r.Control.Reserve(l.t.Context(), l.who, spec)
		return "", err
	}
}

func (l *limited) series() attempt {
	spec, n, partial := l.spec(), rapid.IntRange(2, 5).Draw(l.rt, "several"), rapid.Bool().Draw(l.rt, "partial")
	if rapid.Bool().Draw(l.rt, "each") {
		for i := range n {
			spec.Each = append(spec.Each, api.User{Name: fmt.Sprintf("u%d", i), Keys: []string{secondKey}})
		}
	} else {
		spec.Slot = api.Slot{Start: "2030-04-02T09:00", For: "8h", Zone: "UTC", Repeat: fmt.Sprintf("FREQ=DAILY;COUNT=%d", n)}
	}
	return func(dry bool) (string, error) {
		res, _, err := l.r.Control.ReserveSeries(l.t.Context(), l.who, spec, partial, dry)
		var p *api.Problem
		if dry && len(res.Missing) > 0 && (!partial || len(res.Booked) == 0) || !dry && errors.As(err, &p) && p.Code == api.CodeNoFit && len(p.Causes) > 0 && p.Causes[0].Date != "" {
			return "", errors.New("dates are missing") // a dry run lists them instead
		}
		return datesText(res), err
	}
}

func (l *limited) changeOne(all []model.Reservation) attempt {
	id, ch := all[rapid.IntRange(0, len(all)-1).Draw(l.rt, "which")].ID, l.change()
	return func(dry bool) (string, error) {
		if dry {
			p, err := l.r.Control.PlanChange(l.t.Context(), l.who, id, ch, "")
			return slotAndNodes(p.Start, p.End, len(p.Nodes)), err
		}
		r, err := l.r.Control.Change(l.t.Context(), l.who, id, ch, "")
		if err != nil {
			return "", err
		}
		return slotAndNodes(r.Start, r.End, len(r.Nodes)), nil
	}
}

func (l *limited) changeSeries(id string) attempt {
	ch := l.change()
	return func(dry bool) (string, error) {
		res, err := l.r.Control.ChangeSeries(l.t.Context(), l.who, id, ch, dry)
		return datesText(res), err
	}
}

func (l *limited) draw() attempt {
	l.asked, l.who = "", rapid.SampledFrom([]caller.Caller{spenderAna, spenderBen, owner}).Draw(l.rt, "who")
	v := l.r.FSM.View()
	all, series := v.Reservations(fsm.ReservationFilter{}), v.AllSeries()
	switch kind := rapid.IntRange(0, 4).Draw(l.rt, "kind"); {
	case kind == 4:
		return l.when()
	case kind == 0 && len(series) > 0:
		return l.changeSeries(series[0].ID)
	case kind == 1 && len(all) > 0:
		return l.changeOne(all)
	case kind%2 == 0:
		return l.series()
	}
	return l.reserve()
}

// isAs reports whether the state is that of a copy.
func (l *limited) isAs(want fsm.DryRun) bool {
	a, errA := l.r.FSM.View().Digest()
	b, errB := want.View().Digest()
	if err := errors.Join(errA, errB); err != nil {
		l.rt.Fatal(err)
	}
	return a == b
}

// noteRefusal adds to a copy the only trace of a request that found no room: one row for the operator, with its name.
func (l *limited) noteRefusal(to fsm.DryRun, err error) {
	var p *api.Problem
	if !errors.As(err, &p) || p.Code != api.CodeNoFit {
		return
	}
	for q := range l.r.FSM.View().Refusals() {
		if q.Name == l.asked {
			if err := to.Apply(fsm.RefusalNote{Request: *q}, q.Time); err != nil {
				l.rt.Fatal(err)
			}
			return
		}
	}
}

func TestADryRunAndTheRealRequestAgree_NoRace(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		l := &limited{t: t, rt: rt, r: newHistory(t, rt, controltest.Options{CPUs: 6, Pools: threeAddresses}).r}
		l.limitProject()
		policy := api.Policy{ParkMax: "7d", SeriesMax: 4, ParkBytes: api.Quantity(rapid.IntRange(0, 80).Draw(rt, "parkGiB")) * api.GiB}
		if err := l.r.Control.SetPolicy(t.Context(), owner, policy); err != nil {
			rt.Fatalf("set the policy: %v", err)
		}
		for range rapid.IntRange(2, 6).Draw(rt, "steps") {
			try, before := l.draw(), l.r.FSM.View().DryRun()
			would, dryErr := try(true)
			if !l.isAs(before) {
				rt.Fatalf("the dry run changed the state")
			}
			did, err := try(false)
			if fmt.Sprint(dryErr) != fmt.Sprint(err) || err == nil && would != did {
				rt.Fatalf("the dry run says %s, %v; the request %s, %v", would, dryErr, did, err)
			}
			if l.noteRefusal(before, err); err != nil && !l.isAs(before) {
				rt.Fatalf("a request that failed with %v changed the state", err)
			}
		}
	})
}

func TestDryRunsBesideRealRequestsLeaveTheStateWhole(t *testing.T) {
	r := controltest.New(t, controltest.Options{CPUs: 64})
	var wg sync.WaitGroup
	for i := range 8 {
		wg.Go(func() { reserve(t, r, controltest.Spec(fmt.Sprintf("c%d", i), 1)) })
		wg.Go(func() {
			if _, err := r.Control.DryRun(t.Context(), owner, controltest.Spec("dry", 1)); err != nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
	v := r.FSM.View()
	if n, err := len(v.Reservations(fsm.ReservationFilter{})), fsm.CheckInvariants(v); n != 8 || err != nil {
		t.Errorf("%d reservations, want 8; %v", n, err)
	}
}
