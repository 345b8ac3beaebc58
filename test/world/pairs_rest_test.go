package world

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/hostops"
)

// comeToRest fails unless the cluster comes to rest before a timeout of vcn could help, and stays so.
func (s *script) comeToRest() {
	for until := time.Now().Add(model.StallAfter - time.Minute); s.failure == "" && s.unrest() != nil && time.Now().Before(until); {
		s.run(10 * time.Second)
	}
	s.must("the operations", s.unrest())
	s.run(time.Minute)
	s.must("a minute of rest", cmp.Or(s.unrest(), fsm.CheckInvariants(s.log.view)))
}

// unrest returns what is still under way, is left over, or is not as people have wished.
func (s *script) unrest() error {
	r := s.cluster()
	switch {
	case s.wish.ended && !r.Live():
		return s.guestsLeft()
	case s.wish.ended, s.wish.parked && r.State != api.StateParked, !s.wish.parked && r.State != api.StateActive:
		return fmt.Errorf("the cluster is %s: %s", r.State, r.Message)
	}
	for _, n := range r.Nodes {
		op, state := model.Operation{Kind: model.OpNone}, model.NodeReady
		if s.wish.parked {
			state = model.NodeGone
		} else if s.wish.off && n.Name == s.name {
			op, state = model.Operation{Kind: model.OpStop, Stage: model.AtOff}, model.NodeStopped
		}
		if n.Operation() != op || n.State != state {
			return fmt.Errorf("%s is %s (%s) with %v, want %s with %v", n.Name, n.State, n.Message, n.Operation(), state, op)
		}
		if left := leftovers(&n); len(left) > 0 {
			return fmt.Errorf("%s keeps %v", n.Name, left)
		}
	}
	if s.wish.parked {
		return s.guestsLeft()
	}
	if drained := s.host(r.Nodes[0].Host).machine.Drained(s.id, api.FrontendName); len(drained) > 0 && !r.Nodes[0].Power.Off {
		return fmt.Errorf("the scheduler still drains %v", drained)
	}
	if len(r.Conditions) > 0 && !s.wish.off {
		return fmt.Errorf("the cluster has the conditions %v", r.Conditions)
	}
	return s.unfulfilled(r, s.node())
}

// leftovers names the fields that are set, although only an operation needs them.
func leftovers(n *model.Node) (names []string) {
	for name, set := range map[string]bool{
		"Cold": n.Cold, "Stays": n.Stays != "", "LeaveIndex": n.LeaveIndex != 0, "LeaveBy": !n.LeaveBy.IsZero(), "LeaveDue": n.LeaveDue,
		"LeftIndex": n.LeftIndex != 0, "Stalls": n.Stalls != 0, "Power.Index": n.Power.Index != 0, "Power.BackBy": !n.Power.BackBy.IsZero(),
	} {
		if set {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

func (s *script) guestsLeft() error {
	for _, h := range s.hosts {
		if in := h.machine.Inventory(); !h.dark && len(in.Domains) > 0 {
			return fmt.Errorf("%s holds %v", h.id, in.Domains)
		}
	}
	return nil
}

// unfulfilled returns a wish for the node that was dropped in silence.
func (s *script) unfulfilled(r *model.Reservation, n *model.Node) error {
	var guests []*hostops.Domain
	for _, h := range s.hosts {
		for d := range h.machine.Active {
			if d.Node == s.name {
				guests = append(guests, d)
			}
		}
	}
	switch wish, runs := s.wish, !s.wish.gone && !s.wish.off; {
	case wish.gone != (n.Name == ""):
		return fmt.Errorf("the cluster has %d nodes; the node was to leave: %t", len(r.Nodes), wish.gone)
	case runs && len(guests) != 1, !runs && len(guests) > 0:
		return fmt.Errorf("the node has %d guests", len(guests))
	case wish.gone:
	case runs && guests[0].Started.Before(wish.startedAfter):
		return errors.New("the node has not restarted")
	case n.Volume == wish.notDisk && n.Unrenewed == "":
		return errors.New("the node has its old disk, and does not say why")
	case runs && n.Role == api.RoleWorker && slices.Contains(s.log.view.Outdated(r), n.Name):
		return errors.New("the node is outdated")
	case n.Host == wish.notHost && s.log.view.EvictRefused(r, n) == "":
		return errors.New("the node stays on its drained host without a reason")
	}
	return nil
}
