package webui

import (
	"net/http"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/client"
)

// clustersBody lists what the visitor has, and for how long.
type clustersBody struct {
	*listTable[courseCard]
	Pending     int  // requests for approval
	WithProject bool // the rows may be of several projects
}

// The values of the filter "state" that stand for no states of the API.
const (
	clustersOver = "ended"
	clustersAll  = "all"
)

// clusterStates has the states behind the other values.
var clusterStates = map[string][]api.State{
	"running": {api.StateProvisioning, api.StateReady, api.StateActive, api.StateEnding},
	"booked":  {api.StateBooked},
	"waiting": {api.StateWaitlisted},
	"parked":  {api.StateParked},
}

// clusterTable returns the list of clusters. The API sorts and filters it, because a site can have ten thousand.
func clusterTable(projects []api.Project, withProject bool) *listTable[courseCard] {
	t := &listTable[courseCard]{Path: "/clusters", Noun: "cluster", SearchHint: "Name, owner or project", defaultSort: "state",
		Columns: []tableColumn[courseCard]{{Key: "name", Head: "Cluster"}, {Key: "state", Head: "State"}, {Key: "owner", Head: "Owner"}, {Key: "project", Head: "Project"},
			{Key: "start", Head: "Start"}, {Key: "cores", Head: "Cores", Number: true, largestFirst: true}, {Key: "cost", Head: "Cost", Number: true, largestFirst: true}},
		Filters: []tableFilter[courseCard]{
			{Name: "whose", Label: "Whose", Choices: []choice{{"", "Anybody's"}, {"mine", "Mine"}}},
			{Name: "state", Label: "State", Choices: []choice{{"", "Not ended"}, {"running", "Running"}, {"booked", "Booked"}, {"waiting", "Waiting for room"},
				{"parked", "Parked"}, {clustersOver, "Ended"}, {clustersAll, "Any"}}},
			projectFilter[courseCard](projects, nil),
		}}
	if !withProject {
		t.Columns = slices.DeleteFunc(t.Columns, func(c tableColumn[courseCard]) bool { return c.Key == "project" })
	}
	return t
}

func clustersData(r *http.Request, v *visit) (any, error) {
	projects, err := projectChoices(r, v)
	if err != nil {
		return nil, err
	}
	t := clusterTable(projects, v.SeesSite())
	if err := t.read(r); err != nil {
		return nil, err
	}
	state := t.Value("state")
	if state == clustersOver {
		t.defaultSort = "-start"
	}
	q := client.CourseQuery{States: clusterStates[state], Offset: t.offset(), Find: client.Find{Sort: t.order(), Project: t.Value("project"),
		Search: t.Value("search"), Mine: t.Value("whose") == "mine", Over: state == clustersOver, All: state == clustersAll, Limit: t.rowsMax}}
	list, total, err := v.ListCourses(r.Context(), q)
	if err == nil && t.setTotal(total) {
		q.Offset = t.offset()
		list, _, err = v.ListCourses(r.Context(), q)
	}
	if err != nil {
		return nil, err
	}
	for _, c := range list {
		t.Rows = append(t.Rows, courseCardOf(c, v))
	}
	return clustersBody{t, pendingApprovals(r, v), v.SeesSite()}, nil
}

// AsCards reports whether the clusters are so few that each gets a card.
func (b clustersBody) AsCards() bool { return !b.HasFilters() && b.Value("sort") == "" }

// clusterCard is one cluster at a glance.
type clusterCard struct {
	api.Reservation
	Left    time.Duration // until the end of its slot, while it runs
	Until   time.Duration // until its slot starts
	Elapsed int64         // of its slot, in percent
	Workers int
	Ready   int // nodes
}

func cardOf(r api.Reservation, now time.Time) clusterCard {
	c := clusterCard{Reservation: r}
	for _, n := range r.Nodes {
		if n.Role == api.RoleWorker {
			c.Workers++
		}
		if n.State == "ready" {
			c.Ready++
		}
	}
	if now.Before(r.Start) {
		c.Until = r.Start.Sub(now)
	}
	if r.State == api.StateActive || r.State == api.StateReady {
		c.Left = max(r.End.Sub(now), 0)
		c.Elapsed = max(0, min(100, 100*int64(now.Sub(r.Start))/max(1, int64(r.End.Sub(r.Start)))))
	}
	return c
}
