package placement

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"vcn/internal/calendar"
)

// shortage is nodes of one shape that found no host of a class.
type shortage struct {
	class     class
	need      calendar.Amounts
	of, short int              // number of nodes, and number of them without a host
	largest   int              // the host with most room, or the one it is pinned to; -1 without
	free      calendar.Amounts // of that host
	pinned    string           // host ID
	node      string           // name of the pinned node
}

// short records that nodes of one shape found no host, with the host that has most room left for
// them.
func (a *attempt) short(c class, need calendar.Amounts, of, short int) {
	s := shortage{class: c, need: need, of: of, short: short, largest: -1}
	most := -1.0
	if !a.brief {
		for i, r := range a.inv.roles {
			if r&c.role() == 0 {
				continue
			}
			if f := roomFor(need, a.rooms[i].free); f > most {
				most, s.largest, s.free = f, i, a.rooms[i].free
			}
		}
	}
	a.missing = append(a.missing, s)
}

// roomFor returns the share of need that free covers, 0-1, of the resource that covers least.
func roomFor(need, free calendar.Amounts) float64 {
	covered := 1.0
	for x := range calendar.Resources {
		if n := need[x]; n > 0 {
			covered = min(covered, max(float64(free[x])/float64(n), 0))
		}
	}
	return covered
}

// noFit returns the shortages as sentences and as facts.
func (a *attempt) noFit() *NoFit {
	no := &NoFit{}
	for i := range a.missing {
		no.Reasons = append(no.Reasons, a.reason(&a.missing[i]))
		no.Shortages = append(no.Shortages, a.fact(&a.missing[i]))
	}
	return no
}

// fact returns a shortage for callers. It names the resource that lacks most in proportion.
func (a *attempt) fact(s *shortage) Shortage {
	f := Shortage{Class: s.class.String(), From: a.r.From, Until: a.r.Until, At: a.r.From,
		Resource: HostUnusable, Of: s.of, Missing: s.short}
	if s.largest < 0 || a.unfit(s) != "" {
		return f
	}
	most, lack := -1.0, calendar.Lack(s.need, s.free)
	for x := range calendar.Resources {
		n := lack[x]
		if missing := float64(n) / float64(max(s.need[x], 1)); n > 0 && missing > most {
			most, f.Resource, f.Short = missing, x.Info(), n
			f.At, _ = a.fullest(s.largest, x)
		}
	}
	return f
}

// fullest returns the instant in the slot at which most of a resource is booked on a host; false if
// nothing is booked.
func (a *attempt) fullest(host int, r calendar.Resource) (time.Time, bool) {
	line := &a.inv.lines[host]
	from, until := calendar.Instant(a.r.From), calendar.Instant(a.r.Until)
	if line.Peak(from, until)[r] <= 0 {
		return a.r.From, false
	}
	return time.Unix(0, line.PeakAt(from, until, r)).In(a.r.From.Location()), true
}

// unfit returns the reason why the host that a node or volume is pinned to cannot be used at all.
func (a *attempt) unfit(s *shortage) string {
	if s.pinned == "" {
		return ""
	}
	if s.largest < 0 {
		return "is not known"
	}
	h := &a.inv.hosts[s.largest]
	switch {
	case a.mayCarry(s.largest, s.class):
		return ""
	case h.Unusable != "":
		return "is not usable (" + h.Unusable + ")"
	}
	return "is no " + s.class.String() + " host"
}

func (a *attempt) reason(s *shortage) string {
	slot := when(a.r.From, a.r.Until)
	if s.class == identifiers {
		h := &a.inv.hosts[s.largest]
		if h.Unusable != "" {
			return fmt.Sprintf("identifiers: none %s; not used: %s", slot, h.Unusable)
		}
		return fmt.Sprintf("identifiers: all %d %s are taken %s (short by %s)", h.Capacity[calendar.Units], h.Name, slot, a.shortBy(s))
	}
	if s.pinned != "" {
		return a.pinnedReason(s, slot)
	}
	thing := map[class]string{gateway: "frontend", compute: "worker", storage: "volume"}[s.class]
	verb := "have"
	if s.of > 1 {
		thing += "s"
	}
	if s.short == 1 {
		verb = "has"
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%s: %d of %d %s (%s) %s no host %s", s.class, s.short, s.of, thing,
		a.asked(s), verb, slot)
	if s.largest < 0 {
		fmt.Fprintf(&b, "; there is no usable %s host", s.class)
	} else {
		h := &a.inv.hosts[s.largest]
		fmt.Fprintf(&b, "; largest free: host %s, %s", h.label(), describe(s.free, s.need))
		if by := a.shortBy(s); by != "" {
			fmt.Fprintf(&b, " (short by %s)", by)
		}
	}
	if out := a.unusable(s.class); out != "" {
		b.WriteString("; not used: " + out)
	}
	return b.String()
}

func (a *attempt) pinnedReason(s *shortage, slot string) string {
	thing, label := "node "+s.node, s.pinned
	if s.class == storage {
		thing = "the volume of " + s.node
	}
	if s.largest >= 0 {
		label = a.inv.hosts[s.largest].label()
	}
	if why := a.unfit(s); why != "" {
		return fmt.Sprintf("%s: %s is bound to host %s, which %s", s.class, thing, label, why)
	}
	return fmt.Sprintf("%s: %s (%s) is bound to host %s, which has %s free %s (short by %s)", s.class, thing,
		a.asked(s), label, describe(s.free, s.need), slot, a.shortBy(s))
}

// asked describes one of the nodes or volumes that are short, as its owner knows it. It names a node's
// overhead only of a resource that lacks.
func (a *attempt) asked(s *shortage) string {
	i := slices.IndexFunc(a.r.Nodes, func(n NodeRequest) bool { return !n.Overhead.IsZero() && n.Needs == s.need })
	if i < 0 || s.class == storage {
		return describe(s.need, s.need)
	}
	overhead := a.r.Nodes[i].Overhead
	return list(s.need, func(r calendar.Resource) string {
		text := quantity(r.Info(), s.need[r]-overhead[r])
		if overhead[r] > 0 && s.largest >= 0 && s.free[r] < s.need[r] {
			text += " + " + quantity(r.Info(), overhead[r]) + " overhead"
		}
		return text
	})
}

// shortBy returns how much the largest host lacks for one more node, and when most is booked there.
func (a *attempt) shortBy(s *shortage) string {
	lack := calendar.Lack(s.need, s.free)
	return list(lack, func(r calendar.Resource) string {
		text := quantity(r.Info(), lack[r])
		if at, booked := a.fullest(s.largest, r); booked {
			text += " at " + at.Format(moment)
		}
		return text
	})
}

const unusableShownMax = 3

// unusable lists the hosts of a class that are not usable, with their reasons.
func (a *attempt) unusable(c class) string {
	var out []string
	more := 0
	for i := range a.inv.hosts {
		h := &a.inv.hosts[i]
		if h.Unusable == "" || rolesOf(h)&c.role() == 0 {
			continue
		}
		if len(out) == unusableShownMax {
			more++
			continue
		}
		out = append(out, fmt.Sprintf("%s (%s)", h.label(), h.Unusable))
	}
	if more > 0 {
		out = append(out, fmt.Sprintf("%d more", more))
	}
	return strings.Join(out, ", ")
}

func (h *Host) label() string {
	if h.Name != "" {
		return h.Name
	}
	return h.ID
}

// describe returns the amounts of a, of the resources that are needed.
func describe(a, need calendar.Amounts) string {
	return list(need, func(r calendar.Resource) string { return quantity(r.Info(), a[r]) })
}

// list joins the texts of the resources of which a has something.
func list(a calendar.Amounts, text func(calendar.Resource) string) string {
	var out []string
	for r := range calendar.Resources {
		if a[r] > 0 {
			out = append(out, text(r))
		}
	}
	return strings.Join(out, ", ")
}

// quantity returns an amount as text. A negative one counts as 0.
func quantity(of calendar.Info, n int64) string {
	switch {
	case of.Bytes:
		return bytes(n)
	case of.Use == calendar.ByCluster: // the sentence names the identifiers
		return fmt.Sprint(n)
	}
	return of.Count(max(n, 0))
}

// bytes returns a size in the largest binary unit of which there is at least one, with one decimal.
func bytes(n int64) string {
	n = max(n, 0)
	units := []string{"B", "KiB", "MiB", "GiB", "TiB", "PiB"}
	u, f := 0, float64(n)
	for f >= 1024 && u < len(units)-1 {
		f /= 1024
		u++
	}
	s := fmt.Sprintf("%.1f", f)
	return strings.TrimSuffix(s, ".0") + " " + units[u]
}

// when returns a slot as text, in the zone of its start.
func when(from, until time.Time) string {
	return fmt.Sprintf("from %s to %s", from.Format(moment), until.In(from.Location()).Format(moment))
}

// moment is the format of times in texts. Programs find times by it, and show them in their
// reader's zone.
const moment = "2006-01-02T15:04Z07:00"
