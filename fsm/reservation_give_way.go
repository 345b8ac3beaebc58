package fsm

import (
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// Promises give way to a node or a disk that has to leave its host, in the command that moves it. They may take seats on
// that host although it is out of service, since the leader expects it back in time. Meanwhile they are "missing_resources".
//
// A node that migrates holds both hosts. So it cedes its old one from the time at which the first of these promises needs
// it. If the migration fails, the node takes that room back. The host is then short, and the leader moves the promises again.

// givingWay is the promises that give way in one command.
type givingWay struct {
	moves    []Move
	promises []*model.Reservation // in the order of moves
	left     []string             // the hosts that nodes or disks leave
}

// beginGivingWay frees the room of some promises, of which there may be none.
func (t *tx) beginGivingWay(moves []Move) (way givingWay, err error) {
	if way.moves = moves; len(moves) > 0 {
		way.promises, _, err = t.unseat(moves)
	}
	return way, err
}

// cedeSource has a node that begins to migrate leave its room to the promises that come to its host.
func (w *givingWay) cedeSource(n *model.Node) {
	var first time.Time
	for i, r := range w.promises {
		comes := slices.ContainsFunc(w.moves[i].Seats, func(s model.Seat) bool { return s.Host == n.Host })
		if comes && (first.IsZero() || r.Provision.Before(first)) {
			first = r.Provision
		}
	}
	if !first.IsZero() && n.Destination() != "" {
		n.CedeHost(first)
	}
}

// finishGivingWay books the promises on their new seats.
func (t *tx) finishGivingWay(w givingWay) error {
	for i, r := range w.promises {
		seats := w.moves[i].Seats
		if len(seats) != len(r.Nodes) || r.Kept {
			return invalid("%d seats for the %d nodes of %s: want one for each, and no disks that exist", len(seats), len(r.Nodes), r.ID)
		}
		from := movedFrom(r.Nodes, seats)
		for k, s := range seats {
			if err := t.checkNewSeat(r, &r.Nodes[k], s, w.left); err != nil {
				return fmt.Errorf("node %s of %s: %w", r.Nodes[k].Name, r.Name, err)
			}
			r.Nodes[k].Sit(s)
		}
		if err := t.bookMoved(r, nil, "it gives way to what must leave another host", from); err != nil {
			return err
		}
	}
	return nil
}

// checkNewSeat returns an error if a promise's node or its disk cannot go to a seat. Either may stay where it is.
func (t *tx) checkNewSeat(r *model.Reservation, n *model.Node, s model.Seat, left []string) error {
	store := s.Location().Server()
	if n.LocalDisk && store != s.Host {
		return invalid("a local disk on host %q, and its node on %q", store, s.Host)
	}
	if s.Host != n.Host {
		if err := t.checkLaterHost(r, s.Host, n.Class(), left); err != nil {
			return err
		}
	}
	if n.LocalDisk || s.Location() == n.Location() {
		return nil
	}
	return t.checkLaterHost(r, store, api.ClassStorage, left)
}

// checkLaterHost is checkHostFrom, except that a host which is left may be out of service.
func (t *tx) checkLaterHost(r *model.Reservation, id string, class api.Class, left []string) error {
	h, err := t.member(id)
	if err != nil {
		return err
	}
	if slices.Contains(left, id) && slices.Contains(h.Classes, class) {
		return nil
	}
	return t.checkHostFrom(id, class, r.Provision)
}

// noteReclaimed remembers the hosts that nodes had ceded, and hold again because their migrations have ended in vain.
func (t *tx) noteReclaimed(was, now *model.Reservation) {
	for i := range was.Nodes {
		old := &was.Nodes[i]
		if !old.HasCededHost() {
			continue
		}
		stays := func(n model.Node) bool { return n.Name == old.Name && n.Host == old.Host && !n.HasCededHost() }
		if slices.ContainsFunc(now.Nodes, stays) {
			t.reclaimed = append(t.reclaimed, old.Host)
		}
	}
}

// flagReclaimed marks those of these hosts that are overbooked now. It is called at the end of a command.
func (t *tx) flagReclaimed() {
	for len(t.reclaimed) > 0 {
		host := t.reclaimed[0]
		t.reclaimed = t.reclaimed[1:]
		t.noteShort(host)
	}
}
