package httpapi

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"vcn/api"
	"vcn/daemon/httpapi/present"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

type listCoursesIn struct {
	Project string   `query:"project" maxLength:"100" doc:"only this project's"`
	All     bool     `query:"all" doc:"also those that are over"`
	Search  string   `query:"search" maxLength:"100" doc:"only those with this text in their title or project, in the name or id of a date, or in their owner's name or mail address"`
	Over    bool     `query:"over" doc:"only those that are over, the latest first"`
	Mine    bool     `query:"mine" doc:"only those that the caller has booked, or on whose current date the caller has an own account"`
	State   []string `query:"state" enum:"waitlisted,booked,provisioning,ready,active,ending,parked,ended,failed,cancelled" doc:"only those whose current date is in one of these states"`
	Sort    string   `query:"sort" enum:"name,-name,project,-project,owner,-owner,state,-state,start,-start,cores,-cores,cost,-cost" doc:"the order, descending after a minus. Cost is money, or else core hours. Default: state"`
	Offset  int      `query:"offset" minimum:"0" doc:"leave out so many of the first"`
	Limit   int      `query:"limit" minimum:"0" maximum:"1000" doc:"at most so many; total says how many there are. Default: all"`
}

// courseList answers one request for a list of courses.
type courseList struct {
	*listCoursesIn
	v    *fsm.View
	who  caller.Caller
	show *present.Presenter
}

func (s *Server) listCourses(ctx context.Context, in *listCoursesIn) (*listOf[api.Course], error) {
	who, v := callerOf(ctx), s.cfg.State.View()
	if err := checkListedProject(s.cfg.State.View(), who, in.Project); err != nil {
		return nil, err
	}
	in.Search = strings.ToLower(strings.TrimSpace(in.Search))
	l := courseList{in, v, who, s.presenter(v).For(who)}
	all := slices.DeleteFunc(l.courses(), func(c *present.CourseRows) bool { return !l.wants(c) })
	l.sortByDefault(all)
	order := listOrder{v: v, who: who, show: l.show, nameOf: (*present.CourseRows).Title, keyOf: (*model.Reservation).Course}
	order.sort(all, in.Sort)
	page := all[min(in.Offset, len(all)):]
	page = page[:min(cmp.Or(in.Limit, len(page)), len(page))]
	spent := order.spendings(page)
	list := listShown(v.Index(), slices.Values(page), func(rows present.CourseRows) api.Course {
		c, cost := l.show.Course(&rows, who), spent[rows.Current.Course()]
		c.Dates = slices.DeleteFunc(c.Dates, func(d api.CourseDate) bool { return !d.Left() })
		c.Dates = c.Dates[:min(len(c.Dates), api.CourseDatesListed)]
		c.Current.Spec.Users, c.Current.Removed = []api.User{}, nil
		c.CoreHours, c.Money = cost.CoreHours, cost.Bill.Money()
		return c
	})
	if len(all) > len(page) {
		list.Body.Total = len(all)
	}
	return list, nil
}

// courses returns all that the caller sees in the project that is asked for.
func (l courseList) courses() (all []*present.CourseRows) {
	byID := map[string]*present.CourseRows{}
	for r := range ownedReservations.list(l.v, l.who, cmp.Or(l.Project, l.who.Project)) {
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
	return all
}

// wants reports whether a course passes the filters.
func (l courseList) wants(c *present.CourseRows) bool {
	switch {
	case l.Mine && !isOwn(l.v, c.Current, l.who):
		return false
	case len(l.State) > 0 && !slices.Contains(l.State, string(c.Current.State)):
		return false
	case l.Over:
		return l.isOver(c) && l.finds(c)
	}
	return (l.All || !l.isOver(c)) && l.finds(c)
}

// isOver reports whether a course has no date left, and its people can no longer open it.
func (l courseList) isOver(c *present.CourseRows) bool {
	return !c.Current.Live() && len(l.v.Dates(c.Current.Course())) == 0
}

// isOwn reports whether the caller has booked a reservation, owns its course, or has an own account on it.
func isOwn(v *fsm.View, r *model.Reservation, who caller.Caller) bool {
	if r.Owner == who.Owner() || v.OwnershipOf(r).Owner == who.Owner() {
		return true
	}
	return who.Person != "" && slices.ContainsFunc(r.Spec.Users, func(u api.User) bool { return u.Member == who.Person })
}

// finds reports whether a course has the text of the search. Mail addresses count only for those who may read them.
func (l courseList) finds(c *present.CourseRows) bool {
	has := func(text string) bool { return strings.Contains(strings.ToLower(text), l.Search) }
	inDate := func(r *model.Reservation) bool {
		return has(r.Name + "\n" + r.Spec.Title + "\n" + r.Project + "\n" + r.ID)
	}
	if l.Search == "" || slices.ContainsFunc(c.Dates, inDate) || has(l.show.OwnerName(c.Current.Owner, l.who)) {
		return true
	}
	owner, _ := l.v.Person(c.Current.Owner)
	return has(owner.Mail) && l.who.May(caller.ReadPeople, c.Current.Project)
}

// sortByDefault puts courses into the order that holds without a column, and among those that a column finds equal.
func (l courseList) sortByDefault(all []*present.CourseRows) {
	if l.Over {
		sortByKey(all, true, exactStart)
	} else {
		sortByUrgency(all, courseUrgency)
	}
}
