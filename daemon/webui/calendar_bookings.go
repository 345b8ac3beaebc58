package webui

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/wording"
)

// lanesMax bounds the rows of bookings. The chart of the free room and the table have all.
const lanesMax = 6

// booking is a reservation, the reservations of a series that run side by side, or a held offer.
type booking struct {
	Title, Project string
	Start, End     time.Time
	Kind           string // running, booked, unsure or over: it decides the colour
	State          string // in words
	Size           string // such as 12 workers
	When, Hours    string // with its day, and without
	URL            string
	Moves, Extends bool // a drag can change its start, its end
	course         string
	courseURL      string
	reservations   []string // their ids
	other          bool     // of a project that the visitor sees only as an operator

	X, Y, Width, Height string // where it is drawn
}

// lane is the row of one course or cluster.
type lane struct {
	Title, Note, URL string
	Other            bool
	Side             string // middle or late, if a title above the row is nearer to its first bar there
	Bookings         []booking
}

// bookingsOf returns what the calendar draws between two times: the visitor's own first, each by start.
func bookingsOf(d calendarData, s scale, v *visit) []booking {
	var out []booking
	last := map[string]int{} // the latest booking of each series
	for _, r := range d.classes.Slots {
		if i, ok := last[r.Series]; ok && r.Start.Before(out[i].End) {
			b := &out[i]
			b.reservations = append(b.reservations, r.ID)
			b.Size, b.URL, b.Moves, b.Extends = count(len(b.reservations), "cluster"), b.courseURL, false, false
			if r.End.After(b.End) {
				b.End = r.End
			}
			continue
		}
		if r.Series != "" {
			last[r.Series] = len(out)
		}
		out = append(out, bookingOf(r, v.Operator() || slices.Contains(d.classes.Changeable, r.ID)))
	}
	for _, o := range d.offers {
		for _, p := range o.Parts {
			b := booking{Title: cmp.Or(o.Name, "Offer"), Project: o.Project, Start: p.Start, End: p.End, Kind: "unsure", State: "offer",
				Size: count(o.Workers, "worker"), URL: "/offers", course: o.ID, courseURL: "/offers"}
			if o.Expires != nil {
				b.State = "offer, held until " + wording.Clock(*o.Expires, v.Zone, v.Now)
			}
			out = append(out, b)
		}
	}
	out = slices.DeleteFunc(out, func(b booking) bool { return !b.End.After(s.from) || !b.Start.Before(s.until) })
	own := v.person().Projects
	for i := range out {
		b := &out[i]
		b.When, b.Hours = slotText(b.Start, b.End, v), b.Start.In(v.Zone).Format("15:04")+"–"+b.End.In(v.Zone).Format("15:04")
		if b.End.Sub(b.Start) >= daily {
			b.Hours = wording.Span(b.End.Sub(b.Start))
		}
		b.other = len(own) > 0 && !slices.ContainsFunc(own, func(m api.Membership) bool { return m.Project == b.Project })
	}
	slices.SortStableFunc(out, func(a, b booking) int {
		return cmp.Or(trueFirst(!a.other, !b.other), a.Start.Compare(b.Start))
	})
	return out
}

func bookingOf(r api.CalendarSlot, mayChange bool) booking {
	page := "/clusters/" + url.PathEscape(r.ID)
	b := booking{Title: cmp.Or(r.Title, r.Name), Project: r.Project, Start: r.Start, End: r.End, Kind: "over", State: stateWord(r.State),
		Size: count(r.Workers, "worker"), URL: page, course: r.ID, courseURL: page, reservations: []string{r.ID}}
	if r.Series != "" {
		b.course, b.courseURL = r.Series, "/courses/"+url.PathEscape(r.Series)
	}
	switch r.State {
	case api.StateReady, api.StateActive:
		b.Kind = "running"
	case api.StateBooked, api.StateProvisioning:
		b.Kind = "booked"
	case api.StateWaitlisted:
		b.Kind = "unsure"
	}
	if mayChange && b.Kind != "over" {
		b.URL, b.Moves, b.Extends = "/calendar/"+url.PathEscape(r.ID), moves(r.State), true
	}
	return b
}

// slotText says from when to when, and names a day only once.
func slotText(start, end time.Time, v *visit) string {
	start, end = start.In(v.Zone), end.In(v.Zone)
	from := wording.Clock(start, v.Zone, v.Now)
	if midnightOf(start).Equal(midnightOf(v.Now.In(v.Zone))) {
		from = "today " + from
	}
	switch {
	case midnightOf(start).Equal(midnightOf(end)):
		return from + " to " + end.Format("15:04")
	case midnightOf(end).Equal(midnightOf(v.Now.In(v.Zone))):
		return from + " to today " + end.Format("15:04")
	}
	return from + " to " + wording.Clock(end, v.Zone, v.Now)
}

// lanesOf gives each course a row. If there are too many, those that start next go first, and those that are over last.
// It counts the bookings for which there is no row.
func lanesOf(list []booking, s scale, v *visit) (lanes []lane, left int) {
	shown := map[string]bool{}
	for _, b := range slices.SortedStableFunc(slices.Values(list), func(a, b booking) int {
		return cmp.Or(trueFirst(!a.other, !b.other), trueFirst(a.Kind != "over", b.Kind != "over"), trueFirst(a.Kind != "running", b.Kind != "running"))
	}) {
		if len(shown) < lanesMax {
			shown[b.course] = true
		}
	}
	rows := map[string]int{}
	for _, b := range list {
		if !shown[b.course] {
			left++
			continue
		}
		i, ok := rows[b.course]
		if !ok {
			i = len(lanes)
			rows[b.course], lanes = i, append(lanes, lane{Title: b.Title, URL: b.courseURL, Other: b.other,
				Side: []string{"", "middle", "late"}[min(int(s.at(b.Start))/33, 2)]})
		}
		b.X, b.Y, b.Width, b.Height = percent(s.at(b.Start)), "0", percent(max(s.at(b.End)-s.at(b.Start), 0.5)), "100%"
		lanes[i].Bookings = append(lanes[i].Bookings, b)
	}
	for i := range lanes {
		lanes[i].Note = laneNote(lanes[i].Bookings, v)
	}
	return lanes, left
}

// laneNote says when the bookings of a row are, so that bars need no room for it.
func laneNote(list []booking, v *visit) string {
	next := slices.IndexFunc(list, func(b booking) bool { return b.End.After(v.Now) })
	b := list[max(next, 0)]
	note := b.When
	switch {
	case len(list) > 1 && next >= 0:
		note = fmt.Sprintf("%d dates, next %s", len(list), b.When)
	case len(list) > 1:
		note = fmt.Sprintf("%d dates", len(list))
	case b.Kind != "booked":
		note += ", " + b.State
	}
	if b.Project != v.Token.Project {
		note = b.Project + ": " + note
	}
	return note
}
