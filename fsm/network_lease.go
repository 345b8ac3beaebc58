package fsm

import (
	"cmp"
	"fmt"
	"net/netip"
	"strconv"

	"vcn/fsm/model"
)

const (
	frontendNumber = 1  // the frontend's address in the subnet: its first, the cluster's gateway
	workersFrom    = 10 // the first worker's; those between are for virtual addresses to come
)

// Kinds of leases.
const (
	LeaseVLAN   = "vlan"
	LeaseSubnet = "subnet"
	LeaseMAC    = "mac"
	LeasePublic = "public"
)

// identify gives the reservation, and each of its nodes that has none, its
// identifiers and leases them: the next free ones after those given last, so
// that one just given back rests as long as the pool allows. It is done here,
// and not by the leader, because it needs nothing but the state, and so never
// conflicts.
func (t *tx) identify(r *model.Reservation) error {
	m, err := t.meta()
	if err != nil {
		return err
	}
	pools, err := m.Pools.all()
	if err != nil {
		return err
	}
	if r.VLAN == 0 && r.Spec.KeepAddress {
		// No planner has checked the pools for it. The promise says why they are used up, and a missing VLAN does not.
		keeper, _ := t.keeper(r)
		if err := t.keepAddress(keeper, t.asks); err != nil {
			return err
		}
	}
	if r.VLAN == 0 {
		vlan, err := t.freeVLAN(pools.vlans)
		if err != nil {
			return err
		}
		if r.VLAN, err = strconv.Atoi(vlan); err != nil {
			return fmt.Errorf("read VLAN: %w", err)
		}
		subnet, err := t.next(pools.subnets, t.state.LastSubnet, 1)
		if err != nil {
			return err
		}
		r.Subnet = subnet[0]
		t.state.LastVLAN, t.state.LastSubnet = r.VLAN, r.Subnet
		t.put(tabLeases, &model.Lease{Kind: LeaseVLAN, Value: strconv.Itoa(r.VLAN), Reservation: r.ID})
		t.put(tabLeases, &model.Lease{Kind: LeaseSubnet, Value: r.Subnet, Reservation: r.ID})
	}
	if r.Nodes[0].PublicIP == "" {
		public, err := t.addressFor(r, pools.publics)
		if err != nil {
			return err
		}
		r.Nodes[0].PublicIP = public
		t.put(tabLeases, &model.Lease{Kind: LeasePublic, Value: public, Reservation: r.ID, Node: r.Nodes[0].Name})
	}
	if err := t.giveMACs(r, pools.macs); err != nil {
		return err
	}
	return giveAddresses(r)
}

func (t *tx) giveMACs(r *model.Reservation, macs pool) error {
	var want []*string
	var nodes []string
	for i := range r.Nodes {
		n := &r.Nodes[i]
		if n.PrivateMAC == "" {
			want, nodes = append(want, &n.PrivateMAC), append(nodes, n.Name)
		}
		if i == 0 && n.PublicMAC == "" {
			want, nodes = append(want, &n.PublicMAC), append(nodes, n.Name)
		}
	}
	if len(want) == 0 {
		return nil
	}
	cards, err := t.next(macs, t.state.LastMAC, len(want))
	if err != nil {
		return err
	}
	for i, c := range cards {
		*want[i] = c
		t.put(tabLeases, &model.Lease{Kind: LeaseMAC, Value: c, Reservation: r.ID, Node: nodes[i]})
	}
	t.state.LastMAC = cmp.Or(cards[len(cards)-1], t.state.LastMAC)
	return nil
}

// giveAddresses gives each node without one the lowest free address of the subnet.
func giveAddresses(r *model.Reservation) error {
	subnet, err := netip.ParsePrefix(r.Subnet)
	if err != nil {
		return invalid("subnet %q", r.Subnet)
	}
	base, last := ip4(subnet.Addr()), uint64(1)<<(32-subnet.Bits())-1 // the last is the broadcast address
	taken := make(map[string]bool, len(r.Nodes))
	for i := range r.Nodes {
		taken[r.Nodes[i].PrivateIP] = true
	}
	number := uint64(workersFrom)
	for i := range r.Nodes {
		n := &r.Nodes[i]
		switch {
		case n.PrivateIP != "":
			continue
		case i == 0:
			n.PrivateIP = addr4(base + frontendNumber).String()
			continue
		}
		for taken[addr4(base+number).String()] {
			number++
		}
		if number >= last {
			return fmt.Errorf("%d nodes in a subnet of /%d: %w", len(r.Nodes), subnet.Bits(), ErrPoolEmpty)
		}
		n.PrivateIP = addr4(base + number).String()
		number++
	}
	return nil
}

// NodesFit is how many nodes one cluster's subnet has addresses for.
func (p Pools) NodesFit() int { return max(1<<(32-p.SubnetBits)-1-workersFrom, 0) + 1 }

// free gives leases of the reservation back: of one node, or all with "".
func (t *tx) unlease(reservation, node string) {
	for _, l := range all(scan[model.Lease](t.reader, tabLeases, "reservation", key(reservation))) {
		if node == "" || l.Node == node {
			t.del(tabLeases, l)
		}
	}
}
