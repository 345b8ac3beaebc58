package fsm

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// The operator says what a project's clusters may reach, and which shares they may read. No reservation has a copy
// of its project's rules: assignments join them with those of the specification. Nodes only note what they need of
// their hosts (Node.Closed, Node.Shares), so that the calendar keeps them away from other hosts.

// AccessError says that a cluster and the rules of its project do not go together.
type AccessError struct{ Reason, Next string }

func (e *AccessError) Error() string { return e.Reason }

// Perimeter returns the rules that hold for a cluster of a project. It is nil if the cluster is open.
func (x reader) Perimeter(project string, spec *api.Spec) *api.Perimeter {
	var allowed *api.Perimeter
	if p, ok := x.project(project); ok {
		allowed = p.Perimeter()
	}
	return allowed.Narrow(spec.Reach, spec.ReachFrom)
}

// AccessFaults names the shares of a specification that its project lacks, and what a closed cluster cannot have.
func (x reader) AccessFaults(project string, spec *api.Spec) (errs []api.FieldError) {
	var granted []string
	if p, ok := x.project(project); ok {
		granted = p.Shares
	}
	for i, m := range spec.Shares {
		if !slices.Contains(granted, m.Name) {
			errs = append(errs, api.FieldError{Field: fmt.Sprintf("shares[%d].name", i), Value: m.Name,
				Want: "a share that the operator has granted to project " + project + ": " + cmp.Or(strings.Join(granted, ", "), "there is none")})
		}
	}
	closed := x.Perimeter(project, spec)
	if closed == nil {
		return errs
	}
	if n := max(len(closed.Reach), len(closed.From)); n > api.RulesMax {
		errs = append(errs, api.FieldError{Field: "reach", Value: fmt.Sprintf("%d rules", n), Want: fmt.Sprintf("at most %d in each direction, when joined with the project's", api.RulesMax)})
	}
	for i, g := range spec.Workers {
		for h := range scan(x, tabHosts, "id", "") {
			if pool := h.CardPool(g.Devices); pool != "" {
				errs = append(errs, api.FieldError{Field: fmt.Sprintf("workers[%d].devices", i), Value: pool, Want: "no network cards in a closed cluster, because they bypass its gateway"})
				break
			}
		}
	}
	return errs
}

// leak says why a node of a closed cluster would not be closed on a host, or returns "".
func (x reader) leak(n *model.Node, host string) string {
	switch h, err := x.host(host); {
	case err != nil:
	case n.Role == api.RoleFrontend && !h.EnforcesReach:
		return "its frontend is on host " + h.Name + ", which cannot enforce the rules"
	case h.CardPool(n.Devices) != "":
		return n.Name + " has a network card of host " + h.Name
	}
	return ""
}

// withheld says why a node must not run on a host, or returns "". Only a host that has changed since it got the node
// gives a reason.
func (x reader) withheld(r *model.Reservation, n *model.Node, host string) string {
	if !r.Nodes[0].Closed || x.leak(n, host) == "" {
		return ""
	}
	return "the cluster is closed, and " + x.leak(n, host)
}

// conform checks a reservation against its project, and notes in its nodes what they need of their hosts. It reports
// whether that has changed.
func (t *tx) conform(r *model.Reservation) (changed bool, err error) {
	if errs := t.AccessFaults(r.Project, &r.Spec); len(errs) > 0 {
		return false, &AccessError{fmt.Sprintf("cluster %s does not fit the rules of its project: %s", r.Name, errs[0]), "change or release that cluster first"}
	}
	closed := t.Perimeter(r.Project, &r.Spec) != nil
	closes := closed && len(r.Nodes) > 0 && !r.Nodes[0].Closed
	for i := range r.Nodes {
		n := &r.Nodes[i]
		if closes {
			if why := cmp.Or(t.leak(n, n.Host), t.leak(n, n.Destination())); why != "" {
				return false, &AccessError{"cluster " + r.Name + " cannot be closed: " + why, "the operator can upgrade or drain that host; or park or release the cluster first"}
			}
		}
	}
	return t.markNeeds(r), nil
}

// markNeeds is conform without its checks.
func (t *tx) markNeeds(r *model.Reservation) (changed bool) {
	closed, shares := t.Perimeter(r.Project, &r.Spec) != nil, model.SharesOf(&r.Spec)
	for i := range r.Nodes {
		n := &r.Nodes[i]
		if guarded := closed && i == 0; n.Closed != guarded || n.Shares != shares {
			n.Closed, n.Shares, changed = guarded, shares, true
		}
	}
	return changed
}

// reconform is conform for a reservation that has its bookings. It needs no room, so nothing is asked for.
func (t *tx) reconform(r *model.Reservation) error {
	changed, err := t.conform(r)
	if changed {
		t.replaceBookings(r)
	}
	return err
}

func (t *tx) replaceBookings(r *model.Reservation) {
	t.unbookAll(r.ID)
	for _, b := range bookingsOf(r) {
		t.book(b)
	}
}

// applyAccess brings the reservations of a project up to its new rules and grants.
func (t *tx) applyAccess(old, p *model.Project) error {
	sameRules := slices.Equal(old.Reach, p.Reach) && slices.Equal(old.ReachFrom, p.ReachFrom)
	revoked := func(m api.ShareMount) bool { return !slices.Contains(p.Shares, m.Name) }
	for _, stored := range all(scan(t.reader, tabReservations, "name", key(p.Name))) {
		if !stored.Live() || sameRules && !slices.ContainsFunc(stored.Spec.Shares, revoked) {
			continue
		}
		r := clone(stored)
		r.Spec.Shares = nil
		for _, m := range stored.Spec.Shares {
			switch {
			case !revoked(m):
				r.Spec.Shares = append(r.Spec.Shares, m)
			case r.Running() || r.State == api.StateEnding && r.Bound && !r.NodesGone:
				return &AccessError{"cluster " + r.Name + " runs with the share " + m.Name, "park or release that cluster, and wait until its nodes have stopped"}
			default:
				t.emit(r.ID, "", event.ShareWithdrawn{Cluster: r.Name, Share: m.Name})
			}
		}
		if err := t.reconform(r); err != nil {
			return err
		}
		t.save(r)
		t.touchAll(r.ID)
	}
	return nil
}

// checkAccess is the invariant that conform keeps.
func (v *View) checkAccess() error {
	for r := range scan(v.reader, tabReservations, "name", "") {
		closed, shares := v.Perimeter(r.Project, &r.Spec) != nil, model.SharesOf(&r.Spec)
		for i := range r.Nodes {
			if n := &r.Nodes[i]; n.Closed != (closed && i == 0) || n.Shares != shares {
				return fmt.Errorf("node %s of %s has closed=%t and the shares %q, unlike its cluster", n.Name, r.ID, n.Closed, n.Shares)
			}
		}
	}
	return nil
}
