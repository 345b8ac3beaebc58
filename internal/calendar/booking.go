package calendar

import (
	"cmp"
	"math"
	"slices"
	"time"
)

// IdentifiersHost is the ID of a pseudo host of which every cluster books one set of identifiers
// (VLAN, subnet, public address). Its capacity bounds how many clusters exist at once.
const IdentifiersHost = "*"

// Booking holds amounts of one holder from From until just before Until.
type Booking struct {
	Host        string // ID of the holder: a host, or something else with a capacity, such as a stock
	Owner       string // ID of a reservation or a hold; empty in a plan
	From, Until time.Time
	Amounts
}

// Held returns what the booking holds. A negative amount counts as 0.
func (b *Booking) Held() Amounts { return b.Max(Amounts{}) }

// Times outside of the years YearMin-YearMax have no instant of their own.
const YearMin, YearMax = 1700, 2200

var (
	secondMin = time.Date(YearMin, 1, 1, 0, 0, 0, 0, time.UTC).Unix()
	secondMax = time.Date(YearMax+1, 1, 1, 0, 0, 0, 0, time.UTC).Unix()
)

// Instant returns t in Unix nanoseconds. Times before YearMin and after YearMax become the smallest
// and the largest int64.
func Instant(t time.Time) int64 {
	switch s := t.Unix(); {
	case s < secondMin:
		return math.MinInt64
	case s >= secondMax:
		return math.MaxInt64
	}
	return t.UnixNano()
}

// Beyond returns wanted minus held, for each host, instant and resource. Where held is more,
// nothing is left. The result is in the order of hosts and times.
func Beyond(wanted, held []Booking) []Booking {
	type pair struct{ wanted, held []*Booking }
	byHost := map[string]*pair{}
	of := func(host string) *pair {
		p := byHost[host]
		if p == nil {
			p = &pair{}
			byHost[host] = p
		}
		return p
	}
	for i := range wanted {
		p := of(wanted[i].Host)
		p.wanted = append(p.wanted, &wanted[i])
	}
	for i := range held {
		p := of(held[i].Host)
		p.held = append(p.held, &held[i])
	}
	var out []Booking
	for host, p := range byHost { // sorted below
		more := combine(Sum(p.wanted...), Sum(p.held...), func(w, h Amounts) Amounts { return w.Minus(h).Max(Amounts{}) })
		out = append(out, more.Bookings(host, "")...)
	}
	slices.SortFunc(out, func(a, b Booking) int { return cmp.Or(cmp.Compare(a.Host, b.Host), a.From.Compare(b.From)) })
	return out
}
