package hostcheck

import (
	"slices"
	"strconv"

	"vcn/api"
	"vcn/fsm"
)

// The figures of a link are compared like the others.
const (
	kindLatency   api.FigureKind = "latency"
	kindBandwidth api.FigureKind = "bandwidth"
)

// likeness is equal for figures that can be compared.
type likeness struct {
	kind     api.FigureKind
	of       string // the host, or its worker
	platform string
	threads  int
	store    string // class and driver
	local    bool   // the other end is on the same host
}

// sample is one figure of a host or of its worker.
type sample struct {
	like  likeness
	label string
	value int64
}

func samplesOf(v *fsm.View, c api.HostCheck) (out []sample) {
	h, _ := v.HostByName(c.Host)
	addPair := func(like likeness, label string, node, host int64) {
		like.platform, like.threads, like.of = h.Platform, c.Threads, "the host"
		if host > 0 {
			out = append(out, sample{like, label, host})
		}
		like.of = "its worker"
		out = append(out, sample{like, label, node})
	}
	for _, f := range c.Figures {
		like := likeness{kind: f.Kind, local: f.Peer == c.Host}
		if f.Kind == api.FigureDiskWrite || f.Kind == api.FigureDiskRead {
			store, _ := v.HostByName(f.Peer)
			like.store = store.Class() + " " + store.VolumeDriver
		}
		addPair(like, f.Label(), f.Node, f.Host)
	}
	if l := c.Link; l != nil {
		addPair(likeness{kind: kindLatency}, l.LatencyLabel(), l.Workers.LatencyNanoseconds, l.Hosts.LatencyNanoseconds)
		addPair(likeness{kind: kindBandwidth}, l.BandwidthLabel(), l.Workers.MiBPerSecond, l.Hosts.MiBPerSecond)
	}
	return out
}

// markSlow names the speeds that are below half of the median of their like, and the latencies above twice that.
func markSlow(v *fsm.View, checks []api.HostCheck) {
	samples, all := make([][]sample, len(checks)), map[likeness][]int64{}
	for i, c := range checks {
		samples[i] = samplesOf(v, c)
		for _, s := range samples[i] {
			all[s.like] = append(all[s.like], s.value)
		}
	}
	for _, list := range all {
		slices.Sort(list)
	}
	for i := range checks {
		for _, s := range samples[i] {
			if own, median, slow := s.compare(all[s.like]); slow {
				add(&checks[i].Slow, "%s: %s reaches %s, and comparable ones %s", s.label, s.like.of, own, median)
			}
		}
	}
}

// compare returns a sample and the median of its sorted like as text. Of two middle values, the better one counts.
func (s sample) compare(like []int64) (own, median string, slow bool) {
	if s.like.kind == kindLatency {
		m := like[(len(like)-1)/2]
		return api.Microseconds(s.value), api.Microseconds(m), s.value > 2*m
	}
	m := like[len(like)/2]
	return strconv.FormatInt(s.value, 10), strconv.FormatInt(m, 10), 2*s.value < m
}
