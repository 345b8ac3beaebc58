package plan

import (
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/placement"
)

// inventory has what each host holds over time. It follows the state change by change, and adds
// pending plans and bookings that overrun their time. It is used under the planner's lock; a
// Clone of inv may be read without it.
type inventory struct {
	inv     *placement.Inventory
	index   uint64 // of the state that the timelines are of
	hosts   uint64 // of the state that the hosts are of
	pools   int
	returns time.Time          // see lastReturn
	known   map[string]bool    // hosts
	overrun []calendar.Booking // laid over now
	closed  []calendar.Booking // of closures, laid over now
	pending map[*pending]bool  // laid over now
}

// pending is what a plan will hold, until the state has it.
type pending struct {
	bookings []calendar.Booking
	images   []fsm.ImageWant // that will be built
	project  string          // whose quota will hold share
	share    model.Share
	// landed reports whether a state has the plan. done is set once that is known.
	landed func(v *fsm.View) bool
	done   bool
}

// newPending returns what a new reservation will hold. It lands when the reservation exists.
func newPending(id string, bookings []calendar.Booking, images []fsm.ImageWant) *pending {
	return &pending{bookings: bookings, images: images, landed: func(v *fsm.View) bool {
		_, ok := v.Reservation(id)
		return ok
	}}
}

// changePending returns what a change of a reservation will hold. It lands when the
// reservation has changed.
func changePending(r *model.Reservation, bookings []calendar.Booking) *pending {
	id, modified := r.ID, r.Modified
	return &pending{bookings: bookings, landed: func(v *fsm.View) bool {
		now, ok := v.Reservation(id)
		return !ok || now.Modified > modified
	}}
}

// sync brings the inventory up to the state. The caller takes the View under the planner's
// lock, so that states come in order.
func (i *inventory) sync(v *fsm.View) *placement.Inventory {
	if i.inv != nil && v.Index() == i.index {
		return i.inv
	}
	hosts, known := v.ChangedHosts(i.index)
	fresh := i.inv == nil || v.Index() < i.index || !known // all is made anew
	if fresh {
		*i = inventory{inv: placement.New(nil, nil), pending: i.pending}
	}
	// What is laid over is taken off first: a timeline that is replaced does not
	// have it any more.
	i.inv.Remove(i.overrun...)
	i.overrun = nil
	i.inv.SetPolicy(sitePolicy(v))
	newClosures := fresh || v.HostsIndex() != i.hosts
	if newClosures {
		i.inv.Remove(i.closed...)
		i.closed = closureBookings(v, closures(v))
		i.inv.SetPauses(pauses(v))
	}
	changed := i.setHosts(v)
	i.inv.SetReturn(latest(i.returns, v.Clock()).Add(returnMargin)) // a host may be late
	if !fresh {
		for _, host := range hosts {
			i.inv.SetSteps(host, v.Steps(host))
			changed[host] = true
		}
	}
	i.layPending(v, func(host string) bool { return fresh || changed[host] })
	for _, b := range i.closed {
		if newClosures || changed[b.Host] {
			i.inv.Add(b)
		}
	}
	i.overrun = overruns(v)
	i.inv.Add(i.overrun...)
	i.index = v.Index()
	return i.inv
}

// sitePolicy returns how the nodes of clusters are placed whose owners have not asked for packing.
func sitePolicy(v *fsm.View) placement.Policy {
	if m, _ := v.Meta(); m.Policy.Pack {
		return placement.Pack
	}
	return placement.Spread
}

// overruns returns one booking for each host with all that it holds past its time. That is
// expected to be free a Turnaround from now.
func overruns(v *fsm.View) []calendar.Booking {
	var out []calendar.Booking
	at := map[string]int{}
	for _, b := range v.Overruns() {
		k, ok := at[b.Host]
		if !ok {
			k = len(out)
			at[b.Host] = k
			out = append(out, calendar.Booking{Host: b.Host, From: v.Clock(), Until: v.Clock().Add(model.Turnaround)})
		}
		out[k].Add(&b.Amounts)
	}
	return out
}

// layPending adds pending plans to the timelines that were replaced. Plans that have landed are
// taken off the others.
func (i *inventory) layPending(v *fsm.View, replaced func(host string) bool) {
	var lay, take []calendar.Booking // together: the pseudo host is in all of them
	for f := range i.pending {
		gone := f.done || f.landed(v)
		for _, b := range f.bookings {
			switch {
			case gone && !replaced(b.Host):
				take = append(take, b)
			case !gone && replaced(b.Host):
				lay = append(lay, b)
			}
		}
		if gone {
			delete(i.pending, f)
		}
	}
	i.inv.Remove(take...)
	i.inv.Add(lay...)
}

// setHosts replaces the hosts if they have changed, and returns the new ones. It sets their
// timelines, because earlier bookings on them are not among the changes to come.
func (i *inventory) setHosts(v *fsm.View) map[string]bool {
	changed := map[string]bool{}
	m, _ := v.Meta()
	clusters := m.Pools.Clusters()
	if i.known != nil && v.HostsIndex() == i.hosts && clusters == i.pools {
		return changed
	}
	hosts := append(placeHosts(v), poolHost(m.Pools))
	i.inv.SetHosts(hosts)
	known := make(map[string]bool, len(hosts))
	for _, id := range holders(hosts) {
		known[id] = true
		if !i.known[id] {
			i.inv.SetSteps(id, v.Steps(id))
			changed[id] = true
		}
	}
	i.hosts, i.pools, i.known, i.returns = v.HostsIndex(), clusters, known, lastReturn(v)
	return changed
}

// add adds a pending plan.
func (i *inventory) add(f *pending) {
	if i.pending == nil {
		i.pending = map[*pending]bool{}
	}
	i.pending[f] = true
	i.inv.Add(f.bookings...)
}

// cancel takes a pending plan off.
func (i *inventory) cancel(f *pending) {
	i.inv.Remove(f.bookings...)
	delete(i.pending, f)
}

// slotTimes are the times of a slot, and the times around it for which hosts are held.
type slotTimes struct {
	start, end, provision time.Time
	lead, grace           time.Duration
	parkFor               time.Duration // zero: released at its end
	undeletePeriod        time.Duration // for which its homes stay booked after its other disks
	keepsAddress          bool          // its identifiers are booked with its address, and not with the slot
	pack                  bool          // its workers lie close together
	paravirtual           bool          // its rolls work in such machines
}

// until returns the end of what hosts hold.
func (s slotTimes) until() time.Time { return s.end.Add(s.grace + model.Turnaround) }

// timesOf returns the slot of a reservation.
func timesOf(r *model.Reservation) slotTimes {
	s := slotTimes{start: r.Start, end: r.End, provision: r.Provision, lead: r.Lead, grace: r.Grace, keepsAddress: r.Spec.KeepAddress, pack: packs(&r.Spec),
		paravirtual: mayBeParavirtual(r.Rolls), undeletePeriod: r.UndeletePeriod}
	if r.Spec.AtEnd != nil && r.Spec.AtEnd.Action == api.EndPark {
		s.parkFor = r.Spec.ParkFor()
	}
	return s
}
