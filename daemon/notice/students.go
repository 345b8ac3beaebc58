package notice

import (
	"fmt"
	"math"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// courseKnownAfter is the age of a booking from which its students are assumed to know of it, even without a link.
const courseKnownAfter = day

// ToStudents returns the addresses from a class list that are told of an added, moved or cancelled occurrence, and their text.
// The text has no words that a person chose but the course's name, because nobody has verified these addresses.
func (n *Notice) ToStudents() (to []string, text string) {
	r := &n.Cluster
	if r.ID == "" || r.Opens != "" {
		return nil, ""
	}
	if text = n.studentText(); text == "" {
		return nil, ""
	}
	anyMayKnow := n.hasLostLinks()
	for _, u := range n.classList() {
		if u.Person.Mail != "" && (anyMayKnow || n.knowsCourse(u)) && !n.requestedBy(u.Person.Mail) {
			to = append(to, u.Person.Mail)
		}
	}
	return to, text
}

// studentText returns "" unless the event adds, moves or cancels an occurrence. It is also "" if a later request has undone
// that already.
func (n *Notice) studentText() string {
	r := &n.Cluster
	name, start := n.v.CourseName(r.Course()), localTime(r.Start, n.Zone())
	switch {
	case n.Kind == kindCancelled && n.v.IsRebooked(r):
		return ""
	case n.Kind == kindCancelled:
		return fmt.Sprintf("%s: a date is cancelled\nCancelled: %s.", name, start)
	case n.addsOccurrence():
		return fmt.Sprintf("%s: a date is booked\nTakes place: %s.", name, start)
	}
	ends := ""
	if _, changed := n.formerTime("end", r.End); changed {
		ends = " It ends on " + localTime(r.End, n.Zone()) + "."
	}
	if was, changed := n.formerTime("start", r.Start); changed {
		return fmt.Sprintf("%s: a date has moved\nMoved from %s to %s.%s", name, localTime(was, n.Zone()), start, ends)
	}
	if ends != "" && r.State == api.StateBooked { // those in a running cluster read it there
		return fmt.Sprintf("%s: a date has other hours\nIt begins on %s, as before.%s", name, start, ends)
	}
	return ""
}

// addsOccurrence reports whether the event books a further occurrence of an existing series.
func (n *Notice) addsOccurrence() bool {
	r := &n.Cluster
	s, _ := n.v.Series(r.Series)
	isAddition := s.Spec.Slot.Repeat != "" && r.Created.After(s.Created) && n.Time.Equal(r.Created)
	return n.Kind == kindBooked && isAddition && r.Live()
}

// formerTime returns the value of a time before the event, and reports whether it differs from the present one.
func (n *Notice) formerTime(field string, now time.Time) (was time.Time, changed bool) {
	i := slices.IndexFunc(n.Changes, func(c model.FieldChange) bool { return c.Field == field })
	if i < 0 {
		return was, false
	}
	was, err := time.Parse(time.RFC3339, n.Changes[i].From)
	return was, err == nil && !was.Equal(now.Truncate(time.Second))
}

// classList returns the accounts of the occurrence. A cancelled one may have lost them. Another one then stands for it.
func (n *Notice) classList() []api.User {
	if !n.Cluster.Trimmed {
		return n.Cluster.Spec.Users
	}
	for _, r := range slices.Backward(n.v.Course(n.Cluster.Series).Dates) {
		if !r.Trimmed {
			return r.Spec.Users
		}
	}
	return nil
}

// knowsCourse reports whether a student is likely to know of the course. So a teacher can correct a new booking quietly.
func (n *Notice) knowsCourse(u api.User) bool {
	l, hasLink := n.v.Link(n.Cluster.Course(), u.Name)
	if hasLink && (l.Used || l.Mail.State == api.LinkMailed) {
		return true
	}
	booked := n.Cluster.Created
	if s, ok := n.v.Series(n.Cluster.Series); ok {
		booked = s.Created
	}
	return n.Time.Sub(booked) >= courseKnownAfter
}

// hasLostLinks reports whether the course had personal links, and has no occurrence left. The links are deleted with
// the last occurrence, so the state no longer says who has used one.
func (n *Notice) hasLostLinks() bool {
	course := n.Cluster.Course()
	if len(n.v.Dates(course)) > 0 {
		return false
	}
	createsLinks := func(e model.Event) bool { return e.Kind == kindLinksCreated }
	return slices.ContainsFunc(n.v.Course(course).Dates, func(r *model.Reservation) bool {
		return slices.ContainsFunc(n.v.Events(0, math.MaxInt, r.ID), createsLinks)
	})
}

func localTime(t time.Time, zone string) string {
	place, err := time.LoadLocation(zone)
	if err != nil {
		place = time.UTC
	}
	return t.In(place).Format("Monday, 2 January 2006, 15:04 MST")
}
