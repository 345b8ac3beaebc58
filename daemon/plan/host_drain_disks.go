package plan

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/placement"
)

// movesMax is how many disks leave one host at a time. They share its disks and its network.
const movesMax = 2

// diskToMove is a data volume, or the own disk of a node, on a host that is drained or may be.
type diskToMove struct {
	owner     string
	move      fsm.DiskMove
	sizeBytes int64
	stays     string         // why it cannot move, even if another store has room
	last      model.Transfer // its latest transfer; without an ID if it has none
}

// disksToMove returns the disks on a host that are not about to be deleted. A reboot moves only some of them.
func disksToMove(v *fsm.View, h *model.Host) (out []diskToMove) {
	drain := h.Drain()
	for _, owner := range v.OwnersOn(h.ID) {
		l := diskToMove{owner: owner, move: fsm.DiskMove{Rate: drain.Rate, Drain: true, By: drain.By}}
		if d, ok := v.DataVolume(owner); ok && d.GoneIndex == 0 && d.Deleted == nil {
			l.move.Volume, l.sizeBytes = d.ID, d.SizeBytes
			if l.last, _ = v.TransferOf(&d); !d.Filling || l.last.Active() { // a copy that has failed has nothing to move
				out = append(out, l)
			}
		} else if r, ok := v.Reservation(owner); ok {
			for _, n := range r.DisksOn(h.ID) {
				l := l
				l.move.Reservation, l.move.Node = r.ID, n.Name
				l.sizeBytes = n.DiskBytes + n.HomeBytes
				if l.last, _ = v.TransferOfNode(&r, n); n.LocalDisk {
					l.stays = "local disks do not move"
				}
				out = append(out, l)
			}
		}
	}
	if h.DrainsOnlyForReboot() {
		return disksForReboot(v, h, out)
	}
	return out
}

// DrainMoves returns the moves that may begin now on a host that is drained, and how many of them at most.
func DrainMoves(v *fsm.View, h *model.Host) (moves []fsm.DiskMove, turns int) {
	if !h.MustBeEmpty() || h.Status != model.HostAlive {
		return nil, 0
	}
	turns = movesMax
	for _, l := range disksToMove(v, h) {
		switch moving := l.last.Kind == model.TransferMove; {
		case moving && l.last.Active() && l.last.Stage != model.StageWaiting:
			turns--
		case l.stays == "" && !moving && (l.last.ID == "" || !l.last.Active()):
			moves = append(moves, l.move)
		}
	}
	return moves, turns
}

// disksOn returns the disks and data volumes of a host, and what a drain does to them.
// stuck has the moves that cannot be made.
func disksOn(v *fsm.View, start func() drainStart, h *model.Host, now time.Time) (out []api.DrainDisks, stuck []fsm.DiskMove) {
	var inv *placement.Inventory
	var way *givingWay
	all := disksToMove(v, h)
	if len(all) > 0 {
		inv, way = start().after.Clone(), start().way.clone()
	}
	for i, l := range all {
		if i == 0 || all[i-1].owner != l.owner {
			out = append(out, disksOf(v, l.owner, h.ID))
		}
		d := &out[len(out)-1]
		if moves, why := l.fate(v, inv, way, now); moves {
			d.Moves, d.Why = true, cmp.Or(why, d.Why)
		} else {
			d.Stays, stuck = cmp.Or(d.Stays, why), append(stuck, l.move)
		}
	}
	out = append(out, arrivals(v, h)...)
	slices.SortFunc(out, func(a, b api.DrainDisks) int {
		return cmp.Or(cmp.Compare(a.Project, b.Project), cmp.Compare(a.Name, b.Name))
	})
	return out, stuck
}

// arrivals returns the disks that are being moved to a host. A drain has to move them on once they are there.
func arrivals(v *fsm.View, h *model.Host) (out []api.DrainDisks) {
	for _, x := range v.Transfers() {
		if x.Kind != model.TransferMove || x.To != h.ID || !x.Active() {
			continue
		}
		d := disksOf(v, cmp.Or(x.Volume, x.Reservation), x.From)
		if x.Node != "" {
			d.Nodes, d.SizeBytes, d.Size = []string{x.Node}, x.HeldBytes, api.Quantity(x.HeldBytes)
		}
		d.Moves, d.Why = true, "it arrives first: "+v.ShowTransfer(&x).Text()
		out = append(out, d)
	}
	return out
}

// fate reports whether a disk moves. why is the progress of its move, or the reason that it stays.
func (l *diskToMove) fate(v *fsm.View, inv *placement.Inventory, way *givingWay, now time.Time) (moves bool, why string) {
	switch x := &l.last; {
	case l.stays != "":
		return false, l.stays
	case x.ID != "" && (x.Active() || x.Kind == model.TransferMove && x.Failed != ""):
		return x.Active(), v.ShowTransfer(x).Text()
	}
	b, err := placeMove(v, inv, way, l.move, now)
	if p, ok := errors.AsType[*Refusal](err); ok {
		d, isData := v.DataVolume(l.move.Volume)
		return p.Code != api.CodeNoFit && (!isData || v.DataLost(d) == ""), strings.Join(append([]string{p.Detail}, wording.Reasons(p.Causes)...), "; ")
	}
	inv.Add(b)
	return true, ""
}

// disksOf describes a data volume, or the disks that a reservation has on a host.
func disksOf(v *fsm.View, owner, host string) (d api.DrainDisks) {
	if data, ok := v.DataVolume(owner); ok {
		d = api.DrainDisks{Project: data.Project, Name: data.Name, SizeBytes: data.SizeBytes}
		if !data.Expires.IsZero() {
			d.Until = new(data.Until.Add(-model.Turnaround))
		}
	} else if r, ok := v.Reservation(owner); ok {
		d = api.DrainDisks{Project: r.Project, Name: r.Name, State: r.State, Until: new(r.DisksUntil())}
		for _, n := range r.DisksOn(host) {
			d.Nodes, d.SizeBytes = append(d.Nodes, n.Name), d.SizeBytes+n.DiskBytes+n.HomeBytes
		}
	}
	d.Size = api.Quantity(d.SizeBytes)
	return d
}
