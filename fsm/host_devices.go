package fsm

import (
	"fmt"
	"math/bits"
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
	"vcn/internal/calendar"
)

// The state books how many devices of a pool a node has, on the host's stock of that kind. Which ones they are,
// the host decides: it resets and checks each before the node starts. One that fails is missing from the
// host's next registration. Then the host is short, and promises leave it like any host that has shrunk.
// A node that is left without a device moves, too; see LacksDevice.

// hostDevicesMax bounds the devices of one host.
const hostDevicesMax = 1024

// topologyOn returns the arrangement of a dedicated node on the host: as few NUMA nodes as can hold its threads and
// its memory, with equal parts. If no such parts hold the memory, it has as many as it can. A node that has no such
// parts for its threads gets one socket, which spans NUMA nodes.
func topologyOn(h *model.Host, r *model.Reservation, n *model.Node) model.Topology {
	threads, all := max(h.CoreThreads, 1), int(n.Guest()[calendar.Cores])
	if all%threads != 0 {
		threads = 1
	}
	holdsMemory := func(sockets int) bool {
		if !r.SocketsByMemory || h.CellBytes == 0 {
			return true
		}
		return n.Guest()[calendar.Memory]/int64(sockets) <= h.CellBytes
	}
	cores := all / threads
	best := model.Topology{Sockets: 1, Cores: cores, Threads: threads}
	for sockets := 1; sockets <= cores && (sockets-1)*h.CellThreads < h.Pinnable; sockets++ {
		t := model.Topology{Sockets: sockets, Cores: cores / sockets, Threads: threads}
		holdsThreads := cores%sockets == 0 && all/sockets <= h.CellThreads
		if !holdsThreads || lastAPICID(t) >= api.CPUsMax {
			continue
		}
		if best = t; holdsMemory(sockets) {
			break
		}
	}
	return best
}

// lastAPICID returns the highest id of a processor. Socket, core and thread each have whole bits of it.
func lastAPICID(t model.Topology) int {
	core, thread := t.Cores-1, t.Threads-1
	return ((t.Sockets-1)<<bits.Len(uint(core))|core)<<bits.Len(uint(thread)) | thread
}

// hardware adds to a cluster what its seeds need to know of its nodes' hosts.
func (w *work) hardware(r *model.Reservation, c *model.ClusterWork) {
	for i := range r.Nodes {
		n := &r.Nodes[i]
		if n.Devices == "" && !n.Dedicated {
			continue
		}
		h, err := w.host(n.Host)
		if err != nil {
			continue
		}
		if n.Dedicated {
			if c.Topologies == nil {
				c.Topologies = map[string]model.Topology{}
			}
			c.Topologies[n.Name] = topologyOn(h, r, n)
		}
		for _, d := range h.Devices {
			if _, has := n.Devices.Of(d.Pool); has && d.Card && !slices.Contains(c.Cards, d.Pool) {
				c.Cards = append(c.Cards, d.Pool)
			}
		}
	}
}

// sameHardware reports whether two records of a host give the same seeds and nodes.
func sameHardware(a, b *model.Host) bool {
	sameCells := a.CellThreads == b.CellThreads && a.CellBytes == b.CellBytes
	sameProcessors := sameCells && a.CoreThreads == b.CoreThreads
	sameParts := sameProcessors && slices.Equal(a.Devices, b.Devices)
	return sameParts && a.EnforcesReach == b.EnforcesReach
}

func checkHostHardware(h *model.Host) error {
	if len(h.Devices) > hostDevicesMax || len(h.Labels) > api.PoolsMax || min(h.Pinnable, h.CoreThreads, h.CellThreads) < 0 {
		return invalid("host %s: %d devices, %d labels, %d threads to pin", h.Name, len(h.Devices), len(h.Labels), h.Pinnable)
	}
	if h.CellBytes < 0 {
		return invalid("host %s: %d bytes in a NUMA node", h.Name, h.CellBytes)
	}
	for i, label := range h.Labels {
		if !api.ValidPoolName(label) || slices.Contains(h.Labels[:i], label) {
			return invalid("host %s: label %q, or it comes twice", h.Name, label)
		}
	}
	for i, name := range h.Shares {
		if i >= api.PoolsMax || !api.ValidPoolName(name) || slices.Contains(h.Shares[:i], name) {
			return invalid("host %s: share %q, or it comes twice, or there are too many", h.Name, name)
		}
	}
	for i := range h.Devices {
		d := &h.Devices[i]
		if d.Fault = clip(d.Fault); !api.ValidPoolName(d.Pool) || d.Address != clip(d.Address) {
			return invalid("host %s: device %q of pool %q", h.Name, d.Address, d.Pool)
		}
	}
	return nil
}

func checkNodeHardware(n *model.Node) error {
	for pool, count := range n.Devices.All() {
		if !api.ValidPoolName(pool) || count < 1 || count > api.DevicesMax {
			return invalid("node %s: devices %q", n.Name, n.Devices)
		}
	}
	return nil
}

// tellDevices writes an event for each device that has gone out of service, or has come back.
func (t *tx) tellDevices(old, h *model.Host) {
	for _, d := range h.Devices {
		i := slices.IndexFunc(old.Devices, func(o model.Device) bool { return o.Address == d.Address })
		switch failed := i >= 0 && old.Devices[i].Fault != ""; {
		case d.Fault != "" && !failed:
			t.emit("", h.ID, event.HostDeviceFailed{Host: h.Name, Pool: d.Pool, Address: d.Address, Fault: api.Stored(clip(d.Fault))})
		case d.Fault == "" && failed:
			t.emit("", h.ID, event.HostDeviceRestored{Host: h.Name, Pool: d.Pool, Address: d.Address})
		}
	}
}

// bookedKinds returns the kinds of which something is booked on a host, sorted.
func (r reader) bookedKinds(host string) (out []calendar.Kind) {
	prefix := calendar.Kind("").StockOf(host)
	for next, found := prefix, true; found; { // it reads one row of each
		found = false
		for b := range from[Booking](r, tabBookings, "host", next) {
			if found = strings.HasPrefix(b.Host, prefix); found {
				out, next = append(out, calendar.Kind(b.Host[len(prefix):])), b.Host+"\x01"
			}
			break
		}
	}
	return out
}

// shortStock says of which kind more is booked than the host has. It is empty if there is none.
func (t *tx) shortStock(h *model.Host) string {
	for _, kind := range t.bookedKinds(h.ID) {
		line := t.line(kind.StockOf(h.ID))
		booked, have := line.Peak(calendar.Instant(t.now), calendar.Instant(Forever))[calendar.Units], h.Stock(kind)[calendar.Units]
		if booked > have && kind.Info().Label {
			return "lacks " + kind.Info().Count(1) + ", which nodes need that are booked on it"
		} else if booked > have {
			return fmt.Sprintf("offers %s, and %d are booked", kind.Info().Count(have), booked)
		}
	}
	return ""
}

// LacksDevice reports whether a node's host has said that it has too few working devices to start it, that it
// lacks a share for that, or that it has stopped a frontend which it cannot keep closed.
func (x reader) LacksDevice(r *model.Reservation, n *model.Node) bool {
	if n.Closed && x.leak(n, n.Host) != "" {
		_, there := x.object(n.Host, model.KindNode, nodeID(r.ID, n.Name))
		return !there
	}
	if n.Devices == "" && n.Shares == "" {
		return false
	}
	o, ok := x.object(n.Host, model.KindNode, nodeID(r.ID, n.Name))
	return ok && o.Lacks && o.Generation == n.Generation
}
