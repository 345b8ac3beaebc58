package plan

import (
	"cmp"
	"errors"
	"reflect"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
)

// A quota counts slots and sizes, and knows no hosts. So it is asked beside placement: it rules starts and
// ends out, and placement looks at the others. A nil *quota allows everything.

// quota is what a project's quota and budgets leave to one asker, in one round.
type quota struct {
	left fsm.Allowance
	now  time.Time
}

// quotaOf returns what is left to the owner of a share, who gives that share up. payer is the person or token
// that is charged. The result is nil if no limit binds them.
func quotaOf(v *fsm.View, project, payer, owner, zone string, now time.Time) *quota {
	left, ok := v.Limits(project, payer, now)
	if !ok {
		return nil
	}
	left.Zone = Zone(zone)
	return &quota{left.Replacing(v.ShareOf(owner)), now}
}

// quotaFor returns what is left to a draft. It replaces its own reservation, or else the offers that are held
// for its name.
func quotaFor(v *fsm.View, d *draft, now time.Time) *quota {
	r, exists := v.Reservation(d.id)
	q := quotaOf(v, d.spec.Project, cmp.Or(r.Owner, d.owner), d.id, d.spec.Slot.Zone, now)
	if q == nil || d.exempt {
		return nil
	}
	if !exists {
		hold, _ := ownOffers(v, d, now)
		q.left = q.left.Replacing(v.ShareOf(hold))
	}
	return q
}

// limit gives a draft its quota, beside the plans that are pending. The planner's lock is not held.
func (r *round) limit(v *fsm.View, d *draft) {
	if d.quota = quotaFor(v, d, r.now); d.quota != nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		d.quota = r.inv.besidePending(v, d.spec.Project, d.quota)
	}
}

// besidePending returns what is left of a project's quota once its pending plans have landed.
func (i *inventory) besidePending(v *fsm.View, project string, q *quota) *quota {
	if q == nil {
		return nil
	}
	for f := range i.pending {
		if f.project == project && !f.landed(v) {
			q = q.beside(f.share)
		}
	}
	return q
}

func (q *quota) beside(s model.Share) *quota {
	if q == nil {
		return nil
	}
	return &quota{q.left.Beside(s), q.now}
}

// without returns what is left once the project has given up some holds.
func (q *quota) without(v *fsm.View, holds []model.Hold) *quota {
	if q == nil {
		return nil
	}
	out := *q
	for _, h := range holds {
		out.left = out.left.Without(v.ShareOf(h.ID))
	}
	return &out
}

// check returns a *limitError if the quota does not allow a demand.
func (q *quota) check(d model.Demand) error {
	if q == nil {
		return nil
	}
	return q.checkShare(d.Share())
}

func (q *quota) checkShare(s model.Share) error {
	var limit *fsm.LimitError
	if q != nil && errors.As(q.left.Check(s, q.now), &limit) {
		return &limitError{limit, q, s}
	}
	return nil
}

// lastEnd returns the latest end that the quota allows, at most that of the demand.
func (q *quota) lastEnd(d model.Demand) time.Time {
	if q == nil {
		return d.End
	}
	return q.left.LastEnd(d, q.now)
}

// demand returns what nodes of some size need in the slot. kept says that their disks exist already.
func (s slotTimes) demand(size calendar.Amounts, devices api.Devices, kept bool) model.Demand {
	d := model.Demand{Size: size, Devices: devices, Start: s.start, End: s.end, Grace: s.grace}
	if s.parkFor > 0 {
		d.DisksUntil = s.end.Add(s.grace + s.parkFor)
	}
	if kept {
		d.DisksFrom = time.Unix(0, 0)
	}
	return d
}

// disksDemand returns what disks without a cluster need.
func disksDemand(size calendar.Amounts, from, until time.Time) model.Demand {
	return model.Demand{Size: size, Start: from, End: from, DisksUntil: until}
}

// amounts returns the size and the devices of the draft's nodes, laid out or not.
func (d *draft) amounts() (sum calendar.Amounts, devices api.Devices) {
	if d.nodes != nil {
		return model.SizeOf(d.nodes), model.DevicesOf(d.nodes)
	}
	for i := range d.wants {
		sum = sum.Plus(d.wants[i].Needs).Minus(d.wants[i].Overhead).Plus(d.wants[i].Disk)
	}
	return sum, d.spec.Devices()
}

func (d *draft) demand(s slotTimes) model.Demand {
	size, devices := d.amounts()
	return s.demand(size, devices, d.pinStorage)
}

// overQuota returns a *limitError if the draft's quota does not allow it a slot.
func (d *draft) overQuota(s slotTimes) error {
	if d.quota == nil {
		return nil
	}
	return d.quota.check(d.demand(s))
}

// quotaAfter returns what is left of the draft's quota once it holds a slot.
func (d *draft) quotaAfter(s slotTimes) *quota {
	if d.quota == nil {
		return nil
	}
	return d.quota.beside(d.demand(s).Share())
}

// firstWithinQuota returns the first start within [from, last] that the draft's quota allows. Without a quota
// that is from.
func (d *draft) firstWithinQuota(at slotsAt, from, last time.Time) (time.Time, bool) {
	if d.quota == nil {
		return from, true
	}
	size, devices := d.amounts()
	return d.quota.left.FirstStart(func(start time.Time) model.Demand { return at(start).demand(size, devices, d.pinStorage) }, from, last, d.quota.now)
}

// neverWithinQuota returns a *limitError if the quota would allow the draft no start of its window, even if the
// project held nothing else.
func (r *round) neverWithinQuota(v *fsm.View, d draft) error {
	if d.quota = quotaFor(v, &d, r.now); d.quota == nil {
		return nil
	}
	d.quota.left = d.quota.left.Alone()
	at, first := slots(&d, r.leadOf(v, &d, r.now), r.now)
	if _, ok := d.firstWithinQuota(at, first, d.window.Latest); ok {
		return nil
	}
	return d.overQuota(at(first))
}

// contenders returns the waitlisted reservations that wait for hosts. A window begins only when the project's
// quota has room, and a reservation without such a start is left out. So nobody is kept from hosts that a
// project could not use.
func (q waitlist) contenders(v *fsm.View) waitlist {
	out, quotas := make(waitlist, 0, len(q)), map[[2]string]*quota{}
	for _, r := range q {
		asker := [2]string{r.Project, r.Owner}
		left, known := quotas[asker]
		if !known {
			left = quotaOf(v, r.Project, r.Owner, "", "", v.Clock())
			quotas[asker] = left
		}
		if left != nil {
			d, wait := claimDraft(&r, left.now), *r.Wait
			d.quota = left
			at, first := slots(d, 0, left.now)
			start, ok := d.firstWithinQuota(at, first, wait.Latest)
			if !ok {
				continue
			}
			wait.Earliest, r.Wait = start, &wait
		}
		if !suspended(v, r.Project) {
			out = append(out, r)
		}
	}
	return out
}

// horizon returns the latest start that a search for other offers tries: latestDefault after a time, or after
// the first start within the quota if that is later.
func (a *offerSearch) horizon(after time.Time) time.Time {
	d := a.within(a.d)
	at, first := slots(d, a.lead, a.now)
	if start, ok := d.firstWithinQuota(at, first, after.Add(waitForMax)); ok && d.quota != nil {
		after = latest(after, start)
	}
	return after.Add(latestDefault)
}

// quota returns what is left to the reservation that is changed.
func (w *changePlan) quota() *quota {
	if w.r.IsFileAccess() {
		return nil
	}
	q := quotaOf(w.v, w.r.Project, w.r.Owner, w.r.ID, w.r.Zone, w.now)
	if w.r.HasExtras() {
		return q.beside(w.r.ExtraShare(w.r.Nodes))
	}
	return q
}

// checkQuota returns a *limitError if the limits of the project do not allow the changed reservation a demand. A reservation
// may always keep what it holds, so an unchanged demand does not need the project's timeline.
func (w *changePlan) checkQuota(d model.Demand) error {
	if reflect.DeepEqual(d.Share(), w.r.Share()) {
		return nil
	}
	return w.quota().check(d)
}

// demand returns what the reservation needs with some nodes, until an end.
func (w *changePlan) demand(nodes []model.Node, end time.Time) model.Demand {
	times := w.times
	times.end, nodes = end, model.Fixed(nodes)
	return times.demand(model.SizeOf(nodes), model.DevicesOf(nodes), w.r.Kept)
}
