package control

import (
	"time"

	"vcn/api"
	"vcn/internal/caller"
)

// Calendar returns what is held of each host in [from, until), and what is free. Zero times mean
// now and a week from then. Of projects that the caller may not see, it tells only amounts.
// project, if not empty, chooses whose slots are listed.
func (c *Control) Calendar(who caller.Caller, from, until time.Time, project string) (api.Calendar, error) {
	out, err := c.planner.Calendar(from, until, project, who.Sees, c.now())
	return out, problem(err)
}

// BriefCalendar returns a Calendar that has only the hosts. It is the same for all callers.
func (c *Control) BriefCalendar(from, until time.Time) (api.Calendar, error) {
	out, err := c.planner.BriefCalendar(from, until, c.now())
	return out, problem(err)
}

// Overview returns a calendar that does not grow with the number of hosts and reservations.
func (c *Control) Overview(who caller.Caller, q api.OverviewRequest) (api.Overview, error) {
	out, err := c.planner.Overview(q, who.Sees, c.now())
	return out, problem(err)
}

// CalendarSlots lists the slots of the reservations that the caller reaches, by start.
func (c *Control) CalendarSlots(who caller.Caller, from, until time.Time, project string) []api.CalendarSlot {
	return c.planner.CalendarSlots(from, until, project, who.Reaches)
}

// Explain returns why a reservation has its place or has none, and what stands in the way of a
// longer one.
func (c *Control) Explain(who caller.Caller, id string) (api.Explanation, error) {
	out, err := c.planner.Explain(id, who.Sees, c.now())
	return out, problem(err)
}
