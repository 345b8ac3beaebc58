package httpapi

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strings"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

func (s *Server) registerCourseViews() {
	add(s, operation("listCourses", http.MethodGet, api.PathCourses, "Each series, and each reservation outside any series, at a glance",
		"First those with conditions, then those that run, are booked, parked and over, each by start.", 200, caller.Read), s.listCourses)
	add(s, operation("getCourse", http.MethodGet, api.PathCourses+"/{id}", "One course with its dates and accounts",
		"By the id or the name of its series, or of one of its reservations.", 200, caller.Read, http.StatusNotFound, http.StatusConflict), s.getCourse)
}

type listCoursesIn struct {
	Project string `query:"project" maxLength:"100" doc:"only this project's"`
	All     bool   `query:"all" doc:"also those that are over"`
	Search  string `query:"search" maxLength:"100" doc:"only those with this text in their title or project, or in the name or id of a date"`
	Limit   int    `query:"limit" minimum:"0" maximum:"1000" doc:"at most so many; total says how many there are. Default: all"`
}

// courseRows are the reservations of one course.
type courseRows struct {
	dates   []*model.Reservation
	current *model.Reservation
}

func (c *courseRows) add(r *model.Reservation) {
	c.dates = append(c.dates, r)
	if c.current == nil || moreCurrent(r, c.current) {
		c.current = r
	}
}

// currency orders the states by which date stands for its course. States that are over come last.
var currency = map[api.State]int{api.StateActive: 6, api.StateReady: 5, api.StateProvisioning: 4,
	api.StateBooked: 3, api.StateWaitlisted: 3, api.StateEnding: 2, api.StateParked: 1}

// moreCurrent prefers the earlier of two dates to come, and the later of two that are past.
func moreCurrent(a, b *model.Reservation) bool {
	switch x, y := currency[a.State], currency[b.State]; {
	case x != y:
		return x > y
	case x >= currency[api.StateBooked]:
		return a.Start.Before(b.Start)
	}
	return a.Start.After(b.Start)
}

func (s *Server) listCourses(ctx context.Context, in *listCoursesIn) (*listOf[api.Course], error) {
	who, v := callerOf(ctx), s.cfg.State.View()
	if err := checkListed(who, in.Project); err != nil {
		return nil, err
	}
	var all []*courseRows
	byID := map[string]*courseRows{}
	for r := range ownedReservations.list(v, who, cmp.Or(in.Project, who.Project)) {
		id := r.Course()
		if byID[id] == nil {
			byID[id] = &courseRows{}
			all = append(all, byID[id])
		}
		byID[id].add(r)
	}
	search := strings.ToLower(strings.TrimSpace(in.Search))
	found := func(r *model.Reservation) bool {
		return search == "" || strings.Contains(strings.ToLower(r.Name+"\n"+r.Spec.Title+"\n"+r.Project+"\n"+r.ID), search)
	}
	all = slices.DeleteFunc(all, func(c *courseRows) bool { return !in.All && !c.current.Live() || !slices.ContainsFunc(c.dates, found) })
	slices.SortStableFunc(all, func(a, b *courseRows) int {
		return cmp.Or(cmp.Compare(urgency(a.current), urgency(b.current)), a.current.Start.Compare(b.current.Start))
	})
	show := s.newShower(v).to(who)
	var out []api.Course
	for _, rows := range all[:min(cmp.Or(in.Limit, len(all)), len(all))] {
		c := show.courseOf(rows, who)
		c.Dates = slices.DeleteFunc(c.Dates, func(d api.CourseDate) bool { return !d.Left() })
		c.Dates = c.Dates[:min(len(c.Dates), api.CourseDatesListed)]
		c.Current.Spec.Users, c.Current.Removed = []api.User{}, nil
		out = append(out, c)
	}
	list := listAt(v.Index(), out)
	if len(all) > len(out) {
		list.Body.Total = len(all)
	}
	return list, nil
}

func (s *Server) getCourse(ctx context.Context, in *FindIn) (*oneOf[api.Course], error) {
	who, v := callerOf(ctx), s.cfg.State.View()
	found, err := findCourse(v, who, *in)
	if err != nil {
		return nil, err
	}
	dates := v.OfSeries(found.id)
	if r, ok := v.Reservation(found.id); ok {
		dates = append(dates, r)
	}
	if len(dates) == 0 {
		return nil, newProblem(http.StatusNotFound, api.CodeNotFound, "all dates of this series are forgotten", "")
	}
	var rows courseRows
	for r := range pointers(dates) {
		rows.add(r)
	}
	c := s.newShower(v).to(who).courseOf(&rows, who)
	seen := map[string]bool{}
	for i, r := range rows.dates {
		for _, u := range r.Spec.Users {
			if c.Dates[i].Left() && !seen[u.Name] {
				seen[u.Name], c.Users = true, append(c.Users, u)
			}
		}
	}
	return &oneOf[api.Course]{at(v.Index()), c}, nil
}

// courseOf returns a course without its accounts. It sorts the rows as the answer's dates are sorted.
func (s *shower) courseOf(rows *courseRows, who caller.Caller) api.Course {
	r := rows.current
	c := api.Course{ID: r.ID, Name: r.Name, Title: r.Spec.Title, Project: r.Project, Total: len(rows.dates),
		People: len(r.Spec.Users) + len(r.Codes), Current: s.reservation(*r)}
	if x, ok := s.v.Series(r.Series); ok {
		c.ID, c.Name, c.Repeat, c.Each = x.ID, x.Name, x.Spec.Slot.Repeat, len(x.Spec.Each) > 0
	}
	slices.SortFunc(rows.dates, func(a, b *model.Reservation) int {
		return cmp.Or(a.Start.Compare(b.Start), cmp.Compare(a.Name, b.Name))
	})
	for _, r := range rows.dates {
		d := api.CourseDate{ID: r.ID, Name: r.Name, State: r.State, Message: r.Message, Start: r.Start, End: r.End, Accounts: len(r.Spec.Users)}
		for _, g := range r.Spec.Workers {
			d.Workers += g.Count
		}
		for i := 0; c.Each && i < len(r.Spec.Users); i++ {
			if account := r.Spec.Users[i].Name; (api.Spec{Name: c.Name}).EachName(account) == r.Name {
				d.Account = account
			}
		}
		if d.Left() {
			c.Left++
		}
		c.Dates = append(c.Dates, d)
	}
	if c.Each {
		c.People = c.Left
	} else {
		c.Account = accountToOpen(r.Spec.Users, who)
	}
	return c
}

// accountToOpen returns the caller's own account, or else the first that is no other person's. A
// teacher without an account must not be led into a student's.
func accountToOpen(users []api.User, who caller.Caller) string {
	i := slices.IndexFunc(users, func(u api.User) bool { return who.Person != "" && u.Member == who.Person })
	if i < 0 {
		i = slices.IndexFunc(users, func(u api.User) bool { return u.Member == "" && (u.Admin || u.Person == api.Identity{}) })
	}
	if i < 0 {
		return ""
	}
	return users[i].Name
}
