package api

import (
	"fmt"
	"strconv"
	"time"
)

// Bounds of a quota. In a period the highest amount stands for no limit, because none means the usual one.
const (
	QuotaPeriodsMax = 32
	quotaCountMax   = 1 << 30 // cores or clusters
	quotaBytesMax   = 1 << 60
)

// Quota is what a project may hold at one instant. A limit that is left out is no limit.
type Quota struct {
	Cores    *int          `json:"cores,omitempty" doc:"of all nodes together"`
	Memory   *Quantity     `json:"memory,omitempty" doc:"of all nodes together"`
	Storage  *Quantity     `json:"storage,omitempty" doc:"of nodes' disks, parked disks and data volumes together"`
	Clusters *int          `json:"clusters,omitempty"`
	Devices  Devices       `json:"devices,omitempty" doc:"by pool, such as {a100: 4}"`
	Longest  string        `json:"longest,omitempty" doc:"length of one slot, such as 30d"`
	Ahead    string        `json:"ahead,omitempty" doc:"how far ahead a slot may start, such as 180d"`
	Periods  []QuotaPeriod `json:"periods,omitempty" doc:"times with other limits; they do not overlap"`
}

// QuotaPeriod is a named time with other limits. A limit that is left out is that of the quota.
type QuotaPeriod struct {
	Name     string    `json:"name"`
	From     string    `json:"from" doc:"a date (UTC) or RFC 3339"`
	Until    string    `json:"until" doc:"the first date (UTC) or instant that is no longer in the period"`
	Cores    *int      `json:"cores,omitempty"`
	Memory   *Quantity `json:"memory,omitempty"`
	Storage  *Quantity `json:"storage,omitempty"`
	Clusters *int      `json:"clusters,omitempty"`
	Devices  Devices   `json:"devices,omitempty"`
}

// Held says what a project holds of one resource that a quota can limit.
type Held struct {
	Resource  string    `json:"resource" doc:"cores, memory, storage, clusters or device:POOL; memory and storage count bytes"`
	Now       int64     `json:"now" doc:"a cluster counts from the start of its slot"`
	Limit     *int64    `json:"limit,omitempty" doc:"the quota now; absent: no limit"`
	Peak      int64     `json:"peak" doc:"the most that is held at any instant from now on"`
	PeakAt    time.Time `json:"peakAt,omitzero" doc:"the first such instant; absent if that is now"`
	PeakLimit *int64    `json:"peakLimit,omitempty" doc:"the quota at that instant; absent: no limit"`
}

// Text returns an amount of the resource with its limit, such as "8GiB of 256GiB".
func (h Held) Text(n int64, limit *int64) Text {
	switch bytes := h.Resource == "memory" || h.Resource == "storage"; {
	case limit != nil && *limit != quotaBytesMax && (bytes || *limit != quotaCountMax):
		return Textf("%s of %s", h.Text(n, nil), h.Text(*limit, nil))
	case bytes:
		return Quantity(n).Text()
	}
	return Number(n)
}

// Span returns the first instant of the period, and the first one after it. A time that cannot be read is zero.
func (p QuotaPeriod) Span() (from, until time.Time) { return periodTime(p.From), periodTime(p.Until) }

// normalPeriodTime returns any time that ParseTime reads as periodTime reads it.
func normalPeriodTime(text string) string {
	if t, err := ParseTime(text); err == nil {
		return t.Format(time.RFC3339Nano)
	}
	return text
}

func periodTime(text string) time.Time {
	for _, layout := range []string{time.DateOnly, time.RFC3339} {
		if t, err := time.Parse(layout, text); err == nil && t.Year() >= 2000 && t.Year() < 2200 {
			return t.UTC()
		}
	}
	return time.Time{}
}

// Base returns the limits that hold outside of the periods, as a period without name and times.
func (q Quota) Base() QuotaPeriod {
	return QuotaPeriod{Cores: q.Cores, Memory: q.Memory, Storage: q.Storage, Clusters: q.Clusters, Devices: q.Devices}
}

// Unlimited reports whether the quota limits nothing.
func (q Quota) Unlimited() bool {
	return q.Base() == QuotaPeriod{} && q.Longest == "" && q.Ahead == "" && len(q.Periods) == 0
}

func (q Quota) validate(c *checker, at string) {
	c.quotaAmounts(at, q.Base())
	if q.Longest != "" {
		c.length(at+".longest", q.Longest, SlotLengthMin, SlotLengthMax, "a length from 1m to 5y, such as 30d")
	}
	if q.Ahead != "" {
		c.length(at+".ahead", q.Ahead, time.Hour, 10*year, "a length from 1h to 10y, such as 180d")
	}
	if len(q.Periods) > QuotaPeriodsMax {
		c.bad(at+".periods", strconv.Itoa(len(q.Periods)), fmt.Sprintf("at most %d periods", QuotaPeriodsMax))
		return
	}
	for i, p := range q.Periods {
		c.quotaPeriod(fmt.Sprintf("%s.periods[%d]", at, i), p, q.Periods[:i])
	}
}

func (c *checker) quotaAmounts(at string, p QuotaPeriod) {
	if p.Cores != nil {
		c.number(at+".cores", *p.Cores, 0, quotaCountMax)
	}
	if p.Memory != nil {
		c.quantity(at+".memory", *p.Memory, 0, quotaBytesMax)
	}
	if p.Storage != nil {
		c.quantity(at+".storage", *p.Storage, 0, quotaBytesMax)
	}
	if p.Clusters != nil {
		c.number(at+".clusters", *p.Clusters, 0, quotaCountMax)
	}
	c.devices(at+".devices", p.Devices, 0, quotaCountMax)
}

// quotaPeriod checks a period, and compares it with those that are listed before it.
func (c *checker) quotaPeriod(at string, p QuotaPeriod, before []QuotaPeriod) {
	const wantTime = "a date such as 2027-03-01, or a time such as 2027-03-01T08:00:00+01:00"
	if !nameShape.MatchString(p.Name) {
		c.bad(at+".name", p.Name, wantName)
	}
	c.quotaAmounts(at, p)
	if p == (QuotaPeriod{Name: p.Name, From: p.From, Until: p.Until}) {
		c.bad(at, p.Name, "a limit of cores, memory, storage, clusters or devices")
	}
	from, until := p.Span()
	switch {
	case from.IsZero():
		c.bad(at+".from", p.From, wantTime)
		return
	case until.IsZero():
		c.bad(at+".until", p.Until, wantTime)
		return
	case !until.After(from):
		c.bad(at+".until", p.Until, "a time after "+p.From)
		return
	}
	for _, o := range before {
		if o.Name == p.Name {
			c.bad(at+".name", p.Name, "a name that no other period has")
		}
		if oFrom, oUntil := o.Span(); !oFrom.IsZero() && from.Before(oUntil) && oFrom.Before(until) {
			c.bad(at, p.Name, fmt.Sprintf("a time outside of the period %s, which lasts from %s until %s", o.Name, o.From, o.Until))
		}
	}
}
