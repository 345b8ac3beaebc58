package agent

import (
	"context"
	"maps"
	"strconv"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/rolls/guestapi"
)

// A node is quiet when the host's meters have shown no load for model.QuietAfter, and the node itself says that it has
// no login and no job. A node that cannot say so is never quiet. Only ready nodes without load are asked.

const (
	inUseProgram = guestapi.Dir + string(guestapi.InUse)
	// InUseEvery is the usual Config.InUseEvery.
	InUseEvery   = time.Minute
	inUseTimeMax = 20 * time.Second
	// A node has load from so many busy cores or bytes a second of its network on. Its own services need less.
	loadCores        = 0.5
	loadNetworkBytes = 32 << 10
)

// use is what is known of the use of one node.
type use struct {
	last  time.Time // when it was last used, or nothing was known
	asked time.Time
	quiet bool
}

func hasLoad(s api.LoadSample) bool {
	return s.BusyCPUs >= loadCores || s.DiskBytes >= busyBytesPerSecond || s.NetworkBytes >= loadNetworkBytes
}

// noteUse notes that a node is used, or may be. The caller holds a.mu.
func (a *Agent) noteUse(n hostops.LeasedNode, at time.Time) {
	if a.uses[n].quiet {
		a.poke()
	}
	a.uses[n] = use{last: at}
}

// askUnloaded asks the nodes without load whether they are in use, those first that have waited longest. It ends
// before the next sample of the meters is due.
func (a *Agent) askUnloaded(ctx context.Context, sampled map[hostops.LeasedNode]hostops.Meter) {
	ctx, cancel := context.WithTimeout(ctx, api.LoadStep-time.Second)
	defer cancel()
	a.mu.Lock()
	had := len(a.uses)
	if maps.DeleteFunc(a.uses, func(n hostops.LeasedNode, _ use) bool { _, ok := sampled[n]; return !ok }); len(a.uses) < had {
		a.poke()
	}
	a.mu.Unlock()
	for n, ok := a.nextUnloaded(); ok && ctx.Err() == nil; n, ok = a.nextUnloaded() {
		actx, cancel := context.WithTimeout(ctx, inUseTimeMax)
		out, err := a.inGuest(actx, n, nil, inUseProgram, strconv.Itoa(int(model.QuietAfter/time.Second)))
		cancel()
		a.mu.Lock()
		switch was := a.uses[leasedNode(n)]; {
		case ctx.Err() != nil:
		case err != nil || !unused(out, a.assign.Clusters[n.Reservation]):
			a.noteUse(leasedNode(n), time.Now())
		default:
			if a.uses[leasedNode(n)] = (use{last: was.last, asked: time.Now(), quiet: true}); !was.quiet {
				a.poke()
			}
		}
		a.mu.Unlock()
	}
}

// unused reads the answer of inUseProgram, which names a waiting job last. In an opening such a job waits in vain.
func unused(answer string, c model.ClusterWork) bool {
	use := guestapi.ParseUse(answer)
	return use == guestapi.Unused || c.Opening && use == guestapi.UseWaitingJob
}

// nextUnloaded returns the node to ask next.
func (a *Agent) nextUnloaded() (next model.NodeWork, ok bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.cfg.Guests == nil || a.cfg.InUseEvery <= 0 {
		return next, false
	}
	oldest := time.Now().Add(-a.cfg.InUseEvery)
	for _, n := range a.assign.Nodes {
		if u, known := a.uses[leasedNode(n)]; known && askable(n) && time.Since(u.last) >= model.QuietAfter && u.asked.Before(oldest) {
			next, ok, oldest = n, true, u.asked
		}
	}
	return next, ok
}
