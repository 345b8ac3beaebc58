package placement

import (
	"cmp"
	"fmt"
	"slices"

	"vcn/internal/calendar"
)

// Limits of the other hosts that Why names.
const (
	passedMax     = 6
	passedKindMax = 3 // of hosts with room, of full ones, of unusable ones
)

// Why returns one sentence that says why a node of p is on its host and its volume on its storage
// host. passed says why the first few other hosts of the class were not taken: hosts with room,
// best first, then full and unusable ones.
//
// The inventory must not contain the bookings of p. Its other bookings may have changed since p was
// made: if the policy would choose another host now, the sentence says so. If p has no such node,
// or its host is not known any more, the sentence says that.
func (inv *Inventory) Why(r Request, p Plan, node int) (why string, passed []string) {
	if err := r.check(); err != nil || node < 0 || node >= len(p.Nodes) || len(p.Nodes) != len(r.Nodes) {
		return "there is no such node in the plan", nil
	}
	inv = inv.from(r.From)
	rooms := slices.Clone(inv.rooms(&r))
	a := &attempt{inv: inv, r: &r, policy: cmp.Or(r.Policy, inv.policy), domains: make([]int, inv.domains), rooms: rooms, only: -1, scratch: &scratch{}}
	for _, t := range r.tasks() {
		if r.Policy == Together && t.class == compute {
			a.rankDomains(&t)
		}
		for i, n := range t.nodes {
			if n == node {
				one := r.task(t.class, t.nodes[i:i+1])
				sentence, others := a.explain(one, p.Nodes[n].on(t.class))
				if why != "" {
					why += "; "
				}
				why += sentence
				if t.class != storage {
					passed = others
				}
			}
			if host, ok := inv.index[p.Nodes[n].on(t.class)]; ok {
				a.take(&t, host)
			}
		}
	}
	return why, passed
}

func (n Assigned) on(c class) string {
	if c == storage {
		return n.Storage
	}
	return n.Host
}

// explain says why a node or a volume is on a host, given what was laid before it.
func (a *attempt) explain(t task, on string) (why string, passed []string) {
	node := a.r.Nodes[t.nodes[0]].Name
	size := a.parts(&t, -1, calendar.Amounts{}).needed()
	thing := fmt.Sprintf("%s (%s)", node, size)
	if t.class == storage {
		thing = fmt.Sprintf("its volume (%s)", size)
	}
	host, known := a.inv.index[on]
	if !known {
		return fmt.Sprintf("%s is on host %s, which is not known any more", thing, on), nil
	}
	label := a.inv.hosts[host].label()
	others := a.others(t, host)
	passed = a.passed(t, host, others)
	if t.pin != "" {
		return fmt.Sprintf("%s is on host %s because it is bound to it", thing, label), passed
	}
	if t.class == storage && on == a.r.HomeStore && a.r.Nodes[t.nodes[0]].Frontend {
		return fmt.Sprintf("%s is on host %s, which has the homes", thing, label), passed
	}
	ranks, extreme := "emptiest", "spread"
	if a.packs() {
		ranks, extreme = "fullest", "pack"
	}
	booked, mine := percent(a.shareAfter(&t, host)), a.keyOf(&t, host)
	switch {
	case a.inv.roles[host]&t.class.role() == 0 || !a.fits(&t, host):
		why = fmt.Sprintf("%s is on host %s since before the hosts or the bookings changed: it would not be put there now", thing, label)
	case len(others) == 0:
		why = fmt.Sprintf("%s is on host %s, the only usable %s host with room", thing, label, t.class)
	case others[0].compare(&mine) < 0:
		why = fmt.Sprintf("%s is on host %s (%s booked with it); by %s alone %s would come first, but the whole did not fit that way, or the bookings have changed since",
			thing, label, booked, extreme, a.inv.hosts[others[0].host].label())
	default:
		why = fmt.Sprintf("%s is on host %s, the %s of %d usable %s hosts with room (%s booked with it)", thing, label, ranks, len(others)+1, t.class, booked)
		if n := a.domains[a.inv.domain[host]]; t.class == compute && a.inv.domains > 1 {
			why += fmt.Sprintf(", in a failure domain with %d of its workers before it", n)
		}
	}
	return why, passed
}

// others returns the other hosts with room, best first.
func (a *attempt) others(t task, host int) []key {
	t.pin = ""
	h := a.candidates(&t)
	h = slices.DeleteFunc(h, func(k key) bool { return int(k.host) == host })
	slices.SortFunc(h, func(x, y key) int { return x.compare(&y) })
	return h
}

// passed says why the first few other hosts were not taken.
func (a *attempt) passed(t task, host int, others []key) []string {
	var out []string
	chosen := a.keyOf(&t, host)
	for _, k := range others[:min(len(others), passedKindMax)] {
		out = append(out, a.inv.hosts[k.host].label()+": "+a.behind(t, &chosen, &k))
	}
	full, unusable := 0, 0
	for i := range a.inv.hosts {
		h := &a.inv.hosts[i]
		if i == host || rolesOf(h)&t.class.role() == 0 || len(out) == passedMax {
			continue
		}
		switch {
		case h.Unusable != "":
			if unusable++; unusable <= passedKindMax {
				out = append(out, h.label()+": not usable ("+h.Unusable+")")
			}
		case !a.fits(&t, i):
			if full++; full <= passedKindMax {
				out = append(out, h.label()+": full, short by "+a.shortBy(a.parts(&t, i, a.rooms[i].free)))
			}
		}
	}
	return out
}

// behind says why a host with room comes after the chosen one.
func (a *attempt) behind(t task, chosen, k *key) string {
	mine, its := a.shareAfter(&t, int(chosen.host)), a.shareAfter(&t, int(k.host))
	shares := fmt.Sprintf("%s booked with it, not %s", percent(its), percent(mine))
	switch {
	case t.pin != "":
		return "has room, but the node is bound to another"
	case k.compare(chosen) < 0:
		return "would come first by the policy alone (" + shares + ")"
	case k.step-chosen.step > crowdedStep/2:
		return "its free devices need its cores and memory"
	case k.domain != chosen.domain && a.ranks != nil:
		return "it is in another failure domain"
	case k.step != chosen.step && a.packs():
		return "emptier: " + shares
	case k.step != chosen.step:
		return "fuller: " + shares
	case k.domain != chosen.domain:
		return fmt.Sprintf("about as full, but its failure domain has %d workers of this already, not %d", k.domain, chosen.domain)
	case k.workers != chosen.workers:
		return fmt.Sprintf("about as full, but it has %d workers of this already, not %d", k.workers, chosen.workers)
	case cmp.Compare(k.share, chosen.share) != 0:
		return "a little behind: " + shares
	}
	return "as good; the first by ID was taken"
}

func percent(share float64) string { return fmt.Sprintf("%.0f%%", share*100) }
