package httpapi

import (
	"context"
	"net/http"

	"vcn/api"
	"vcn/daemon/httpapi/present"
	"vcn/internal/caller"
)

func (s *Server) registerCourses() {
	add(s, operation("listCourses", http.MethodGet, api.PathCourses, "Each series, and each reservation outside any series, at a glance",
		"By default first those that are degraded or miss resources, then those that run, are booked, parked and over, each by start.", 200, caller.Read), s.listCourses)
	add(s, operation("getCourse", http.MethodGet, api.PathCourses+"/{id}", "One course with its dates and accounts",
		"By the id or the name of its series, or of one of its reservations.", 200, caller.Read, http.StatusNotFound, http.StatusConflict), s.getCourse)
}

func (s *Server) getCourse(ctx context.Context, in *FindIn) (*oneOf[api.Course], error) {
	who, v := callerOf(ctx), s.cfg.State.View()
	found, err := courseNamed(v, who, *in)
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
