package httpapi

import (
	"cmp"
	"slices"
	"strings"

	"vcn/api"
	"vcn/daemon/httpapi/present"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// listOrder sorts the rows of a list. A row is a course, or a single reservation.
type listOrder struct {
	v      *fsm.View
	who    caller.Caller
	show   *present.Presenter
	nameOf func(*present.CourseRows) string
	keyOf  func(*model.Reservation) string // is equal for the reservations of one row
}

// sort sorts stably by a column, descending if a minus precedes its name. An empty name changes nothing.
func (o listOrder) sort(all []*present.CourseRows, column string) {
	column, descending := strings.CutPrefix(column, "-")
	switch column {
	case "name":
		sortByKey(all, descending, func(c *present.CourseRows) string { return strings.ToLower(o.nameOf(c)) })
	case "project":
		sortByKey(all, descending, func(c *present.CourseRows) string { return c.Current.Project })
	case "owner":
		sortByKey(all, descending, func(c *present.CourseRows) string { return strings.ToLower(o.show.OwnerName(c.Current.Owner, o.who)) })
	case "state":
		sortByKey(all, descending, courseUrgency)
	case "start":
		sortByKey(all, descending, func(c *present.CourseRows) int64 { return c.Current.Start.Unix() })
	case "cores":
		sortByKey(all, descending, (*present.CourseRows).Cores)
	case "cost":
		spent := o.spendings(all)
		sortByKey(all, descending, func(c *present.CourseRows) float64 { return spent[o.keyOf(c.Current)].CoreHours })
		sortByKey(all, descending, func(c *present.CourseRows) float64 { return roughTotal(spent[o.keyOf(c.Current)].Bill) })
	}
}

// sortReservations sorts reservations as rows of their own.
func sortReservations(v *fsm.View, who caller.Caller, show *present.Presenter, all []*model.Reservation, column string) {
	rows := make([]*present.CourseRows, len(all))
	for i, r := range all {
		rows[i] = new(present.CourseRows)
		rows[i].Add(r)
	}
	listOrder{v, who, show, func(c *present.CourseRows) string { return c.Current.Name }, reservationID}.sort(rows, column)
	for i, row := range rows {
		all[i] = row.Current
	}
}

func reservationID(r *model.Reservation) string { return r.ID }

// courseUrgency is the urgency of the current date. A booking that has only moved to other hosts needs no look, and a
// full site has many of them.
func courseUrgency(c *present.CourseRows) int {
	if slices.ContainsFunc(c.Current.Conditions, func(x api.Condition) bool { return x.Type != model.CondChanged }) {
		return urgency(c.Current)
	}
	return stateUrgency(c.Current.State)
}

// spendings returns the spending of some rows, by their keys.
func (o listOrder) spendings(rows []*present.CourseRows) map[string]fsm.Spending {
	var dates []*model.Reservation
	for _, c := range rows {
		dates = append(dates, c.Dates...)
	}
	return o.v.Spendings(dates, o.keyOf, present.Now(o.v))
}

// roughTotal adds the amounts of all currencies. That is good enough for an order: only a site that changes its
// currency has more than one.
func roughTotal(bill fsm.Bill) (total float64) {
	for _, amount := range bill {
		rounded, _ := amount.Float64()
		total += rounded
	}
	return total
}

// sortByKey sorts stably, and asks for each key once.
func sortByKey[T comparable, K cmp.Ordered](all []T, descending bool, key func(T) K) {
	keys := make(map[T]K, len(all))
	for _, x := range all {
		keys[x] = key(x)
	}
	slices.SortStableFunc(all, func(a, b T) int {
		if descending {
			a, b = b, a
		}
		return cmp.Compare(keys[a], keys[b])
	})
}
