package agent

import (
	"context"
	"time"

	"vcn/api"
	"vcn/hostops"
)

// LoadHistory returns what this host's nodes of a reservation have used lately. Callers must not change it.
func (a *Agent) LoadHistory(reservation string) api.LoadHistory {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.loads[reservation]
}

// untilLoadStep returns the time to the next multiple of api.LoadStep. All hosts sample then, so that their samples can be added up.
func untilLoadStep() time.Duration {
	return time.Until(time.Now().Truncate(api.LoadStep).Add(api.LoadStep))
}

// probeLoad samples the meters, and returns the reading that follows last. A host without nodes reads nothing.
func (a *Agent) probeLoad(ctx context.Context, last map[hostops.LeasedNode]hostops.Meter) map[hostops.LeasedNode]hostops.Meter {
	at := time.Now().Round(api.LoadStep).UTC()
	a.mu.Lock()
	idle := len(a.assign.Nodes) == 0
	a.mu.Unlock()
	var nodes []Metered
	if !idle {
		var err error
		if nodes, err = a.Meters(ctx); err != nil {
			a.log.Debug("cannot sample the load", "err", err) // the history has a gap
		}
	}
	last = a.record(at, nodes, last)
	a.askUnloaded(ctx, last)
	return last
}

// record adds what nodes have used since the last reading to the histories of their clusters, and
// forgets what is too old. It returns this reading.
func (a *Agent) record(at time.Time, nodes []Metered, last map[hostops.LeasedNode]hostops.Meter) map[hostops.LeasedNode]hostops.Meter {
	reading := make(map[hostops.LeasedNode]hostops.Meter, len(nodes))
	fresh, moving := map[string]api.LoadHistory{}, traffic{}
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, m := range nodes {
		node := hostops.LeasedNode{Reservation: m.Reservation, Node: m.Node, Generation: m.Generation}
		reading[node] = m.Meter
		s, ok := sampleOf(at, last[node], m.Meter)
		if !ok || hasLoad(s) {
			a.noteUse(node, at)
		}
		if last, moves := a.traffic.after(node, s, at); moves && a.assign.Clusters[m.Reservation].FileAccess {
			moving[node] = last
		}
		if !ok {
			continue
		}
		if s.DiskBytes >= busyBytesPerSecond {
			a.boots.worked(m.Meter)
		}
		one := api.LoadHistory{Workers: []api.LoadSample{s}}
		if m.Node == api.FrontendName {
			one = api.LoadHistory{Frontend: one.Workers}
		}
		fresh[m.Reservation] = fresh[m.Reservation].Plus(one)
	}
	a.setTraffic(moving)
	a.recordDay(at, fresh)
	for id, h := range a.loads {
		if _, here := a.assign.Clusters[id]; here {
			// If the clock was put back, the new sample replaces those from its time on.
			fresh[id] = h.Until(at.Add(-time.Second)).Plus(fresh[id]).Until(at)
		}
	}
	a.loads = fresh
	return reading
}

// sampleOf returns what a node used between two readings, if they are of the same machine.
func sampleOf(at time.Time, before, now hostops.Meter) (api.LoadSample, bool) {
	took := now.Read.Sub(before.Read).Seconds()
	if before.Read.IsZero() || took <= 0 || !before.Started.Equal(now.Started) {
		return api.LoadSample{}, false
	}
	rate := func(more int64) float64 { return float64(max(more, 0)) / took }
	s := api.LoadSample{Time: at, CPUs: now.CPUs,
		BusyCPUs:     min(max(now.CPUTime-before.CPUTime, 0).Seconds()/took, float64(now.CPUs)),
		DiskBytes:    rate(now.Disk.ReadBytes-before.Disk.ReadBytes) + rate(now.Disk.WrittenBytes-before.Disk.WrittenBytes),
		NetworkBytes: rate(now.Network.ReceivedBytes-before.Network.ReceivedBytes) + rate(now.Network.SentBytes-before.Network.SentBytes)}
	if now.MemoryUsedBytes >= 0 {
		s.MemoryBytes, s.MemoryUsedBytes = now.MemoryBytes, min(now.MemoryUsedBytes, now.MemoryBytes) // it is the guest's word
	}
	return s, true
}
