package webui

import (
	"net/http"
	"time"

	"vcn/api"
	"vcn/api/client"
)

// clustersBody lists what the visitor has, and for how long.
type clustersBody struct {
	Courses []courseCard
	All     bool   // also those that have ended
	Search  string // in names, titles, projects and ids
	Total   int    // how many there are; some may not be shown
	Pending int    // requests for approval
}

// clustersShown bounds the page. Whoever has more searches.
const clustersShown = 60

// clusterCard is one cluster at a glance.
type clusterCard struct {
	api.Reservation
	Left    time.Duration // until the end of its slot, while it runs
	Until   time.Duration // until its slot starts
	Elapsed int64         // of its slot, in percent
	Workers int
	Ready   int // nodes
}

func clustersData(r *http.Request, v *visit) (any, error) {
	q := r.URL.Query()
	body := clustersBody{All: q.Get("all") == "true", Search: q.Get("search")}
	list, total, err := v.FindCourses(r.Context(), client.Find{Search: body.Search, All: body.All, Limit: clustersShown})
	if err != nil {
		return nil, err
	}
	body.Total, body.Pending = total, pendingApprovals(r, v)
	for _, c := range list {
		body.Courses = append(body.Courses, courseCardOf(c, v))
	}
	return body, nil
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
