package webui

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/internal/lack"
)

// courseCard is a course at a glance.
type courseCard struct {
	api.Course
	Now       clusterCard // of the current date
	Rhythm    string      // when its dates are; empty for a single cluster
	NextDay   string      // of the current date
	NextStart string      // that day with the hour
	Open      string      // address of the visitor's workspace, while it can be used
}

func courseCardOf(c api.Course, v *visit) courseCard {
	card := courseCard{Course: c, Now: cardOf(c.Current, v.Now), Rhythm: rhythmOf(c, v), NextDay: courseDay(c.Current.Start, v.Zone, v.Now)}
	card.NextStart = card.NextDay + " " + c.Current.Start.In(v.Zone).Format(timeOfDay)
	if (card.Now.Left > 0 || c.Opening != nil) && c.Account != "" && v.Acts(c.Project) {
		card.Open = "/w/" + api.WorkspaceID(c.ID, c.Account)
	}
	return card
}

// Label is what people call the course.
func (c courseCard) Label() string { return cmp.Or(c.Title, c.Name) }

// Troubles returns the conditions of the current date that call for a look.
func (c courseCard) Troubles() []api.Condition {
	return slices.DeleteFunc(slices.Clone(c.Current.Conditions), func(x api.Condition) bool { return x.Type == conditionMoved })
}

// Alarms returns the troubles that the overview shows. It leaves out a lack that vcn may still mend by moving the booking.
func (c courseCard) Alarms(now time.Time) []api.Condition {
	return slices.DeleteFunc(c.Troubles(), func(x api.Condition) bool {
		return x.Type == conditionMissing && now.Before(lack.Alarm(x.Since, c.Current.Provision))
	})
}

// Several is true of a series.
func (c courseCard) Several() bool { return c.Current.Series != "" }

// Page is the address of the course's page, or of its only cluster's.
func (c courseCard) Page() string {
	if c.Several() || c.Access.Lingers || c.Opening != nil {
		return "/courses/" + c.ID
	}
	return "/clusters/" + c.ID
}

// Size counts the people, and the dates or the workers.
func (c courseCard) Size() string {
	switch {
	case c.Each:
		return fmt.Sprintf("%s, each with a cluster of %s", persons(c.People), count(c.Now.Workers, "worker"))
	case !c.Several():
		return persons(c.People) + " · " + count(c.Now.Workers, "worker")
	case c.Left == c.Total || c.Left == 0:
		return persons(c.People) + " · " + count(c.Total, "date")
	}
	return fmt.Sprintf("%s · %d of %s left", persons(c.People), c.Left, count(c.Total, "date"))
}

// persons is a number of people.
func persons(n int) string {
	if n == 1 {
		return "1 person"
	}
	return fmt.Sprintf("%d people", n)
}

// courseHours says from when to when a date lasts, without its first day.
func courseHours(d api.CourseDate, zone *time.Location) string {
	if length := d.End.Sub(d.Start); length >= daily {
		return d.Start.In(zone).Format(timeOfDay) + " for " + wording.Span(length)
	}
	return d.Start.In(zone).Format(timeOfDay) + " to " + d.End.In(zone).Format(timeOfDay)
}

// rhythmOf says when the dates of a series are, as in "Tuesdays, 10:00 to 12:00". It goes by most of the
// dates that are left, because the rule does not know of changes, or of the visitor's zone.
func rhythmOf(c api.Course, v *visit) string {
	hours, days := map[string]int{}, map[time.Weekday]int{}
	for _, d := range c.Dates {
		if d.Left() {
			hours[courseHours(d, v.Zone)]++
			days[(d.Start.In(v.Zone).Weekday()+6)%7]++ // Monday first
		}
	}
	if c.Repeat == "" || len(hours) == 0 {
		return ""
	}
	rule := map[string]string{"INTERVAL": "1"}
	for part := range strings.SplitSeq(strings.TrimPrefix(strings.ToUpper(c.Repeat), "RRULE:"), ";") {
		key, value, _ := strings.Cut(strings.TrimSpace(part), "=")
		rule[key] = value
	}
	var names []string
	for _, day := range commonest(days, strings.Count(rule["BYDAY"], ",")+1) {
		names = append(names, ((day+1)%7).String()+"s")
	}
	when := strings.Join(names, ", ")
	if i := strings.LastIndex(when, ", "); i >= 0 {
		when = when[:i] + " and " + when[i+2:]
	}
	switch freq, every := rule["FREQ"], rule["INTERVAL"]; {
	case freq == "HOURLY" || rule["BYHOUR"] != "":
		return ""
	case freq == "WEEKLY" && every != "1":
		when += ", every " + every + " weeks"
	case freq == "WEEKLY" || freq == "DAILY" && rule["BYDAY"] != "":
	case every == "1":
		when = map[string]string{"DAILY": "Daily", "MONTHLY": "Monthly", "YEARLY": "Yearly"}[freq]
	default:
		when = "Every " + every + map[string]string{"DAILY": " days", "MONTHLY": " months", "YEARLY": " years"}[freq]
	}
	return when + ", " + commonest(hours, 1)[0]
}

// commonest returns the n keys with the largest counts, in their own order.
func commonest[K cmp.Ordered](counts map[K]int, n int) []K {
	keys := slices.Sorted(maps.Keys(counts))
	slices.SortStableFunc(keys, func(a, b K) int { return cmp.Compare(counts[b], counts[a]) })
	return slices.Sorted(slices.Values(keys[:min(n, len(keys))]))
}
