package api

import (
	"fmt"
	"time"
)

// Limits and defaults of requests for offers, parking, feeds and policy.
const (
	HoldMax          = time.Hour
	OfferShapesMax   = 8
	OfferAhead       = 30 * day // how far offers look if nobody says
	FeedLifeMin      = day
	FeedLifeMax      = 10 * year
	PolicyHoldsMax   = 100
	PolicySeriesMax  = SeriesDatesMax
	PolicyWaitMax    = 1000
	PolicyParkedMax  = 1024 * TiB
	defaultHold      = "10m"
	defaultFeedLife  = "1y"
	defaultHoldMax   = "1h"
	defaultParkMax   = "90d"
	defaultHoldsMax  = 10
	defaultSeriesMax = 100
	defaultWaitMax   = 20

	wantHold     = "0s to 1h, such as 10m"
	wantFeedLife = "1d to 10y, such as 1y"
)

// Defaults fills in the specification's defaults, the hold, and of each other
// shape what it leaves out, which is as in the first group.
func (r OfferRequest) Defaults() OfferRequest {
	r.Spec = r.Spec.Defaults()
	if r.Hold == "" {
		r.Hold = defaultHold
	}
	var first NodeShape
	if len(r.Spec.Workers) > 0 {
		first = r.Spec.Workers[0].NodeShape
	}
	shapes := r.Shapes
	r.Shapes = nil
	for _, s := range shapes {
		r.Shapes = append(r.Shapes, s.or(first))
	}
	return r
}

// Validate checks a request for offers after Defaults.
func (r OfferRequest) Validate() []FieldError {
	var c checker
	for _, e := range r.Spec.Validate() {
		c.add(e.At("spec." + e.Field))
	}
	slot, slotErrs := r.Spec.Slot.parse()
	if r.Spec.Slot.Repeat != "" {
		c.unusable("spec.slot.repeat", r.Spec.Slot.Repeat, "offers are for one slot")
	}
	if len(r.Spec.Each) > 0 {
		c.unusable("spec.each", fmt.Sprintf("%d people", len(r.Spec.Each)), "offers are for one cluster")
	}
	if len(slotErrs) == 0 {
		r.ranges(&c, slot)
	}
	total := 0
	for _, g := range r.Spec.Workers {
		if g.RunsJobs() {
			total += min(max(g.Count, 0), WorkersMax)
		}
	}
	c.number("workersMin", r.WorkersMin, 0, min(total, WorkersMax))
	if len(r.Shapes) > OfferShapesMax {
		c.bad("shapes", fmt.Sprintf("%d shapes", len(r.Shapes)), fmt.Sprintf("at most %d", OfferShapesMax))
	} else {
		for i, s := range r.Shapes {
			c.shape(fmt.Sprintf("shapes[%d]", i), s)
		}
	}
	c.length("hold", r.Hold, 0, HoldMax, wantHold)
	return c.errs
}

// ranges checks the shortest length and the latest start against the slot.
func (r OfferRequest) ranges(c *checker, slot parsedSlot) {
	length := slot.length
	if length == 0 && !slot.asap {
		length = slot.end.Sub(slot.start)
	}
	if r.LengthMin != "" {
		d, err := ParseDuration(r.LengthMin)
		switch {
		case err != nil:
			c.bad("lengthMin", r.LengthMin, wantOf(err))
		case d < SlotLengthMin:
			c.bad("lengthMin", r.LengthMin, "at least 1m")
		case length > 0 && d > length:
			c.bad("lengthMin", r.LengthMin, "at most the slot's own length, "+FormatDuration(length))
		}
	}
	if r.Latest == "" {
		return
	}
	latest, err := ParseTimeIn(r.Latest, slot.zone)
	switch {
	case err != nil:
		c.bad("latest", r.Latest, wantOf(err))
	case r.Spec.Slot.Latest != "":
		c.want("latest", r.Latest, "only one latest start; the specification has %s already", Stored(r.Spec.Slot.Latest))
	case !slot.asap && latest.Before(slot.start):
		c.bad("latest", r.Latest, "a time that is not before the start, "+r.Spec.Slot.Start)
	case slot.asap && slot.length == 0:
		c.add(latestWithEnd("latest", r.Latest))
	}
}

// Window is when offers may start, at the moment now, of a request that is
// valid and has its defaults: its Latest is never zero, and with a length. Where
// the slot is from asap to a fixed end, the length is what is left of it now.
// Errors are FieldErrors, as of ResolveWindow.
func (r OfferRequest) Window(now time.Time) (Window, error) {
	w, err := r.Spec.ResolveWindow(now)
	if err != nil {
		return Window{}, err
	}
	if w.Length == 0 {
		w.Length, w.End = w.End.Sub(w.Earliest), time.Time{}
	}
	switch {
	case r.Latest != "":
		slot, _ := r.Spec.Slot.parse()
		if w.Latest, err = ParseTimeIn(r.Latest, slot.zone); err != nil {
			return Window{}, FieldError{Field: "latest", Value: r.Latest, Want: wantOf(err)}
		}
		w.Latest = w.Latest.Truncate(time.Second)
	case r.Spec.Slot.Latest == "":
		w.Latest = w.Earliest.Add(OfferAhead)
	}
	switch {
	case w.Latest.Before(w.Earliest):
		return Window{}, FieldError{Field: "latest", Value: r.Latest, Want: "a time to come (it is " + now.UTC().Format(time.RFC3339) + " now)"}
	case w.Latest.Sub(now) > SlotAheadMax && r.Latest != "":
		return Window{}, FieldError{Field: "latest", Value: r.Latest, Want: "at most 10 years ahead"}
	}
	return w, nil
}

// Shortest is the shortest length that would do of a slot of this length.
func (r OfferRequest) Shortest(length time.Duration) time.Duration {
	if d := mustDuration(r.LengthMin); d > 0 {
		return min(d, length)
	}
	return length
}

// HoldFor is how long the offers are held, of a valid request with defaults.
func (r OfferRequest) HoldFor() time.Duration { return mustDuration(r.Hold) }

// Defaults fills in how long volumes are kept.
func (r ParkRequest) Defaults() ParkRequest {
	if r.For == "" {
		r.For = defaultPark
	}
	return r
}

// Validate checks a request to park after Defaults.
func (r ParkRequest) Validate() []FieldError {
	var c checker
	c.length("for", r.For, ParkMin, ParkMax, wantPark)
	return c.errs
}

// Defaults fills in the life of the address.
func (r FeedRequest) Defaults() FeedRequest {
	if r.For == "" {
		r.For = defaultFeedLife
	}
	return r
}

// Validate checks a request for a feed after Defaults.
func (r FeedRequest) Validate() []FieldError {
	var c checker
	if r.Project != "" && !nameShape.MatchString(r.Project) {
		c.bad("project", r.Project, wantName)
	}
	c.length("for", r.For, FeedLifeMin, FeedLifeMax, wantFeedLife)
	return c.errs
}

// The bounds and the default of Policy.RecordsMax.
const (
	PolicyRecordsMin     = MiB
	PolicyRecordsDefault = 32 * MiB
	PolicyRecordsMax     = 4 * GiB
)

// DefaultPolicy returns the policy of a site whose operator has set nothing.
func DefaultPolicy() Policy {
	return Policy{
		HoldMax: defaultHoldMax, HoldsMax: defaultHoldsMax, ParkMax: defaultParkMax, SeriesMax: defaultSeriesMax, WaitMax: defaultWaitMax,
		RecordsMax: PolicyRecordsDefault,
		OS:         OSDebian13, FreshImages: "30d", PatchWithin: "14d",
		Placement: PlacementSpread, NewPeers: NewPeersAllowed,
		IdleAfter: "0s", LapseAfter: "180d", LapseOf: LapseOfProvider,
		KeepDeleted: FormatDuration(KeepDeletedDefault),
		Snapshots:   Schedule{Every: "1d", Keep: 3}, Backups: Schedule{Every: "1d", Keep: 7}, ScheduleAfter: "3d",
		ExtraFor: "2d", KeepFree: "10%",
	}
}

// The values of Policy.LapseOf.
const (
	LapseOfProvider = "provider"
	LapseOfAll      = "all"
)

// Defaults fills in what cannot be nothing. Numbers of holds and of those that
// wait can be 0: to keep what a text leaves out, read it with ReadStrict into
// the policy that holds now, or into DefaultPolicy.
func (p Policy) Defaults() Policy {
	if p.HoldMax == "" {
		p.HoldMax = defaultHoldMax
	}
	if p.ParkMax == "" {
		p.ParkMax = defaultParkMax
	}
	if p.SeriesMax == 0 {
		p.SeriesMax = defaultSeriesMax
	}
	if p.RecordsMax == 0 {
		p.RecordsMax = PolicyRecordsDefault
	}
	return p
}

// Validate checks a policy after Defaults.
func (p Policy) Validate() []FieldError {
	var c checker
	c.length("holdMax", p.HoldMax, 0, HoldMax, wantHold)
	c.number("holdsMax", p.HoldsMax, 0, PolicyHoldsMax)
	c.length("parkMax", p.ParkMax, ParkMin, ParkMax, wantPark)
	c.quantity("parkBytes", p.ParkBytes, 0, PolicyParkedMax)
	c.number("seriesMax", p.SeriesMax, 1, PolicySeriesMax)
	c.number("waitMax", p.WaitMax, 0, PolicyWaitMax)
	c.quantity("dataBytes", p.DataBytes, 0, PolicyVolumesMax)
	if p.RecordsMax != 0 { // 0 is the default
		c.quantity("recordsMax", p.RecordsMax, PolicyRecordsMin, PolicyRecordsMax)
	}
	c.system("os", p.OS)
	c.nodeLimits("limits", p.Limits)
	c.idleAfter(p.IdleAfter)
	c.lapseAfter(p.LapseAfter)
	if p.LapseOf != "" && p.LapseOf != LapseOfProvider && p.LapseOf != LapseOfAll {
		c.bad("lapseOf", p.LapseOf, LapseOfProvider+" or "+LapseOfAll)
	}
	c.siteSchedules(p)
	c.standingPolicies(p)
	if p.Placement != "" && p.Placement != PlacementSpread && p.Placement != PlacementPack {
		c.bad("placement", p.Placement, PlacementSpread+" or "+PlacementPack)
	}
	if p.NewPeers != "" && p.NewPeers != NewPeersAllowed && p.NewPeers != NewPeersBarred {
		c.bad("newPeers", p.NewPeers, NewPeersAllowed+" or "+NewPeersBarred)
	}
	if p.KeepDeleted != "" {
		c.length("keepDeleted", p.KeepDeleted, 0, KeepDeletedMax, "0s to 90d, such as 3d")
	}
	if p.FreshImages != "" {
		if d, err := ParseDuration(p.FreshImages); err != nil || d != 0 && (d < FreshMin || d > FreshMax) {
			c.bad("freshImages", p.FreshImages, wantFresh)
		}
	}
	return c.errs
}
