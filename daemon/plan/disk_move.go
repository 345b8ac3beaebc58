package plan

import (
	"errors"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/placement"
)

// DiskMove asks that a data volume moves, or the own disk of a node. Without To it goes to the store of its class
// that has most room.
type DiskMove struct {
	fsm.DiskMove
}

func (a *DiskMove) propose(r *round) (*Proposal, error) {
	cmd := a.DiskMove
	id, err := newDataID()
	if err != nil {
		return nil, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	v := r.state.View()
	way := &givingWay{}
	b, err := placeMove(v, r.inv.sync(v).Clone(), way, cmd, r.now)
	if err != nil {
		return nil, err
	}
	moved := way.relocations()
	cmd.ID, cmd.To, cmd.GiveWay = id, b.Host, moved.moves()
	return r.keepGivingWay(moved, landsAs(id, b)).with(cmd), nil
}

// placeMove chooses the target of a move, and returns the booking there. Promises give way to a drain, also in inv.
func placeMove(v *fsm.View, inv *placement.Inventory, way *givingWay, cmd fsm.DiskMove, now time.Time) (b calendar.Booking, err error) {
	var from model.Location
	var name string
	var largest int64
	b.From = now
	if d, ok := v.DataVolume(cmd.Volume); ok {
		from, name, b.Until, b.Amounts, err = d.Location(), d.Name, d.BookedUntil(), model.DiskNeeds(d.SizeBytes), underWay(v, &d)
	} else if r, ok := v.Reservation(cmd.Reservation); ok {
		for i := range r.Nodes {
			if n := &r.Nodes[i]; n.Name == cmd.Node {
				from, name, b.Until, b.Amounts = n.Location(), "the disk of "+n.Name, r.DiskBookedUntil(n), n.DiskNeeds().Plus(n.DiskRates())
				largest = n.LargestVolume()
			}
		}
	}
	source, ok := v.Host(from.Server())
	switch {
	case err != nil:
		return b, err
	case !ok || !b.Until.After(now):
		return b, &Refusal{Code: api.CodeConflict, Detail: "the disk is gone, or is about to be deleted"}
	case cmd.To == source.ID:
		return b, &Refusal{Code: api.CodeConflict, Detail: name + " is on " + source.Name + " already"}
	}
	where := storeFilter{host: cmd.To, largestBytes: largest}
	if cmd.To == "" {
		where = storeFilter{class: source.Class(), not: source.ID, largestBytes: largest}
	}
	b.Host, err = roomiest(v, inv, b, where)
	if no, refused := errors.AsType[*Refusal](err); refused && cmd.Drain {
		way.leave(v, &source, now)
		var inTheWay []api.Cause
		if b.Host, inTheWay = way.clearStore(v, inv, b, where); b.Host != "" {
			return b, nil
		}
		no.Causes = append(no.Causes, inTheWay...)
	}
	return b, noRoomFor(name, err)
}

// clearStore moves promises off a store, so that it has room for a booking. If no store can be cleared, it names the
// obstacle of the one that has room longest.
func (g *givingWay) clearStore(v *fsm.View, inv *placement.Inventory, b calendar.Booking, where storeFilter) (store string, inTheWay []api.Cause) {
	soon, q := b, placement.Request{From: b.From, Until: b.Until}
	soon.Until = earliest(b.Until, b.From.Add(MoveSoon))
	var last obstacle
	for h := range eachStore(v) {
		where.host, b.Host = h.ID, h.ID
		if _, err := roomiest(v, inv, soon, where); err != nil {
			continue
		}
		s := g.search(v, inv, wanted{requests: []placement.Request{q}, bridge: []calendar.Booking{b}}, b.From)
		if moves, found := s.find(); found {
			g.add(moves, inv)
			return h.ID, nil
		}
		if o, ok := s.obstacle(q); ok && o.From.After(last.From) {
			last, inTheWay = o, wording.Plain(o.text(v, seesAll, time.UTC))
		}
	}
	return "", inTheWay
}
