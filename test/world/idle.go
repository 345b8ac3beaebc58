package world

import (
	"context"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/fsm"
	"vcn/fsm/model"
)

// idleAfter is the policy of worlds in which people forsake their clusters.
const idleAfter = 20 * time.Minute

// idling has people leave their clusters alone and come back. The world's hosts take no samples of load, so their
// reports say what the world knows.
type idling struct {
	w        *World
	forsaken map[string]bool // by reservation; false once its people are back
}

// begin sets the policy, in one world of eleven.
func (i *idling) begin() {
	w := i.w
	if w.seed%11 != 3 {
		return
	}
	i.forsaken = map[string]bool{}
	w.operator("set the policy", func(ctx context.Context, c *control.Control) error {
		p := c.Policy()
		p.IdleAfter = api.FormatDuration(idleAfter)
		return c.SetPolicy(ctx, operator(), p)
	})
	for at := w.some(time.Hour); at < busyFor; at += time.Duration(w.rng.Int64N(int64(time.Hour))) {
		w.sched.after(at, "people come or go", i.turn)
	}
}

func (i *idling) turn() {
	w := i.w
	for r := range w.log.view.EachReservation() {
		switch {
		case !r.Running() || w.rng.IntN(3) == 0:
		case i.forsaken[r.ID] && w.rng.IntN(2) == 0:
			w.operator("keep "+r.Name, func(ctx context.Context, c *control.Control) error {
				_, err := c.Keep(ctx, somebody(), r.ID)
				return err
			})
		default:
			i.forsaken[r.ID] = !i.forsaken[r.ID]
		}
	}
	w.pokeAll()
}

// mark calls the nodes of forsaken clusters quiet.
func (i *idling) mark(rep *model.HostReport) {
	for k := range rep.Objects {
		if o := &rep.Objects[k]; o.Kind == model.KindNode && o.State == model.ObjReady {
			o.Quiet = i.forsaken[o.Reservation]
		}
	}
}

// check returns an error if the entry e of the idle task has parked a cluster without warning or reason, or keeps its
// disks for less than its slot.
func (i *idling) check(before, v *fsm.View, e *entry) error {
	if e.by != "idle" {
		return nil
	}
	for old := range before.EachReservation() {
		r, _ := v.Reservation(old.ID)
		if !old.Running() || r.Running() {
			continue
		}
		_, ever := i.forsaken[r.ID]
		switch runs := slices.ContainsFunc(old.Nodes, func(n model.Node) bool { return !n.Power.Off }); {
		case !ever && runs:
			return fmt.Errorf("%s is in use, and is parked", r.Name)
		case old.Idle.ParkAt.IsZero() || v.Clock().Before(old.Idle.ParkAt) || v.Clock().Sub(old.Idle.Since) < 2*idleAfter-time.Second:
			return fmt.Errorf("%s is parked too early: %+v", r.Name, old.Idle)
		case r.Outcome != api.StateParked || r.End.Add(r.Spec.ParkFor()+time.Second).Before(old.End):
			return fmt.Errorf("%s had its disks until %s, and is %s for %s", r.Name, old.End, r.Outcome, r.Spec.ParkFor())
		}
		i.w.custody.keptUntil[r.ID] = homesKeptUntil(&r) // as its owner is told
		if told := i.w.people.told[r.ID]; told != nil {
			told.given = true
		}
	}
	return nil
}

// debts lists the clusters that are to be warned or parked.
func (i *idling) debts(v *fsm.View, now time.Time) (out []debt) {
	if m, _ := v.Meta(); m.Policy.IdleAfter == 0 {
		return nil
	}
	for r := range v.EachReservation() {
		switch idle := r.Idle; {
		case idle.Since.IsZero() || r.End.Before(now.Add(2*idleAfter+time.Hour)):
		case idle.ParkAt.IsZero() && homesKeptUntil(r).After(now.Add(api.ParkMax)): // no parking could keep its disks for so long
		case idle.ParkAt.IsZero() && now.Sub(idle.Since) > idleAfter:
			out = append(out, debt{r.Name + " is idle, and its owner is not warned", examineEvery})
		case !idle.ParkAt.IsZero() && now.After(idle.ParkAt):
			out = append(out, debt{r.Name + " is idle, and is not parked", examineEvery})
		}
	}
	return out
}
