package httpapi

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strings"

	"vcn/api"
	"vcn/daemon/httpapi/present"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

func (s *Server) registerCourses() {
	add(s, operation("listCourses", http.MethodGet, api.PathCourses, "Each series, and each reservation outside any series, at a glance",
		"First those with conditions, then those that run, are booked, parked and over, each by start.", 200, caller.Read), s.listCourses)
	add(s, operation("getCourse", http.MethodGet, api.PathCourses+"/{id}", "One course with its dates and accounts",
		"By the id or the name of its series, or of one of its reservations.", 200, caller.Read, http.StatusNotFound, http.StatusConflict), s.getCourse)
}

type listCoursesIn struct {
	Project string `query:"project" maxLength:"100" doc:"only this project's"`
	All     bool   `query:"all" doc:"also those that are over"`
	Over    bool   `query:"over" doc:"only those that are over, the latest first"`
	Mine    bool   `query:"mine" doc:"only those that the caller has booked, or on whose current date the caller has an own account"`
	Search  string `query:"search" maxLength:"100" doc:"only those with this text in their title or project, or in the name or id of a date"`
	Limit   int    `query:"limit" minimum:"0" maximum:"1000" doc:"at most so many; total says how many there are. Default: all"`
}

// lists reports whether the request asks for courses that are over, or for the others.
func (in *listCoursesIn) lists(isOver bool) bool {
	if in.Over {
		return isOver
	}
	return in.All || !isOver
}

// isOwn reports whether the caller has booked a reservation, or has an own account on it.
func isOwn(r *model.Reservation, who caller.Caller) bool {
	if r.Owner == who.Owner() {
		return true
	}
	return who.Person != "" && slices.ContainsFunc(r.Spec.Users, func(u api.User) bool { return u.Member == who.Person })
}

func (s *Server) listCourses(ctx context.Context, in *listCoursesIn) (*listOf[api.Course], error) {
	who, v := callerOf(ctx), s.cfg.State.View()
	if err := checkListed(who, in.Project); err != nil {
		return nil, err
	}
	var all []*present.CourseRows
	byID := map[string]*present.CourseRows{}
	for r := range ownedReservations.list(v, who, cmp.Or(in.Project, who.Project)) {
		if r.OnDemand() {
			continue
		}
		id := r.Course()
		if byID[id] == nil {
			byID[id] = &present.CourseRows{}
			all = append(all, byID[id])
		}
		byID[id].Add(r)
	}
	search := strings.ToLower(strings.TrimSpace(in.Search))
	found := func(r *model.Reservation) bool {
		return search == "" || strings.Contains(strings.ToLower(r.Name+"\n"+r.Spec.Title+"\n"+r.Project+"\n"+r.ID), search)
	}
	all = slices.DeleteFunc(all, func(c *present.CourseRows) bool {
		isOver := len(v.Dates(c.Current.Course())) == 0
		return !in.lists(isOver) || in.Mine && !isOwn(c.Current, who) || !slices.ContainsFunc(c.Dates, found)
	})
	slices.SortStableFunc(all, func(a, b *present.CourseRows) int {
		if in.Over {
			return b.Current.Start.Compare(a.Current.Start)
		}
		return cmp.Or(cmp.Compare(urgency(a.Current), urgency(b.Current)), a.Current.Start.Compare(b.Current.Start))
	})
	show := s.presenter(v).For(who)
	var out []api.Course
	for _, rows := range all[:min(cmp.Or(in.Limit, len(all)), len(all))] {
		c := show.Course(rows, who)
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
	var rows present.CourseRows
	for r := range pointers(dates) {
		rows.Add(r)
	}
	c := s.presenter(v).For(who).CourseWithUsers(&rows, who)
	return &oneOf[api.Course]{at(v.Index()), c}, nil
}
