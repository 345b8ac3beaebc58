package cluster

import (
	"context"
	"encoding/binary"
	"maps"
	"math/rand/v2"
	"net/netip"
	"slices"
	"time"

	"github.com/hashicorp/memberlist"

	"vcn/internal/pause"
	"vcn/internal/vitals"
)

// Gossip's packets are small, and pass a switch port whose MTU is too low. So each host now and then sends
// another one a probe of full size, and gets a small echo:
//
//	byte 0     3 (probe) or 4 (echo)
//	2 bytes    size of the probe's IP packet, big-endian
//	byte 3     length of the sender's host id, then the id
//	rest       zeros, in a probe
const (
	kindProbe = 3
	kindEcho  = 4

	probeEvery = 10 * time.Second
	// echoWait is the time between two tries. An echo that comes later still counts.
	echoWait = 500 * time.Millisecond
	// probeTries is how often a full packet must be lost while a small one beside it arrives.
	probeTries = 5
	probeSmall = 256
	probeMax   = 16000 // no switch takes more; a loopback link does
	// probeSteps is how many sizes one round of the search for the largest packet tries.
	probeSteps = 8
	// narrowMax is how many narrow paths a host remembers. Two show that its own port is at fault.
	narrowMax = 3
)

// probe is a probe or an echo that has arrived.
type probe struct {
	from string
	size int
}

// heardProbe takes a probe or an echo from memberlist. It never blocks.
func (g *gossip) heardProbe(b []byte) {
	if len(b) < 4 || len(b) < 4+int(b[3]) {
		return
	}
	to := g.probes
	if b[0] == kindEcho {
		to = g.echoes
	}
	select {
	case to <- probe{from: string(b[4 : 4+int(b[3])]), size: int(binary.BigEndian.Uint16(b[1:]))}:
	default:
	}
}

// addrOf returns the gossip address of a host that is alive.
func (g *gossip) addrOf(id string) (netip.AddrPort, bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	h := g.hosts[id]
	if h == nil || !h.inGossip {
		return netip.AddrPort{}, false
	}
	addr, err := netip.ParseAddrPort(h.addr)
	return addr, err == nil
}

// sendProbe sends a probe whose IP packet has this size, or the echo of one.
func (g *gossip) sendProbe(kind byte, to string, size int) {
	addr, ok := g.addrOf(to)
	if !ok {
		return
	}
	id := g.n.cfg.HostID
	b := append(binary.BigEndian.AppendUint16([]byte{kind}, uint16(size)), byte(len(id)))
	b = append(b, id...)
	if kind == kindProbe {
		// IP and UDP; then memberlist's label, its encryption and its kind of message.
		around := 20 + 8 + 2 + len(gossipLabel(g.n.cfg.ClusterID)) + 29 + 1
		if addr.Addr().Is6() {
			around += 20
		}
		b = append(b, make([]byte, max(size-around-len(b), 0))...)
	}
	// A packet that cannot be sent is lost like any other.
	_ = g.list.SendBestEffort(&memberlist.Node{Name: to, Addr: addr.Addr().AsSlice(), Port: addr.Port()}, b)
}

// echo answers probes until ctx ends.
func (g *gossip) echo(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case p := <-g.probes:
			g.sendProbe(kindEcho, p.from, p.size)
		}
	}
}

// probePaths tries the path to one host at random each time, and again those that were narrow. So a host
// sends as much in a large cluster as in a small one, and finds its own wrong port at the first try.
func (g *gossip) probePaths(ctx context.Context) {
	var narrow []vitals.Path
	for wait := time.Duration(0); pause.For(ctx, wait); {
		own := min(g.n.cfg.MTU(), probeMax)
		g.n.SetVitals(func(v *vitals.Vitals) { v.MTU = own })
		others := g.probeable()
		var try []string
		for _, p := range narrow {
			try = append(try, p.To)
		}
		rest := slices.DeleteFunc(slices.Collect(maps.Keys(others)), func(id string) bool { return slices.Contains(try, id) })
		if len(rest) > 0 && len(try) < narrowMax {
			try = append(try, rest[rand.IntN(len(rest))])
		}
		var found []vitals.Path
		for _, id := range try {
			if p, ok := g.narrow(ctx, id, min(own, others[id])); ok {
				found = append(found, p)
			}
		}
		if wait = probeEvery; len(found) > len(narrow) {
			wait = echoWait // another path shows which end is at fault
		}
		narrow = found
		g.n.SetVitals(func(v *vitals.Vitals) { v.Narrow = found })
	}
}

// probeable returns the MTU of each other living host that answers probes.
func (g *gossip) probeable() map[string]int {
	g.mu.Lock()
	defer g.mu.Unlock()
	out := map[string]int{}
	for id, h := range g.hosts {
		if h.inGossip && h.advert.Vitals.MTU > 0 && id != g.n.cfg.HostID {
			out[id] = h.advert.Vitals.MTU
		}
	}
	return out
}

// narrow reports whether the path to a host loses packets of size mtu and passes small ones. A host that is
// busy or away answers both late, or neither.
func (g *gossip) narrow(ctx context.Context, to string, mtu int) (vitals.Path, bool) {
	p := vitals.Path{To: to, MTU: mtu}
	for len(g.echoes) > 0 {
		<-g.echoes
	}
	if mtu <= probeSmall || g.round(ctx, &p, mtu) > 0 {
		return p, false
	}
	small := 0
	for i := 0; i < probeTries && p.Passes < mtu; i++ {
		small += g.round(ctx, &p, mtu, probeSmall)
	}
	if small < probeTries {
		return p, false
	}
	for step := mtu - p.Passes; step > 1 && p.Passes < mtu && ctx.Err() == nil; {
		step = (step + probeSteps - 1) / probeSteps
		sizes := []int{mtu}
		for i := 1; i <= probeSteps && p.Passes+i*step < mtu; i++ {
			sizes = append(sizes, p.Passes+i*step)
		}
		g.round(ctx, &p, sizes...)
	}
	return p, p.Passes < mtu
}

// round sends probes of these sizes, raises p.Passes by the echoes, and returns how many came.
func (g *gossip) round(ctx context.Context, p *vitals.Path, sizes ...int) (echoes int) {
	for _, size := range sizes {
		g.sendProbe(kindProbe, p.To, size)
	}
	t := time.NewTimer(echoWait)
	defer t.Stop()
	for p.Passes < p.MTU {
		select {
		case e := <-g.echoes:
			if e.from == p.To {
				p.Passes, echoes = max(p.Passes, e.size), echoes+1
			}
		case <-t.C:
			return echoes
		case <-ctx.Done():
			return echoes
		}
	}
	return echoes
}
