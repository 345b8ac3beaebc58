package plan

import (
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

const (
	timeOfDay = "15:04"
	oneDay    = 24 * time.Hour
)

// SeriesChange says what one change means for each of several occurrences. It is the only place that decides this.
//
// A start and an end are times of day in the series' zone. A start alone moves an occurrence, and keeps its length. With
// the end api.EndKeep, each occurrence keeps its end. Both may also be given as the new times of the first occurrence. An end
// that this occurrence has already then stands for api.EndKeep.
//
// An occurrence that was moved out of the usual hours of the series keeps its start and its end.
type SeriesChange struct {
	rest api.Change // without start and end
	zone *time.Location

	start, end string // times of day; empty if not given
	keepsEnd   bool
	endDays    *int // from the day of the start to that of the end; nil: as each occurrence has it

	usual dailyHours
	named string // id of the occurrence at which the caller has begun
}

// NewSeriesChange reads a change of some occurrences, the earliest first. from is what the caller has called the first one.
func NewSeriesChange(s model.Series, occurrences []model.Reservation, from string, ch api.Change) (*SeriesChange, error) {
	c := &SeriesChange{rest: ch, zone: Zone(s.Spec.Slot.Zone)}
	c.rest.Start, c.rest.End = nil, nil
	errs := c.rest.Validate()
	if ch.Name != nil {
		errs = append(errs, api.UnusableField("name", *ch.Name, api.Words("each date keeps its name")))
	}
	if ch.Zone != nil {
		errs = append(errs, api.UnusableField("zone", *ch.Zone, api.Words("a series keeps its zone")))
	}
	var first model.Reservation
	if len(occurrences) > 0 {
		first = occurrences[0]
	}
	if first.ID == from || first.Name == from {
		c.named = first.ID
	}
	c.usual = usualHours(occurrences, c.zone)
	if errs = slices.Concat(errs, c.readStart(ch.Start, &first), c.readEnd(ch.End, &first)); len(errs) > 0 {
		return nil, invalid("", errs)
	}
	return c, nil
}

func (c *SeriesChange) readStart(text *string, first *model.Reservation) []api.FieldError {
	if text == nil {
		return nil
	}
	if t, err := time.Parse(timeOfDay, *text); err == nil {
		c.start = t.Format(timeOfDay)
		return nil
	}
	switch t, err := api.ParseTimeIn(*text, c.zone); {
	case err != nil:
		return []api.FieldError{{Field: "start", Value: *text, Want: "a time of day, such as 09:30, in the series' zone"}}
	case c.daysBetween(first.Start, t) != 0:
		return []api.FieldError{{Field: "start", Value: *text, Want: "a time on the same day: only a single date can move to another day"}}
	default:
		c.start = t.In(c.zone).Format(timeOfDay)
		return nil
	}
}

func (c *SeriesChange) readEnd(text *string, first *model.Reservation) []api.FieldError {
	if text == nil {
		return nil
	}
	if c.rest.MovesSlot() {
		return []api.FieldError{{Field: "end", Value: *text, Want: "only one of end, for, extend and shorten"}}
	}
	if t, err := time.Parse(timeOfDay, *text); err == nil {
		c.end = t.Format(timeOfDay)
		return nil
	}
	switch t, err := api.ParseTimeIn(*text, c.zone); {
	case *text == api.EndKeep, err == nil && t.Equal(first.End):
		c.keepsEnd = true
	case err != nil:
		return []api.FieldError{{Field: "end", Value: *text, Want: "a time of day, such as 12:30, in the series' zone; or " + api.EndKeep}}
	default:
		c.end, c.endDays = t.In(c.zone).Format(timeOfDay), new(c.daysBetween(first.Start, t))
	}
	return nil
}

// KeepsOwnHours reports whether the change has a start or an end that an occurrence does not get.
func (c *SeriesChange) KeepsOwnHours(r *model.Reservation) bool {
	return c.start+c.end != "" && r.ID != c.named && !hoursOf(r, c.zone).overlap(c.usual)
}

// Of returns the change of one occurrence. It leaves out the removals and edits of accounts that the occurrence lacks.
func (c *SeriesChange) Of(r *model.Reservation) (api.Change, error) {
	ch := c.rest
	ch.RemoveUsers = slices.DeleteFunc(slices.Clone(ch.RemoveUsers), func(name string) bool { return !r.HasAccount(name) })
	ch.EditUsers = slices.DeleteFunc(slices.Clone(ch.EditUsers), func(e api.UserEdit) bool { return !r.HasAccount(e.Name) })
	if c.KeepsOwnHours(r) {
		return ch, nil
	}
	start, end := r.Start, r.End
	var err error
	if c.start != "" {
		if start, err = c.on(r.Start, 0, c.start); err != nil {
			return ch, err
		}
	}
	if c.end != "" {
		if end, err = c.newEnd(r, start); err != nil {
			return ch, err
		}
	}
	if !start.Equal(r.Start) {
		ch.Start = new(start.Format(time.RFC3339))
	}
	if c.end != "" || c.keepsEnd && ch.Start != nil {
		ch.End = new(end.In(c.zone).Format(time.RFC3339))
	}
	return ch, nil
}

// newEnd returns the end of an occurrence that begins at start.
func (c *SeriesChange) newEnd(r *model.Reservation, start time.Time) (time.Time, error) {
	if c.endDays != nil {
		return c.on(start, *c.endDays, c.end)
	}
	if sameDay, err := c.on(start, 0, c.end); err == nil && sameDay.After(start) && r.End.Sub(r.Start) < oneDay {
		return sameDay, nil
	}
	return c.on(r.End, 0, c.end)
}

// on returns a time of day, some days after the day of t. It refuses a time that the clocks skip.
func (c *SeriesChange) on(t time.Time, days int, clock string) (time.Time, error) {
	at, err := api.ParseTimeIn(c.dayOf(t).AddDate(0, 0, days).Format(time.DateOnly)+"T"+clock, c.zone)
	if err != nil {
		return at, SlotRefusal(err)
	}
	return at, nil
}

// dayOf returns the local day of t as midnight in UTC, where all days are equally long.
func (c *SeriesChange) dayOf(t time.Time) time.Time {
	year, month, day := t.In(c.zone).Date()
	return time.Date(year, month, day, 0, 0, 0, 0, time.UTC)
}

func (c *SeriesChange) daysBetween(a, b time.Time) int {
	return int(c.dayOf(b).Sub(c.dayOf(a)) / oneDay)
}

// dailyHours is a slot without its day.
type dailyHours struct{ afterMidnight, length time.Duration }

func hoursOf(r *model.Reservation, zone *time.Location) dailyHours {
	hour, minute, _ := r.Start.In(zone).Clock()
	return dailyHours{time.Duration(hour)*time.Hour + time.Duration(minute)*time.Minute, r.End.Sub(r.Start)}
}

// overlap reports whether both have a time of day in common.
func (h dailyHours) overlap(o dailyHours) bool {
	later := (o.afterMidnight - h.afterMidnight + oneDay) % oneDay
	return later < h.length || oneDay-later < o.length
}

// usualHours returns the hours that most occurrences have. Of equally frequent ones it returns those that get there first.
func usualHours(occurrences []model.Reservation, zone *time.Location) (usual dailyHours) {
	counts := map[dailyHours]int{}
	for i := range occurrences {
		h := hoursOf(&occurrences[i], zone)
		if counts[h]++; counts[h] > counts[usual] {
			usual = h
		}
	}
	return usual
}
