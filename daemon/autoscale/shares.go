package autoscale

import (
	"maps"
	"math"
	"slices"
	"time"

	"vcn/api"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/placement"
)

// Projects that compete for extra workers share the room by their weights. Each plan of a cluster follows one division
// of the whole site, which depends on the state and the time alone:
//
//	shares.go           who has what, as a part of the room
//	shares_claims.go    the new workers that a cluster's queue asks for, job by job
//	shares_division.go  grants these claims, first to whoever has least
//	shares_handover.go  finds the workers that must go for a claim
//	shares_turns.go     decides by recent use what cannot be divided
//	shares_verdict.go   what the plan of one cluster makes of the division
//
// docs/design/autoscaling.md has the reasons.

// sharedResources are those that a project's part of the room is measured in, beside devices.
var sharedResources = [...]calendar.Resource{calendar.Cores, calendar.Memory, calendar.Storage}

// holding is what some extra workers have, or the room for all of them. Its methods return copies.
type holding struct {
	all        calendar.Amounts
	gpuWorkers calendar.Amounts // the part of all that workers with devices have
	devices    map[string]int64
}

// plus returns the holding with count more workers like n. count may be negative.
func (h holding) plus(n *model.Node, count int) holding {
	size := n.Guest().Plus(n.DiskNeeds())
	for r := range size {
		size[r] *= int64(count)
	}
	if h.all.Add(&size); n.Devices == "" {
		return h
	}
	h.gpuWorkers.Add(&size)
	devices := map[string]int64{}
	maps.Copy(devices, h.devices)
	for pool, each := range n.Devices.All() {
		devices[pool] += int64(each * count)
	}
	h.devices = devices
	return h
}

// measure says what is counted of a holding: the devices of a pool, or else the scarcest other resource.
type measure struct {
	pool       string
	gpuWorkers bool // only of workers with devices
}

// poolOf returns the first pool of a worker's devices, or "".
func poolOf(devices api.Devices) string {
	for pool := range devices.All() {
		return pool
	}
	return ""
}

// part returns how much of the room h has, from 0 to about 1.
func (room *holding) part(h holding, m measure) (part float64) {
	if m.pool != "" {
		return float64(h.devices[m.pool]) / float64(max(room.devices[m.pool], 1))
	}
	if m.gpuWorkers {
		h.all = h.gpuWorkers
	}
	for _, r := range sharedResources {
		part = max(part, float64(h.all[r])/float64(max(room.all[r], 1)))
	}
	return part
}

// party is a project among projects, or a cluster among those of its project.
type party struct {
	project, cluster string // cluster is empty for a project
	weight           float64
	has              holding
	short            []string // see model.Contest
}

// isShort reports whether the party could use more of a pool. Any worker needs what "" stands for.
func (p *party) isShort(pool string) bool {
	return pool == "" && len(p.short) > 0 || slices.Contains(p.short, pool)
}

// extraRoom is what extra workers may have.
type extraRoom struct {
	inv   *placement.Inventory // with the room of keepFree
	empty *placement.Inventory // the same without the extra workers of active clusters
	total holding              // what empty has free now
}

func newExtraRoom(v *fsm.View, inv *placement.Inventory, now time.Time) extraRoom {
	room := extraRoom{inv: findFreeRoom(v, inv, now).bookedIn(inv, now), total: holding{devices: map[string]int64{}}}
	var extras []calendar.Booking
	for r := range v.Elastic() {
		if r.State == api.StateActive {
			extras = append(extras, fromNow(fsm.ExtraBookings(r), now)...)
		}
	}
	room.empty = room.inv.Clone()
	room.empty.Remove(extras...)
	free := func(holder string) calendar.Amounts {
		a, _ := room.empty.Free(holder, now, now.Add(time.Second))
		return a.Max(calendar.Amounts{})
	}
	for _, h := range v.Hosts() {
		if !inv.Usable(h.ID) {
			continue
		}
		room.total.all.Add(new(free(h.ID).Only(calendar.ByDisk)))
		if !slices.Contains(h.Classes, api.ClassCompute) {
			continue
		}
		room.total.all.Add(new(free(h.ID).Only(calendar.ByNode)))
		for _, c := range h.Stocks() {
			if c.Kind.IsPool() {
				room.total.devices[string(c.Kind)] += free(c.Kind.StockOf(h.ID))[calendar.Units]
			}
		}
	}
	return room
}

// fromNow cuts off the past of some bookings.
func fromNow(bookings []calendar.Booking, now time.Time) []calendar.Booking {
	for i := range bookings {
		bookings[i].From = model.Latest(bookings[i].From, now)
	}
	return slices.DeleteFunc(bookings, func(b calendar.Booking) bool { return !b.Until.After(now) })
}

// shownShares is the last answer of FairShares. Each list of clusters asks for it many times.
type shownShares struct {
	index     uint64
	at        time.Time
	byProject map[string]api.FairShare
}

// FairShares returns the share of each project that has an active cluster with upTo. Callers must not change it.
func (s *Scaler) FairShares(now time.Time) map[string]api.FairShare {
	if shown := s.shown.Load(); shown != nil && shown.index == s.state.View().Index() {
		if now.Sub(shown.at).Abs() < time.Minute {
			return shown.byProject
		}
	}
	var v *fsm.View
	var inv *placement.Inventory
	s.planner.Inspect(now, func(c *plan.Capacity) { v, inv = c.View, c.Inventory().Clone() })
	room, parties := newExtraRoom(v, inv, now).total, map[string]*party{}
	pools := map[string][]string{} // that each project's extra workers may have
	for r := range v.Elastic() {
		if r.State != api.StateActive {
			continue
		}
		if parties[r.Project] == nil {
			parties[r.Project] = projectParty(v, r.Project)
		}
		of := parties[r.Project]
		of.short = append(of.short, r.Contest.Short...)
		for i := range r.Nodes {
			if n := &r.Nodes[i]; n.Extra() && n.LeftIndex == 0 {
				of.has = of.has.plus(n, 1)
			}
		}
		for _, g := range r.Spec.Workers {
			for pool := range g.Devices.All() {
				if g.UpTo > 0 {
					pools[r.Project] = append(pools[r.Project], pool)
				}
			}
		}
	}
	shown := &shownShares{index: v.Index(), at: now, byProject: map[string]api.FairShare{}}
	for name, own := range parties {
		shown.byProject[name] = own.fairShare(parties, room, slices.Compact(slices.Sorted(slices.Values(pools[name]))))
	}
	s.shown.Store(shown)
	return shown.byProject
}

func projectParty(v *fsm.View, name string) *party {
	p, _ := v.Project(name)
	return &party{project: name, weight: float64(p.FairWeight())}
}

func (p *party) fairShare(all map[string]*party, room holding, pools []string) api.FairShare {
	out := api.FairShare{Weight: int(p.weight)}
	add := func(resource, pool string, amount func(holding) int64) {
		share := p.shareOf(all, float64(amount(room)), func(o *party) float64 {
			if o.isShort(pool) {
				return math.Inf(1)
			}
			return float64(amount(o.has))
		})
		out.Resources = append(out.Resources, api.SharedResource{Resource: resource, Share: math.Round(share*100) / 100, Has: amount(p.has)})
	}
	for _, r := range sharedResources {
		add(r.Info().Name, "", func(h holding) int64 { return h.all[r] })
	}
	for _, pool := range pools {
		add(api.DeviceResource(pool), pool, func(h holding) int64 { return h.devices[pool] })
	}
	return out
}

// shareOf returns how much of one resource p gets if it asks for all. Others that want less than their weights give
// them leave the rest to those that want more.
func (p *party) shareOf(all map[string]*party, room float64, wants func(*party) float64) float64 {
	others, weights := make([]*party, 0, len(all)), p.weight
	for _, o := range all {
		if o != p {
			others, weights = append(others, o), weights+o.weight
		}
	}
	slices.SortFunc(others, func(a, b *party) int { return compareLevels(wants(a)/a.weight, wants(b)/b.weight) })
	for _, o := range others {
		if wants(o) > room*o.weight/weights {
			break
		}
		room, weights = room-wants(o), weights-o.weight
	}
	return room * p.weight / weights
}

// compareLevels orders parts of the room per weight. Those that differ only by rounding are equal.
func compareLevels(a, b float64) int {
	const rounding = 1e-12
	switch {
	case a < b-rounding:
		return -1
	case a > b+rounding:
		return 1
	}
	return 0
}
