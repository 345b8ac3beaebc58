package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/placement"
)

// This file explains refusals that another start or fewer workers would not help: nodes
// that are too large, and offers that the project itself holds.

// misfit says why a node fits no host, even an empty one.
type misfit struct {
	causes       []api.Cause
	detail, next string
}

// tooLarge names a node that is larger than any host of its class, and the largest such host. It
// is nil if each node fits into an empty host. A request that is too large would wait in vain.
func tooLarge(v *fsm.View, nodes []placement.NodeRequest) *misfit {
	cause := func(class api.Class, text api.Text) *misfit {
		c := api.NewCause(api.CauseTooLarge, text)
		c.Class = string(class)
		return &misfit{[]api.Cause{c}, "no host is that large", smaller}
	}
	hosts := v.Hosts()
	type shape struct {
		frontend    bool
		needs, disk calendar.Amounts
		kinds       string
	}
	seen := map[shape]bool{}
	for i := range nodes {
		n := &nodes[i]
		s := shape{n.Frontend, n.Needs, n.Disk, kindsText(n.Kinds)}
		if seen[s] {
			continue
		}
		seen[s] = true
		class := api.ClassCompute
		if n.Frontend {
			class = api.ClassGateway
		}
		able, with := hosts, ""
		if len(n.Kinds) > 0 {
			able, with = slices.DeleteFunc(slices.Clone(hosts), func(h model.Host) bool { return !h.Offers(n.Kinds) }), " with "+s.kinds
			if len(able) == 0 {
				why := cause(class, api.Textf("%s wants %s, and no host has that in service", n.Name, s.kinds))
				if !anyOffersSome(hosts, n.Kinds) {
					why.detail, why.next = "no host offers that now", "ask the operator when a host will offer it, and try again then"
				}
				return why
			}
		}
		if why := largestOf(able, class, n.Needs); why != "" {
			guest := n.Needs.Minus(n.Overhead)
			overhead := n.Overhead
			if largestOf(able, class, guest) != "" { // it is too large without its overhead, too
				overhead = calendar.Amounts{}
			}
			return cause(class, api.Textf("%s wants %s, and no host%s is that large; %s", n.Name, sizeText(guest, overhead, n.Needs), with, why))
		}
		if why := largestOf(hosts, api.ClassStorage, n.Disk); why != "" {
			size := api.Words(sizeText(n.Disk, calendar.Amounts{}, n.Disk))
			if n.Frontend {
				size = api.Textf("%s with the homes%s", size, api.Hint("--home"))
			}
			return cause(api.ClassStorage, api.Textf("%s wants a disk of %s, and no host is that large; %s", n.Name, size, why))
		}
		if why := whyNoStoreHolds(v, n.VolumeBytes); why != "" && !n.Local {
			return cause(api.ClassStorage, api.Textf("%s wants a volume of %s, and no store can make one; %s", n.Name, api.Quantity(n.VolumeBytes).Short(), why))
		}
	}
	return nil
}

// whyNoStoreHolds says why the first store cannot make a volume of a size. It is empty if any store can.
func whyNoStoreHolds(v *fsm.View, sizeBytes int64) (why string) {
	for _, h := range stores(v) {
		own := cannotHold(&h, sizeBytes)
		if own == "" {
			return ""
		}
		why = cmp.Or(why, h.Name+": "+own)
	}
	return why
}

// anyOffersSome reports whether a host has at least one of each kind. Only then would a smaller node help.
func anyOffersSome(hosts []model.Host, kinds []calendar.Count) bool {
	kinds = slices.Clone(kinds)
	for i := range kinds {
		kinds[i].N = 1
	}
	return slices.ContainsFunc(hosts, func(h model.Host) bool { return h.Offers(kinds) })
}

// largestOf describes the hosts of a class that have most of each resource that is needed. It is empty
// if need fits one of them, or if the class has no hosts: then the size is not the reason.
func largestOf(hosts []model.Host, class api.Class, need calendar.Amounts) string {
	var largest [calendar.Resources]calendar.Amounts // by the resource of which the host has most
	found := false
	for i := range hosts {
		if !slices.Contains(hosts[i].Classes, class) {
			continue
		}
		has := hosts[i].Offered()
		if calendar.Fits(need, has) {
			return ""
		}
		found = true
		for r := range calendar.Resources {
			if cmp.Or(cmp.Compare(has[r], largest[r][r]), calendar.Compare(&has, &largest[r])) > 0 {
				largest[r] = has
			}
		}
	}
	if !found {
		return ""
	}
	var sizes []string
	var shown []calendar.Amounts
	for r := range calendar.Resources {
		// A host that is shown already may have as much of this resource.
		if need[r] > 0 && !slices.ContainsFunc(shown, func(a calendar.Amounts) bool { return a[r] == largest[r][r] }) {
			shown, sizes = append(shown, largest[r]), append(sizes, sizeText(largest[r], calendar.Amounts{}, need))
		}
	}
	if len(sizes) == 1 {
		return "the largest has " + sizes[0]
	}
	return "the largest have " + strings.Join(sizes, ", and ")
}

// sizeText names the amounts of a, with their overhead, of the resources that are needed.
func sizeText(a, overhead, need calendar.Amounts) string {
	var parts []string
	for r := range calendar.Resources {
		if need[r] <= 0 || a[r] == calendar.Plenty {
			continue
		}
		text := amountText(r.Info(), a[r])
		if r == calendar.Storage { // the sentence speaks of a disk
			text = numberText(r.Info(), a[r])
		}
		if overhead[r] > 0 {
			text += " + " + numberText(r.Info(), overhead[r]) + " overhead"
		}
		parts = append(parts, text)
	}
	return strings.Join(parts, " and ")
}

// smaller is the advice for nodes that are too large.
const smaller = "ask for smaller nodes, and for more of them; waiting will not help"

// outsized returns the refusal of a node that is larger than any host.
func outsized(no *Refusal, why *misfit) error {
	p := *no
	p.Kind, p.Detail, p.Causes, p.Remedies = api.CauseTooLarge, why.detail, why.causes, advice{wording.Do(why.next)}
	return &p
}

// heldInTheWay returns the offers that a project has to give up for its request to fit: one offer
// if that is enough, else all of them. inv already leaves out the hold except. fits gets an inventory
// without some holds, and these holds.
func heldInTheWay(v *fsm.View, inv *placement.Inventory, project, except string, now time.Time, fits func(*placement.Inventory, []model.Hold) bool) []model.Hold {
	own := slices.DeleteFunc(v.Holds(), func(h model.Hold) bool { return h.Project != project || h.ID == except || !h.Expires.After(now) })
	if len(own) == 0 {
		return nil
	}
	all := inv.Clone()
	for _, h := range own {
		all.Remove(v.BookingsOf(h.ID)...)
	}
	if !fits(all, own) {
		return nil
	}
	for _, h := range own[:min(len(own), blockersMax)] {
		one := inv.Clone()
		one.Remove(v.BookingsOf(h.ID)...)
		if fits(one, []model.Hold{h}) {
			return []model.Hold{h}
		}
	}
	return own
}

// heldText describes the offers that are in the way, and says how to release them.
func heldText(holds []model.Hold, zone *time.Location) (why string, next api.Remedy) {
	var names, commands []string
	for _, h := range holds {
		o := h.Offers[0]
		names = append(names, fmt.Sprintf("%s (until %s)", o.Spec.Name, h.Expires.In(zone).Format("2006-01-02T15:04Z07:00")))
		if h.Approval {
			commands = append(commands, "approval withdraw "+h.ID)
		} else {
			commands = append(commands, "offer release "+o.ID)
		}
	}
	return "offers that your project holds are in the way: " + strings.Join(names, ", "), wording.Run("give them up", strings.Join(commands, " && vcnctl "))
}
