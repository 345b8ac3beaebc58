package placement

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize/english"

	"vcn/internal/bytesize"
	"vcn/internal/calendar"
)

// shortage is nodes of one shape that found no host of a class.
type shortage struct {
	task
	of, short int   // number of nodes, and number of them without a host
	largest   int   // the host with most room, or the one it is pinned to; -1 without
	parts     parts // of one node on that host; none in a brief attempt
	beyond    storageLack
}

// part is what a node needs of one resource or kind, beside what a host has free of it.
type part struct {
	of         calendar.Info
	resource   calendar.Resource
	holder     int // the host, or its stock; -1 without
	need, free int64
}

type parts []part

// parts returns a part for each resource and kind that the nodes of a task need. host may be -1. free is
// what the host has free.
func (a *attempt) parts(t *task, host int, free calendar.Amounts) (out parts) {
	for r := range calendar.Resources {
		if t.need[r] > 0 {
			out = append(out, part{r.Info(), r, host, t.need[r], free[r]})
		}
	}
	for _, c := range t.kinds {
		p := part{of: c.Kind.Info(), resource: calendar.Units, holder: -1, need: c.N}
		if host >= 0 {
			p.holder = a.inv.stocks[c.Kind].of(host)
		}
		if p.holder >= 0 {
			p.free = a.rooms[p.holder].free[calendar.Units]
		}
		out = append(out, p)
	}
	return out
}

// join joins the texts of the parts. It leaves empty ones out.
func (ps parts) join(text func(part) string) string {
	var out []string
	for _, p := range ps {
		if s := text(p); s != "" {
			out = append(out, s)
		}
	}
	return strings.Join(out, ", ")
}

func (ps parts) needed() string {
	return ps.join(func(p part) string { return quantity(p.of, p.need) })
}

func (ps parts) free() string {
	return ps.join(func(p part) string {
		if p.free > calendar.Plenty/2 && p.of.Use == calendar.ByTraffic { // the host states no rate
			return ""
		}
		return quantity(p.of, p.free)
	})
}

// miss records a shortage. free is what its largest host has free.
func (a *attempt) miss(s shortage, free calendar.Amounts) {
	if !a.brief {
		s.parts = a.parts(&s.task, s.largest, free)
		s.beyond = a.storageLack(&s.task, s.largest)
	}
	a.missing = append(a.missing, s)
}

// short records that nodes of one shape found no host, with the host that has most room left for
// them.
func (a *attempt) short(t task, of, short int) {
	s := shortage{task: t, of: of, short: short, largest: -1}
	most, free := math.Inf(-1), calendar.Amounts{}
	if !a.brief {
		for i, r := range a.inv.roles {
			if r&t.class.role() == 0 || !a.suits(&t, i) {
				continue
			}
			if f := a.roomFor(&t, i); f > most {
				most, s.largest, free = f, i, a.rooms[i].free
			}
		}
	}
	a.miss(s, free)
}

// roomFor returns the share of a node that a host has room for, 0-1, by the resource or kind that lacks
// most. It is -1 if the host does not have one of the kinds at all.
func (a *attempt) roomFor(t *task, host int) float64 {
	least := covered(&t.need, &a.rooms[host].free)
	for _, c := range t.kinds {
		s, need := a.inv.stocks[c.Kind].of(host), c.Amounts()
		if s < 0 {
			return -1
		}
		least = min(least, covered(&need, &a.rooms[s].free))
	}
	return least
}

// covered returns the share of need that free covers, 0-1, of the resource that covers least.
func covered(need, free *calendar.Amounts) float64 {
	least := 1.0
	for r := range need {
		if need[r] > 0 {
			least = min(least, max(float64(free[r])/float64(need[r]), 0))
		}
	}
	return least
}

// noFit returns the shortages as sentences and as facts.
func (a *attempt) noFit() *NoFit {
	no := &NoFit{}
	for i := range a.missing {
		s := &a.missing[i]
		each := a.asked(s)
		w := Words{Text: a.reason(s, each)}
		if s.class != identifiers && s.pin == "" && s.diskClass == "" {
			w.Each = each
		}
		no.Reasons, no.Words = append(no.Reasons, s.class.String()+": "+w.Text), append(no.Words, w)
		no.Shortages = append(no.Shortages, a.fact(s))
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
	if s.beyond.bytes > 0 {
		f.Resource, f.Short, f.At = calendar.Storage.Info(), s.beyond.bytes, s.beyond.at
		return f
	}
	most := 0.0
	for _, p := range s.parts {
		if missing := float64(p.need-p.free) / float64(p.need); missing > most {
			most, f.Resource, f.Short = missing, p.of, p.need-p.free
			f.At, _ = a.fullest(p.holder, p.resource)
		}
	}
	return f
}

// fullest returns the instant in the slot at which most of a resource is booked on a host; false if
// nothing is booked.
func (a *attempt) fullest(host int, r calendar.Resource) (time.Time, bool) {
	if host < 0 {
		return a.r.From, false
	}
	line := &a.inv.lines[host]
	from, until := calendar.Instant(a.r.From), calendar.Instant(a.r.Until)
	if line.Peak(from, until)[r] <= 0 {
		return a.r.From, false
	}
	return time.Unix(0, line.PeakAt(from, until, r)).In(a.r.From.Location()), true
}

// unfit returns the reason why the host that a node or volume is pinned to cannot be used at all.
func (a *attempt) unfit(s *shortage) string {
	if s.pin == "" {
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

func (a *attempt) reason(s *shortage, each string) string {
	slot := when(a.r.From, a.r.Until)
	if s.class == identifiers {
		h := &a.inv.hosts[s.largest]
		if h.Unusable != "" {
			return fmt.Sprintf("none %s; not used: %s", slot, h.Unusable)
		}
		return fmt.Sprintf("all %d %s are taken %s (short by %s)", h.Capacity[calendar.Units], h.Name, slot, a.shortBy(s.parts))
	}
	if s.pin != "" {
		return a.pinnedReason(s, each, slot)
	}
	thing := map[class]string{gateway: "frontend", compute: "worker", storage: "volume"}[s.class]
	thing = english.PluralWord(s.of, thing, "")
	verb := "have"
	if s.short == 1 {
		verb = "has"
	}
	if s.diskClass != "" {
		thing += " of class " + s.diskClass
	}
	if s.full && a.inv.paravirtual {
		slot = "that is not paravirtual " + slot
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%d of %d %s (%s) %s no host %s", s.short, s.of, thing, each, verb, slot)
	if s.largest < 0 {
		fmt.Fprintf(&b, "; there is no usable %s host", s.class)
		if isBeyond(s.volume, a.inv.anyHolds) {
			b.WriteString(" that can make so large a volume")
		}
	} else {
		h := &a.inv.hosts[s.largest]
		fmt.Fprintf(&b, "; largest free: host %s, %s", h.label(), s.parts.free())
		if by := a.shortBy(s.parts); by != "" {
			fmt.Fprintf(&b, " (short by %s)", by)
		}
		b.WriteString(s.beyond.text())
	}
	if out := a.unusable(s.class); out != "" {
		b.WriteString("; not used: " + out)
	}
	return b.String()
}

func (a *attempt) pinnedReason(s *shortage, each, slot string) string {
	node := a.r.Nodes[s.nodes[0]].Name
	thing, label := "node "+node, s.pin
	if s.class == storage {
		thing = "the volume of " + node
	}
	if s.largest >= 0 {
		label = a.inv.hosts[s.largest].label()
	}
	if why := a.unfit(s); why != "" {
		return fmt.Sprintf("%s is bound to host %s, which %s", thing, label, why)
	}
	text := fmt.Sprintf("%s (%s) is bound to host %s, which has %s free %s", thing, each, label, s.parts.free(), slot)
	if s.beyond.bytes > 0 {
		return text + s.beyond.text()
	}
	return fmt.Sprintf("%s (short by %s)", text, a.shortBy(s.parts))
}

// asked describes one of the nodes or volumes that are short, as its owner knows it. It names a node's
// overhead only of a resource that lacks.
func (a *attempt) asked(s *shortage) string {
	i := slices.IndexFunc(a.r.Nodes, func(n NodeRequest) bool { return !n.Overhead.IsZero() && n.Needs == s.need })
	if i < 0 || s.class == storage {
		return s.parts.needed()
	}
	overhead := a.r.Nodes[i].Overhead
	return s.parts.join(func(p part) string {
		text := quantity(p.of, p.need-overhead[p.resource])
		if overhead[p.resource] > 0 && s.largest >= 0 && p.free < p.need {
			text += " + " + quantity(p.of, overhead[p.resource]) + " overhead"
		}
		return text
	})
}

// shortBy returns how much a host lacks for one more node, and when most is booked there.
func (a *attempt) shortBy(ps parts) string {
	return ps.join(func(p part) string {
		if p.need <= p.free {
			return ""
		}
		text := quantity(p.of, p.need-p.free)
		if at, booked := a.fullest(p.holder, p.resource); booked {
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
		why := h.Unusable
		if why == "" && c == storage {
			why = h.NoDisks
		}
		if why == "" || rolesOf(h)&c.role() == 0 {
			continue
		}
		if len(out) == unusableShownMax {
			more++
			continue
		}
		out = append(out, fmt.Sprintf("%s (%s)", h.label(), why))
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

// quantity returns an amount as text. A negative one counts as 0.
func quantity(of calendar.Info, n int64) string {
	switch {
	case of.Bytes && of.Use == calendar.ByTraffic:
		return bytesize.Text(n) + "/s of " + of.Name
	case of.Bytes:
		return bytesize.Text(n)
	case of.Use == calendar.ByCluster: // the sentence names the identifiers
		return fmt.Sprint(n)
	}
	return of.Count(max(n, 0))
}

// when returns a slot as text, in the zone of its start.
func when(from, until time.Time) string {
	return fmt.Sprintf("from %s to %s", from.Format(moment), until.In(from.Location()).Format(moment))
}

// moment is the format of times in texts. Programs find times by it, and show them in their
// reader's zone.
const moment = "2006-01-02T15:04Z07:00"

// WithMissing returns the text of a shortage with another number of nodes that have no host.
func WithMissing(text string, missing int) string {
	_, rest, _ := strings.Cut(text, " of ")
	if missing == 1 {
		rest = strings.Replace(rest, " have no host", " has no host", 1)
	}
	return fmt.Sprintf("%d of %s", missing, rest)
}
