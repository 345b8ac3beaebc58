package plan

import (
	"cmp"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/internal/precopy"
)

const (
	// assumedLinkRate is for a site that has neither stated nor measured its network: 1 Gbit/s.
	assumedLinkRate = 110 << 20
	// diskStreamRate is what estimates expect of one disk that moves. It has one connection, however fast the link is.
	diskStreamRate = 300 << 20
	// copiesExpected is how often a node's memory is expected to cross the network: it changes while it is copied.
	copiesExpected = 2
)

// linkRate returns the bytes a second at which copies are expected to leave a host. Any host of its classes may get them,
// so the slowest known rate among these counts.
func linkRate(v *fsm.View, h *model.Host) int64 {
	var slowest int64
	for other := range v.EachHost() {
		alike := slices.ContainsFunc(other.Classes, func(c api.Class) bool { return slices.Contains(h.Classes, c) })
		if rate := knownLinkRate(other); alike && rate > 0 {
			slowest = min(cmp.Or(slowest, rate), rate)
		}
	}
	return cmp.Or(slowest, assumedLinkRate)
}

// knownLinkRate returns a host's capacity.netRate, or else what its last check has measured to another host, or else 0.
func knownLinkRate(h *model.Host) int64 {
	if h.Rates.NetRate > 0 || h.Check == nil {
		return int64(h.Rates.NetRate)
	}
	for _, f := range h.Check.Figures {
		if f.Kind == api.FigureNetwork && f.Peer != h.Name {
			return f.Host << 20
		}
	}
	return 0
}

// memoryRate returns the bytes a second at which one node leaves a host over a link.
func memoryRate(h *model.Host, n *model.Node, link int64) int64 {
	return min(link, int64(precopy.Streams(n.Guest()[calendar.Memory], h.Multifd))*precopy.StreamBytesPerSecond)
}

// copyLoad sums up copies of one kind that leave a host.
type copyLoad struct {
	bytes                   int64
	seconds, longestSeconds int64 // of the copies, each on its own
}

func (l *copyLoad) add(bytes, rate int64) {
	l.bytes += bytes
	l.seconds += bytes / rate
	l.longestSeconds = max(l.longestSeconds, bytes/rate)
}

// time returns how long the copies take if so many run at once, and share a rate.
func (l copyLoad) time(atOnce, rate int64) time.Duration {
	return time.Duration(max(l.bytes/rate, l.seconds/atOnce, l.longestSeconds)) * time.Second
}

// copyTime estimates how long the disks of a host take to leave, and then those nodes that migrate.
func copyTime(v *fsm.View, h *model.Host, disks []diskToMove, migrates func(*model.Reservation, *model.Node) bool) time.Duration {
	link := linkRate(v, h)
	store := min(link, cmp.Or(int64(h.Rates.DiskRate), link))
	var moves, memories copyLoad
	for _, disk := range disks {
		moves.add(disk.sizeBytes, min(diskStreamRate, cmp.Or(disk.move.Rate, diskStreamRate)))
	}
	for r, n := range nodesOn(v, h.ID) {
		if migrates(r, n) {
			memories.add(copiesExpected*n.Guest()[calendar.Memory], memoryRate(h, n, link))
		}
	}
	return moves.time(movesMax, store) + memories.time(migrationsMax, link)
}

// CopyTime estimates how long the nodes and disks of a host take to leave for a maintenance.
func CopyTime(v *fsm.View, host string) time.Duration {
	h, ok := v.Host(host)
	if !ok {
		return 0
	}
	disks := disksToMove(v, &h)
	return copyTime(v, &h, disks, func(r *model.Reservation, n *model.Node) bool { return v.EvictRefused(r, n) == "" && v.MovesLive(n) })
}

// rebootCopyTime estimates how long the nodes and disks take that leave a host for its reboot.
func rebootCopyTime(v *fsm.View, h *model.Host) time.Duration {
	return copyTime(v, h, disksToMove(v, h), func(_ *model.Reservation, n *model.Node) bool { return v.MovesLive(n) })
}
