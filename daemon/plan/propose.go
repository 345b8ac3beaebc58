package plan

import (
	"context"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/placement"
)

// Ask is a request to the calendar: for a reservation, a change, an offer.
type Ask interface {
	// propose plans the ask on the latest state. It may be called again when that has moved.
	propose(r *round) (*Proposal, error)
}

// Decide is an Ask for one command that takes no capacity, so that other packages can plan. It gets the latest state.
type Decide func(v *fsm.View, now time.Time) (fsm.Command, error)

func (decide Decide) propose(r *round) (*Proposal, error) {
	cmd, err := decide(r.state.View(), r.now)
	if err != nil {
		return nil, err
	}
	return &Proposal{Steps: []Step{{Command: cmd}}}, nil
}

// round is one attempt to plan.
type round struct {
	*Planner
	ctx context.Context // of the request, for checks of packages; an explanation has none
	now time.Time
	// dry means that nothing will be committed. Others may then use the same room.
	dry bool
}

// Proposal is a plan as commands for the state.
type Proposal struct {
	// Steps are applied in order. All but the last one make room for the last one.
	Steps []Step
	// Moved counts the promises of others that move to make room.
	Moved int
	// Sizes are those of the new reservations. They are nil unless defaults have grown.
	Sizes *api.GrownSizes
	// made is the reservation that is booked or comes back. recipes are its new images.
	made    *model.Reservation
	recipes map[string]resolved
	// unchecked says why the packages of made were not checked.
	unchecked string
	// asked are the accounts of made, as they were asked for.
	asked []api.User
}

// Step is one command with what it will hold. Other plans leave that room alone until the step
// has landed.
type Step struct {
	Command fsm.Command
	pending []*pending
}

// Propose plans an ask. The caller applies the steps, and lands each of them.
func (p *Planner) Propose(ctx context.Context, a Ask, now time.Time) (*Proposal, error) {
	return (&round{Planner: p, ctx: ctx, now: now}).pastFileAccess(a)
}

// Preview plans an ask and keeps no room for it.
func (p *Planner) Preview(ctx context.Context, a Ask, now time.Time) (*Proposal, error) {
	return (&round{Planner: p, ctx: ctx, now: now, dry: true}).pastFileAccess(a)
}

// Land ends the wait for a step. If ok, the state has it; else the state never will.
func (p *Planner) Land(s Step, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, f := range s.pending {
		switch {
		case !p.inv.pending[f]:
		case ok:
			f.done = true // the timelines that are read next have its bookings
		default:
			p.inv.cancel(f)
		}
	}
}

// keep returns a proposal that moves the promises m and will hold f, which may be nil. The
// planner's lock is held if there is any of these, so that no other plan takes the room in
// between.
func (r *round) keep(m relocations, f *pending) *Proposal {
	p := &Proposal{Moved: len(m)}
	if len(m) > 0 {
		p.Steps = append(p.Steps, m.step())
	}
	last := Step{}
	if f != nil {
		last.pending = append(last.pending, f)
	}
	p.Steps = append(p.Steps, last)
	if r.dry {
		return p
	}
	for _, s := range p.Steps {
		for _, f := range s.pending {
			r.inv.add(f)
		}
	}
	return p
}

// keepGivingWay is keep for a command that moves the promises m itself.
func (r *round) keepGivingWay(m relocations, f *pending) *Proposal {
	p := r.keep(nil, f)
	p.Moved = len(m)
	for _, moved := range m.pending() {
		p.Steps[0].pending = append(p.Steps[0].pending, moved)
		if !r.dry {
			r.inv.add(moved)
		}
	}
	return p
}

// with sets the last command of a proposal.
func (p *Proposal) with(cmd fsm.Command) *Proposal {
	p.Steps[len(p.Steps)-1].Command = cmd
	return p
}

// finish sets the last command, which was made without the planner's lock. If err says that this
// failed, the room of the proposal is free again.
func (r *round) finish(p *Proposal, cmd fsm.Command, err error) (*Proposal, error) {
	if err != nil {
		r.drop(p)
		return nil, err
	}
	return p.with(cmd), nil
}

// drop frees the room of a proposal that is given up.
func (p *Planner) drop(made *Proposal) {
	for _, s := range made.Steps {
		p.Land(s, false)
	}
}

// site is the latest state, for a plan that is placed with the planner's lock held.
type site struct {
	v *fsm.View
	// inv has the moves that make room, and leaves out held.
	inv *placement.Inventory
	// held is what the owner of the plan holds until its command is applied, without its extra workers and
	// the former room of its frontend.
	held []calendar.Booking
}

// site returns the latest state for the owner of some bookings, after the moves m.
func (p *Planner) site(owner string, m relocations) (site, error) {
	return p.siteAt(p.state.View(), owner, m)
}

// siteAt is site for a View that the caller has taken under the planner's lock.
func (p *Planner) siteAt(v *fsm.View, owner string, m relocations) (site, error) {
	s := site{v: v, inv: forOwner(v, p.inv.sync(v).Clone(), owner), held: heldWithoutExtras(v, owner)}
	if err := m.lay(v, s.inv); err != nil {
		return s, err
	}
	s.inv.Remove(s.held...)
	return s, nil
}

// heldWithoutExtras returns the bookings of an owner, except those of its extra workers and its frontend's former room.
func heldWithoutExtras(v *fsm.View, owner string) []calendar.Booking {
	held := v.BookingsOf(owner)
	if r, ok := v.Reservation(owner); ok && (r.HasExtras() || r.Borrows()) {
		return calendar.Beyond(held, append(fsm.ExtraBookings(&r), fsm.FormerRoomBookings(&r)...))
	}
	return held
}

// checkUnchanged returns fsm.ErrChanged if a reservation is not what a plan was made for.
func checkUnchanged(v *fsm.View, r *model.Reservation) error {
	if now, ok := v.Reservation(r.ID); !ok || now.Modified != r.Modified {
		return fsm.ErrChanged
	}
	return nil
}
