package webui

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/wording"
)

// clustersShown bounds the clusters of which an overview tells.
const clustersShown = 60

const (
	// pastRead is how many ended clusters the overview looks at. Many have the same name.
	pastRead  = 20
	pastShown = 3
)

// overviewClusters are the clusters on a member's overview.
type overviewClusters struct {
	Own, Others agenda
	Past        []pastCluster
	Watched     []courseCard // those whose warnings concern the visitor
	Total       int          // of the project
}

// agenda has the first of some courses that run, and their next dates.
type agenda struct {
	Running, Next []agendaRow
}

type agendaRow struct {
	Label, Page string
	When        string
	Open        string // address of the visitor's workspace, while it can be used
	start       time.Time
}

// pastCluster is a cluster of the visitor's that is parked or over.
type pastCluster struct{ courseCard }

// readOverviewClusters tells the visitor's clusters from the others'. To a project's token, all are its own.
func readOverviewClusters(ctx context.Context, v *visit) (o overviewClusters, err error) {
	all, total, err := v.ListCourses(ctx, client.CourseQuery{Find: client.Find{Limit: clustersShown}})
	if err != nil {
		return o, err
	}
	own, isPerson := all, v.Me != nil
	if isPerson {
		if own, _, err = v.ListCourses(ctx, client.CourseQuery{Find: client.Find{Mine: true, Limit: clustersShown}}); err != nil {
			return o, err
		}
	}
	others := slices.DeleteFunc(slices.Clone(all), func(c api.Course) bool {
		return slices.ContainsFunc(own, func(mine api.Course) bool { return mine.ID == c.ID })
	})
	ownCards, otherCards := courseCardsOf(own, v), courseCardsOf(others, v)
	o = overviewClusters{Own: agendaOf(ownCards, v), Others: agendaOf(otherCards, v), Watched: ownCards, Total: total}
	if v.Manages(v.Token.Project) {
		o.Watched = slices.Concat(ownCards, otherCards)
	}
	if !v.Books() {
		return o, nil
	}
	over, _, err := v.ListCourses(ctx, client.CourseQuery{Find: client.Find{Mine: isPerson, Over: true, Limit: pastRead}})
	o.Past = pastClusters(own, over, v)
	return o, err
}

func courseCardsOf(list []api.Course, v *visit) (cards []courseCard) {
	for _, c := range list {
		cards = append(cards, courseCardOf(c, v))
	}
	return cards
}

func agendaOf(cards []courseCard, v *visit) (a agenda) {
	for _, c := range cards {
		if when := whileRunning(c, v); when != "" {
			a.Running = append(a.Running, agendaRow{Label: c.Label(), Page: c.Page(), When: when, Open: c.Open})
		}
		if i := slices.IndexFunc(c.Dates, func(d api.CourseDate) bool { return d.State == api.StateBooked || d.State == api.StateWaitlisted }); i >= 0 {
			a.Next = append(a.Next, agendaRow{Label: c.Label(), Page: c.Page(), When: whenNext(c.Dates[i], v), start: c.Dates[i].Start})
		}
	}
	slices.SortStableFunc(a.Next, func(x, y agendaRow) int { return x.start.Compare(y.start) })
	return agenda{a.Running[:min(len(a.Running), overviewRowsMax)], a.Next[:min(len(a.Next), overviewRowsMax)]}
}

// whileRunning says how long a course runs, or when it is ready. It returns nothing for one that does not run.
func whileRunning(c courseCard, v *visit) string {
	switch now := c.Now; {
	case c.Opening != nil:
		return "Open outside its dates"
	case now.Left > 0:
		return wording.Span(now.Left) + " left, until " + wording.Clock(now.End, v.Zone, v.Now)
	case now.State != api.StateProvisioning:
		return ""
	case now.Expected != nil && now.Expected.After(v.Now):
		return "Starting, usable at about " + wording.Clock(*now.Expected, v.Zone, v.Now)
	}
	return "Starting"
}

func whenNext(d api.CourseDate, v *visit) string {
	if d.State != api.StateBooked {
		return wording.Capital(stateWord(d.State))
	}
	return wording.Clock(d.Start, v.Zone, v.Now) + ", for " + wording.Span(d.End.Sub(d.Start))
}

// pastClusters returns what the visitor can start again. Of each name only the latest counts, so a cluster that
// has been started again is not offered.
func pastClusters(live, over []api.Course, v *visit) (past []pastCluster) {
	seen := map[string]bool{}
	for _, c := range slices.Concat(live, over) {
		if !seen[c.Name] && v.mayStartAgain(c.Current) {
			past = append(past, pastCluster{courseCardOf(c, v)})
		}
		seen[c.Name] = true
	}
	return past[:min(len(past), pastShown)]
}

// mayStartAgain reports whether a form can bring back a cluster that the visitor has booked. Runs have no form.
func (v *visit) mayStartAgain(r api.Reservation) bool {
	if r.Series != "" || r.Spec.Run != nil || !r.May.Change {
		return false
	}
	if v.Me != nil && r.Owner != v.Me.ID {
		return false
	}
	return r.State == api.StateEnded || r.State == api.StateParked
}

// Again returns the address of the form that reserves the cluster again.
func (c pastCluster) Again() string { return again(c.Current) }

// Software names the packages, which the owner has chosen one by one, or else the rolls.
func (c pastCluster) Software() string {
	return cmp.Or(strings.Join(c.Current.Spec.Packages, ", "), strings.Join(c.Current.Spec.Rolls, ", "))
}
