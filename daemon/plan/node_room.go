package plan

import (
	"cmp"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/placement"
)

// A frontend that has lost its host and finds no room borrows that of its own workers; see fsm/node_room.go.

// roomSearch looks for room for single nodes of a running cluster, until its end. Their disks stay where they are.
type roomSearch struct {
	v   *fsm.View
	r   *model.Reservation
	now time.Time
	inv *placement.Inventory // with all that the cluster holds
}

// newRoomSearch needs the planner's lock.
func (r *round) newRoomSearch(res *model.Reservation) (roomSearch, error) {
	s, err := r.site(res.ID, nil)
	if err != nil {
		return roomSearch{}, err
	}
	s.inv.Add(s.held...)
	return roomSearch{v: s.v, r: res, now: r.now, inv: s.inv}, checkUnchanged(s.v, res)
}

// without returns the search as if some bookings were given up.
func (s roomSearch) without(bookings ...calendar.Booking) roomSearch {
	s.inv = s.inv.Clone()
	s.inv.Remove(bookings...)
	return s
}

func (s roomSearch) booking(host string, needs calendar.Amounts) calendar.Booking {
	return calendar.Booking{Host: host, From: s.now, Until: model.HeldUntil(s.r), Amounts: needs}
}

// find returns a host in service that is not excluded and has the needs of a node free, with the bookings there.
func (s roomSearch) find(n *model.Node, needs calendar.Amounts, excluded func(*model.Host) bool) (host string, booked []calendar.Booking) {
	times := timesOf(s.r)
	times.provision = s.now
	node := placement.NodeRequest{Name: n.Name, Frontend: n.Role == api.RoleFrontend, Needs: needs, Kinds: n.Kinds(), Full: needsFullMachine(n), Storage: n.Location().Server()}
	q := placeRequest([]placement.NodeRequest{node}, times)
	q.Clusters, q.Stay, q.Brief = 0, true, true
	plan, err := s.inv.Without(hostIDs(s.v, excluded)).Plan(q)
	if err != nil {
		return "", nil
	}
	return plan.Nodes[0].Host, plan.Bookings(q)
}

// loan is workers on one host, in whose room the frontend fits.
type loan []*model.Node

// harm ranks what is lost if a worker is powered off.
func (s roomSearch) harm(n *model.Node) int {
	othersNeedIt := n.Appliance == api.LoginAppliance || s.r.KeepsScratch(n)
	switch {
	case n.Power.Off, s.v.DisksAway(s.r, n) != "": // without its disk it can start nothing
		return 0
	case othersNeedIt && n.Quiet:
		return 3
	case othersNeedIt:
		return 4
	case n.Quiet:
		return 1
	}
	return 2
}

// cost orders loans: by the workers that are powered off, by their harm, and by all lenders. Last comes a host with a
// disk of the frontend, which could not leave that host again.
func (s roomSearch) cost(l loan) []int {
	running, harm, pinned := 0, 0, 0
	for _, n := range l {
		if harm += s.harm(n); !n.Power.Off {
			running++
		}
	}
	if s.r.Nodes[0].Location().On(l[0].Host) {
		pinned = 1
	}
	return []int{running, harm, len(l), pinned}
}

// fits returns the bookings that the frontend needs beside the room of some workers. ok is false if their host lacks these.
func (s roomSearch) fits(l loan) (booked []calendar.Booking, ok bool) {
	front := &s.r.Nodes[0]
	host, booked := s.find(front, front.NeedsBeyond(l), func(h *model.Host) bool { return h.ID != l[0].Host })
	return booked, host != ""
}

// fewestOf returns the first of some workers that suffice, less those that are not needed. All of them must suffice.
func (s roomSearch) fewestOf(workers loan) loan {
	suffices := func(l loan) bool {
		_, ok := s.fits(l)
		return ok
	}
	count := 1
	for count < len(workers) && !suffices(workers[:count]) {
		count++
	}
	chosen := slices.Clone(workers[:count])
	for i := count - 2; i >= 0; i-- {
		if rest := slices.Delete(slices.Clone(chosen), i, i+1); suffices(rest) {
			chosen = rest
		}
	}
	return chosen
}

// cheapestLoan returns the workers that are to lend their room, or nil if none can.
func (s roomSearch) cheapestLoan() loan {
	var hosts []string
	workersOn := map[string]loan{}
	for i := len(s.r.Nodes) - 1; i > 0; i-- { // the last ones first, as for a shrink
		if n := &s.r.Nodes[i]; n.CanLend() {
			if workersOn[n.Host] == nil {
				hosts = append(hosts, n.Host)
			}
			workersOn[n.Host] = append(workersOn[n.Host], n)
		}
	}
	byHarm := func(a, b *model.Node) int { return cmp.Compare(s.harm(a), s.harm(b)) }
	bySize := func(a, b *model.Node) int { return calendar.Compare(new(b.Needs()), new(a.Needs())) }
	var loans []loan
	for _, host := range hosts {
		workers := workersOn[host]
		if _, ok := s.fits(workers); !ok {
			continue
		}
		slices.SortStableFunc(workers, func(a, b *model.Node) int { return cmp.Or(byHarm(a, b), bySize(a, b)) })
		loans = append(loans, s.fewestOf(workers))
		slices.SortStableFunc(workers, bySize)
		loans = append(loans, s.fewestOf(workers))
	}
	if len(loans) == 0 {
		return nil
	}
	return slices.MinFunc(loans, func(a, b loan) int { return slices.Compare(s.cost(a), s.cost(b)) })
}

// borrowRoom is the last resort of a frontend for which no host has room. It returns nil if no worker can help. The
// planner's lock is held.
func (r *round) borrowRoom(res *model.Reservation) (*Proposal, error) {
	s, err := r.newRoomSearch(res)
	if err != nil || res.State == api.StateProvisioning {
		return nil, err
	}
	lenders := s.cheapestLoan()
	if lenders == nil {
		return nil, nil
	}
	cmd := fsm.RoomBorrow{Reservation: res.ID, Modified: res.Modified}
	for _, n := range lenders {
		cmd.Lenders = append(cmd.Lenders, n.Name)
	}
	if cmd.Move, err = nodeMove(res, &res.Nodes[0], lenders[0].Host); err != nil {
		return nil, err
	}
	booked, _ := s.fits(lenders)
	return r.keep(nil, changePending(res, booked)).with(cmd), nil
}

// frontendWants says what would let a frontend start that has no room.
func frontendWants(n *model.Node) string {
	needs := n.Needs()
	return "; it starts when its host is back, or when a gateway host has " + amountText(calendar.Cores.Info(), needs[calendar.Cores]) +
		" and " + amountText(calendar.Memory.Info(), needs[calendar.Memory]) + " free for the rest of the slot"
}

// nodeMove returns the move of a node that keeps its disk.
func nodeMove(r *model.Reservation, n *model.Node, host string) (fsm.NodeMove, error) {
	v, err := newVolume(r.ID, n)
	return fsm.NodeMove{Node: n.Name, Host: host, User: v.User, Secret: v.Secret}, err
}

// ReturnRoom asks for room for the workers that have lent theirs to their frontend.
type ReturnRoom struct{ ID string }

// destination is the room that was found for a node.
type destination struct {
	node   *model.Node
	host   string
	booked []calendar.Booking
}

func (a *ReturnRoom) propose(r *round) (*Proposal, error) {
	res, ok := r.state.View().Reservation(a.ID)
	if !ok || !res.Running() || res.Halted() {
		return nil, ErrNothingToDo
	}
	if !res.Borrows() || res.Nodes[0].Migration != nil {
		return nil, ErrNothingToDo
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	s, err := r.newRoomSearch(&res)
	if err != nil {
		return nil, err
	}
	found := s.returns()
	if len(found) == 0 {
		return nil, ErrNothingToDo
	}
	cmd := fsm.RoomReturn{Reservation: res.ID, Modified: res.Modified}
	var booked []calendar.Booking
	for _, d := range found {
		move, err := nodeMove(&res, d.node, d.host)
		if err != nil {
			return nil, err
		}
		cmd.Moves, booked = append(cmd.Moves, move), append(booked, d.booked...)
	}
	return r.keep(nil, changePending(&res, booked)).with(cmd), nil
}

// returns finds room for all lenders, else for the frontend, else for one lender. Only the first two end all loans, so
// only they may use the frontend's former room.
func (s roomSearch) returns() []destination {
	if h, _ := s.v.Host(s.r.Nodes[0].Host); h.Status != model.HostAlive {
		return nil
	}
	afterLoans := s.without(fsm.FormerRoomBookings(s.r)...)
	if all := afterLoans.forAllLenders(); all != nil {
		return all
	}
	if d, ok := afterLoans.forFrontend(); ok {
		return []destination{d}
	}
	for _, n := range model.Lenders(s.r.Nodes) {
		if d, ok := s.elsewhere(n, nil); ok && s.v.LenderStays(s.r, n) == "" {
			return []destination{d}
		}
	}
	return nil
}

// elsewhere finds another host for a node. A host that may still have an old node of the cluster does not count.
func (s roomSearch) elsewhere(n *model.Node, unfit func(*model.Host) bool) (destination, bool) {
	host, booked := s.find(n, n.Needs(), func(h *model.Host) bool {
		unclean := slices.ContainsFunc(s.r.Vacated, func(v model.Vacated) bool { return v.Host == h.ID })
		return h.ID == n.Host || unclean || unfit != nil && unfit(h)
	})
	return destination{n, host, booked}, host != ""
}

// forAllLenders returns room for each lender, if possible on its own host, or nil.
func (s roomSearch) forAllLenders() (found []destination) {
	front, lenders := &s.r.Nodes[0], model.Lenders(s.r.Nodes)
	lent := front.NeedsBeyond(lenders).Minus(front.Needs()) // of what the cluster holds there, the frontend needs the rest
	for _, n := range lenders {
		lent = lent.Plus(n.Needs())
	}
	s = s.without(s.booking(front.Host, lent))
	for _, n := range lenders {
		d, ok := s.inPlace(n)
		if !ok && s.v.LenderStays(s.r, n) == "" {
			d, ok = s.elsewhere(n, nil)
		}
		if !ok {
			return nil
		}
		s.inv.Add(d.booked...)
		found = append(found, d)
	}
	return found
}

// inPlace finds room for a lender on its own host, where it has kept its devices.
func (s roomSearch) inPlace(n *model.Node) (destination, bool) {
	plain := model.Node{Name: n.Name, Role: n.Role}
	plain.Sit(n.Seat())
	host, booked := s.find(&plain, n.Needs(), func(h *model.Host) bool { return h.ID != n.Host })
	return destination{n, host, booked}, host != ""
}

// forFrontend finds a host to which the frontend can move without a restart.
func (s roomSearch) forFrontend() (destination, bool) {
	front := &s.r.Nodes[0]
	if s.v.BorrowerStays(s.r) != "" {
		return destination{}, false
	}
	return s.elsewhere(front, func(h *model.Host) bool { return !front.Power.Off && s.v.MigrationRefused(front, h.ID) != "" })
}
