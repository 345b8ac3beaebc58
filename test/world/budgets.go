package world

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

const (
	// thrift is the project that has budgets, and saver the member of it who has one, too.
	thrift = "thrift"
	saver  = "p-saver"
	oneDay = 24 * time.Hour
)

// budgets are the people of a project with budgets of core hours a day, and a count of what they have
// spent. The count reads neither the ledger nor the budgets' own code.
type budgets struct {
	w    *World
	used bool
	ran  map[spender]time.Duration // times cores: of nodes that were ready within their slots
}

// spender is a day of the project, or of one owner in it.
type spender struct {
	owner string
	day   int64
}

// begin has the project's people come now and then, in one world of five.
func (b *budgets) begin() {
	w := b.w
	if b.used = w.seed%5 == 0; !b.used {
		return
	}
	b.ran = map[spender]time.Duration{}
	w.operator("set budgets", b.set)
	for at := time.Minute; at < busyFor; at += time.Duration(w.rng.Int64N(int64(2 * time.Hour))) {
		w.sched.after(at, "people with a budget", func() {
			switch w.rng.IntN(6) {
			case 0:
				w.operator("set budgets", b.set)
			case 1, 2:
				w.operator("decide", b.decide)
			default:
				for range 3 { // at the same instant
					w.operator("reserve within a budget", b.reserve)
				}
			}
		})
	}
}

func (b *budgets) set(ctx context.Context, c *control.Control) error {
	hours := func() []api.Budget { return []api.Budget{{Hours: 4 + b.w.rng.Int64N(20), Per: api.PerDay}} }
	p, _ := b.w.log.view.Project(thrift)
	p.Name, p.Budgets = thrift, hours()
	set := fsm.ProjectSet{Project: p, Was: p.Modified, SetMembers: true, Members: []model.Member{{Project: thrift, Person: saver, Role: api.RoleMember, Budgets: hours()}}}
	entry, err := fsm.EncodeAs(set, time.Now(), b.w.log.view.Format()) // nothing here would doubt a false clock of the leader
	if err == nil {
		_, _, _ = applier{b.w.leader}.Apply(ctx, entry) // the old budgets may stay
	}
	return err
}

// reserve asks for a cluster now, or around midnight, and for approval if the budget refuses it.
func (b *budgets) reserve(ctx context.Context, c *control.Control) error {
	w := b.w
	w.people.made++
	who := caller.Caller{Person: []string{saver, "p-other"}[w.rng.IntN(2)], Name: "somebody", Project: thrift}
	spec := api.Spec{Name: fmt.Sprintf("b%d", w.people.made), Project: thrift, Slot: api.Slot{Start: api.StartAsap, For: w.people.length()},
		Workers: []api.WorkerGroup{{Count: 1}}, Users: []api.User{{Name: "alice", Keys: []string{aliceKey}, Admin: true}}}
	if w.rng.IntN(2) == 0 {
		spec.Slot.Start = w.began.Add(oneDay - time.Duration(w.rng.IntN(6))*time.Hour).UTC().Format(time.RFC3339)
	}
	w.queues.wantExtras(&spec)
	if w.rng.IntN(4) == 0 {
		_, err := c.ReserveWait(ctx, who, spec, "12h")
		return err
	}
	_, err := c.Reserve(ctx, who, spec)
	if p, ok := errors.AsType[*api.Problem](err); ok && p.Limit != "" {
		w.people.hears("reserve "+spec.Name, nil, err)
		_, err = c.AskApproval(ctx, who, api.ApprovalRequest{Spec: spec, Reason: "a deadline"})
	}
	return err
}

// decide approves or denies the first request that is pending.
func (b *budgets) decide(ctx context.Context, c *control.Control) error {
	all := b.pending()
	if len(all) == 0 {
		return nil
	}
	state := []api.ApprovalState{api.ApprovalApproved, api.ApprovalDenied}[b.w.rng.IntN(2)]
	_, err := c.CloseApproval(ctx, operator(), all[0].ID, state, api.Decision{Reason: "so it is"})
	return err
}

func (b *budgets) pending() []model.Approval {
	return slices.DeleteFunc(b.w.log.view.Approvals(), func(a model.Approval) bool { return a.State != api.ApprovalPending })
}

func (b *budgets) withdrawAll(ctx context.Context) {
	for _, a := range b.pending() {
		if b.w.leader != nil {
			_, _ = b.w.leader.proc.control.CloseApproval(ctx, somebody(), a.ID, api.ApprovalWithdrawn, api.Decision{})
		}
	}
}

// coreTime adds the core time of the project's slots within [from, until) to a count. With ready it takes
// only the nodes that are ready for their owners, and have a frontend.
func coreTime(count map[spender]time.Duration, v *fsm.View, from, until time.Time, ready bool) map[spender]time.Duration {
	for _, r := range v.Reservations(fsm.ReservationFilter{Project: thrift}) {
		if ready && mayBeOwed(&r.Nodes[0]) {
			continue
		}
		for _, n := range heldNodes(&r) {
			counts := ready && r.State == api.StateActive && n.State == model.NodeReady && n.LeftIndex == 0 || !ready && (r.State == api.StateBooked || r.Running())
			if !counts || n.Extra() && n.LeftIndex != 0 {
				continue
			}
			for at, end := max(r.Start.Unix(), from.Unix()), min(endOf(n, r.End).Unix(), until.Unix()); at < end; {
				const seconds = int64(oneDay / time.Second)
				day := at / seconds
				next := min(end, (day+1)*seconds)
				for _, owner := range []string{"", r.Owner} {
					count[spender{owner, day}] += time.Duration(int64(n.CPUs)*(next-at)) * time.Second
				}
				at = next
			}
		}
	}
	return count
}

// check returns an error if the last entry has booked more of a day than a budget had left, without an approval.
func (b *budgets) check(before, v *fsm.View) (err error) {
	if !b.used {
		return nil
	}
	if !wasOutOfService(before, v) {
		coreTime(b.ran, before, before.Clock(), v.Clock(), true)
	}
	for _, a := range v.Approvals() {
		if was, _ := before.Approval(a.ID); a.State == api.ApprovalApproved && was.State == api.ApprovalPending {
			return nil
		}
	}
	p, _ := v.Project(thrift)
	limits := map[string][]api.Budget{"": p.Budgets}
	for _, m := range v.Members(thrift) {
		limits[m.Person] = m.Budgets
	}
	had := coreTime(map[spender]time.Duration{}, before, v.Clock(), fsm.Forever, false)
	for who, booked := range coreTime(map[spender]time.Duration{}, v, v.Clock(), fsm.Forever, false) {
		for _, limit := range limits[who.owner] {
			if booked > had[who] && b.ran[who]+booked > time.Duration(limit.Hours)*time.Hour {
				err = least(err, fmt.Errorf("the budget of %s of %+v is overdrawn: %s have run, and %s are booked", limit, who, b.ran[who], booked))
			}
		}
	}
	return err
}
