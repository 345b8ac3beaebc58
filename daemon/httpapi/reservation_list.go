package httpapi

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"vcn/api"
	"vcn/daemon/httpapi/present"
	"vcn/fsm/model"
)

type listReservationsIn struct {
	Project string `query:"project" maxLength:"100" doc:"only this project's"`
	All     bool   `query:"all" doc:"also those that are over"`
	State   string `query:"state" enum:"waitlisted,booked,provisioning,ready,active,ending,parked,ended,failed,cancelled" doc:"only those in this state"`
	Search  string `query:"search" maxLength:"100" doc:"only those with this text in their name, project or id"`
	Limit   int    `query:"limit" minimum:"0" maximum:"1000" doc:"at most so many: first those with conditions, then those that run, are booked, parked and over, each by start. total says how many there are. Default: all, by id"`
	Sort    string `query:"sort" enum:"name,-name,project,-project,owner,-owner,state,-state,start,-start,cores,-cores,cost,-cost" doc:"the order, descending after a minus; it comes before limit. Cost is money, or else core hours"`
	BriefIn
}

// BriefIn asks for reservations without their accounts.
type BriefIn struct {
	Brief bool `query:"brief" doc:"leave spec.users and removed empty, and count the accounts. Each date of a large course has some hundred KiB of them"`
}

func (s *Server) listReservations(ctx context.Context, in *listReservationsIn) (*listOf[api.Reservation], error) {
	who := callerOf(ctx)
	closed := in.All
	switch api.State(in.State) {
	case api.StateEnded, api.StateFailed, api.StateCancelled:
		closed = true
	}
	if err := checkListedProject(s.cfg.State.View(), who, in.Project); err != nil {
		return nil, err
	}
	v := s.cfg.State.View()
	search := strings.ToLower(strings.TrimSpace(in.Search))
	var rows []*present.CourseRows
	for r := range ownedReservations.list(v, who, cmp.Or(in.Project, who.Project)) {
		if (closed || r.Live()) && (in.State == "" || string(r.State) == in.State) &&
			(search == "" || strings.Contains(r.Name+"\n"+strings.ToLower(r.Project)+"\n"+r.ID, search)) {
			row := new(present.CourseRows)
			row.Add(r)
			rows = append(rows, row)
		}
	}
	total := len(rows)
	if in.Limit > 0 {
		sortByUrgency(rows, func(row *present.CourseRows) int { return urgency(row.Current) })
	}
	show := s.presenter(v).For(who)
	show.Brief = in.Brief
	order := listOrder{v: v, who: who, show: show, nameOf: func(row *present.CourseRows) string { return row.Current.Name }, keyOf: reservationID}
	order.sort(rows, in.Sort)
	rows = rows[:min(cmp.Or(in.Limit, total), total)]
	spent := order.spendings(rows)
	list := listShown(v.Index(), slices.Values(rows), func(row present.CourseRows) api.Reservation {
		r := row.Current
		shown := show.Reservation(*r)
		shown.CoreHours, shown.Money = spent[r.ID].CoreHours, spent[r.ID].Bill.Money()
		return shown
	})
	if total > len(rows) {
		list.Body.Total = total
	}
	return list, nil
}

// urgency orders reservations by how much people want to see them.
func urgency(r *model.Reservation) int {
	if r.Live() && len(r.Conditions) > 0 {
		return 0
	}
	return stateUrgency(r.State)
}

func stateUrgency(s api.State) int {
	switch s {
	case api.StateActive, api.StateReady, api.StateProvisioning, api.StateEnding:
		return 1
	case api.StateBooked, api.StateWaitlisted:
		return 2
	case api.StateParked:
		return 3
	}
	return 4
}
