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

	spent map[string]fsm.Spending // see spendings
}

// sort sorts stably by a column, descending if a minus precedes its name. An empty name changes nothing.
func (o *listOrder) sort(all []*present.CourseRows, column string) {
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

// sortByUrgency sorts stably by urgency, and rows of equal urgency by start.
func sortByUrgency(all []*present.CourseRows, urgencyOf func(*present.CourseRows) int) {
	sortByKey(all, false, exactStart)
	sortByKey(all, false, urgencyOf)
}

func exactStart(c *present.CourseRows) int64 { return c.Current.Start.UnixMicro() }

func reservationID(r *model.Reservation) string { return r.ID }

// courseUrgency is the urgency of the current date. A booking that has only moved to other hosts needs no look, and a
// full site has many of them.
func courseUrgency(c *present.CourseRows) int {
	if slices.ContainsFunc(c.Current.Conditions, func(x api.Condition) bool { return x.Type != model.CondChanged }) {
		return urgency(c.Current)
	}
	return stateUrgency(c.Current.State)
}

// spendings returns the spending of some rows, by their keys. It keeps its first answer, because a list that is sorted by
// cost shows the same costs. A later call must therefore not name other rows.
func (o *listOrder) spendings(rows []*present.CourseRows) map[string]fsm.Spending {
	if o.spent == nil {
		var dates []*model.Reservation
		for _, c := range rows {
			dates = append(dates, c.Dates...)
		}
		o.spent = o.v.Spendings(dates, o.keyOf, present.Now(o.v))
	}
	return o.spent
}

// roughTotal adds the amounts of all currencies. That is good enough for an order: only a site that changes its
// currency has more than one.
func roughTotal(bill fsm.Bill) (total float64) {
	for _, parts := range bill {
		rounded, _ := parts.Float64()
		total += rounded
	}
	return total
}

// sortByKey sorts stably, and asks for each key once.
func sortByKey[T any, K cmp.Ordered](all []T, descending bool, key func(T) K) {
	type keyed struct {
		key   K
		place int
		item  T
	}
	sorted := make([]keyed, len(all))
	for i, item := range all {
		sorted[i] = keyed{key(item), i, item}
	}
	slices.SortFunc(sorted, func(a, b keyed) int {
		order := cmp.Compare(a.key, b.key)
		if descending {
			order = -order
		}
		return cmp.Or(order, cmp.Compare(a.place, b.place))
	})
	for i := range sorted {
		all[i] = sorted[i].item
	}
}
