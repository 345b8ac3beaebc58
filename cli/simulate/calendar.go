package simulate

import (
	"math"
	"slices"
	"strconv"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// CalendarOptions select the reservations of a calendar to replay.
type CalendarOptions struct {
	Wait time.Duration // the wait of each request that has none
	// From and Until select reservations by the time when they were made. A zero time
	// selects all.
	From, Until time.Time
}

// Replay holds the requests of a calendar.
type Replay struct {
	Requests []Request
	// Cancelled counts reservations that were taken back before their slot. They are left out.
	Cancelled int
}

// Calendar returns a request for each reservation, as the API shows it. The request comes when
// the reservation was made, and asks for its slot. A waitlisted reservation asks for the slot
// that it wants. A cluster that was released early is used for as long as it ran.
func Calendar(list []api.Reservation, o CalendarOptions) Replay {
	list = slices.Clone(list)
	slices.SortFunc(list, func(a, b api.Reservation) int {
		if c := a.Created.Compare(b.Created); c != 0 {
			return c
		}
		return slices.Compare([]string{a.ID}, []string{b.ID})
	})
	var out Replay
	for i := range list {
		r := &list[i]
		if !o.From.IsZero() && r.Created.Before(o.From) || !o.Until.IsZero() && !r.Created.Before(o.Until) {
			continue
		}
		if r.State == api.StateCancelled {
			out.Cancelled++
			continue
		}
		out.Requests = append(out.Requests, requestOf(r, o.Wait))
	}
	return out
}

// Refused returns a request for each refused one. Those that waited are left out: Calendar has them as failed
// reservations. So are those of a time whose clusters the hosts have forgotten, because they would meet empty hosts.
func Refused(list []api.RefusedRequest, now time.Time, o CalendarOptions) (out []Request) {
	for _, q := range slices.Backward(list) {
		if q.Waited || q.Time.Before(later(now.Add(-model.ClosedLife), o.From)) || !o.Until.IsZero() && !q.Time.Before(o.Until) {
			continue
		}
		r := api.Reservation{Project: q.Project, Created: q.Time, Start: q.Start, End: q.Start.Add(q.Length()), Spec: api.Spec{Frontend: q.Frontend, Workers: q.Workers}}
		out = append(out, requestOf(&r, o.Wait))
		out[len(out)-1].Refused = true
	}
	return out
}

// asapWithin is the longest time between a reservation and the start of its slot, if the slot
// was to begin at once.
const asapWithin = time.Minute

func requestOf(r *api.Reservation, wait time.Duration) Request {
	spec := r.Spec.Defaults()
	q := Request{At: r.Created, Earliest: r.Start, Length: r.End.Sub(r.Start), Frontend: spec.Frontend, Home: spec.Home, Placement: spec.Placement, Project: r.Project, Wait: wait}
	if spec.Slot.Start == api.StartAsap || r.Start.Sub(r.Created) < asapWithin {
		q.Earliest = time.Time{}
	}
	if n := len(r.Periods); n > 0 && r.Periods[n-1].End != nil {
		q.Runs = time.Duration(r.Periods[n-1].Seconds) * time.Second
	}
	q.Refused = model.FailedWaiting(r)
	if r.Wait != nil {
		q.Earliest, q.Wait = r.Wait.Earliest, r.Wait.Latest.Sub(r.Wait.Earliest)
	}
	for i, g := range spec.Workers {
		if i == 0 && g.Hardware() == "" && g.UpTo == 0 {
			q.Workers, q.Shape = g.Count, g.NodeShape
			continue
		}
		q.More = append(q.More, g)
	}
	return q
}

// ScaleMax is the largest factor that Scale takes.
const ScaleMax = 1000

// Scale returns factor times as many hosts. It repeats the hosts in their order, or leaves out
// the last ones. At least one host of each set of classes stays.
func Scale(hosts []Host, factor float64) ([]Host, error) {
	if !(factor > 0 && factor <= ScaleMax) {
		return nil, invalid("a factor of %v: want more than 0, at most %d", factor, ScaleMax)
	}
	single, err := expand(hosts)
	if err != nil {
		return nil, err
	}
	groups := map[string][]Host{}
	var order []string
	for _, h := range single {
		classes := slices.Sorted(slices.Values(h.Classes))
		k := ""
		for _, c := range classes {
			k += string(c) + " "
		}
		if _, ok := groups[k]; !ok {
			order = append(order, k)
		}
		groups[k] = append(groups[k], h)
	}
	var out []Host
	for _, k := range order {
		g := groups[k]
		n := max(int(math.Round(float64(len(g))*factor)), 1)
		if len(out)+n > HostsMax {
			return nil, invalid("more than %d hosts", HostsMax)
		}
		for i := range n {
			h := g[i%len(g)]
			if round := i / len(g); round > 0 {
				h.Name = h.Name + "-x" + strconv.Itoa(round+1)
			}
			out = append(out, h)
		}
	}
	return out, nil
}
