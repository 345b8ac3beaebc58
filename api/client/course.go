package client

import (
	"context"
	"maps"
	"net/http"
	"net/url"
	"strings"

	"vcn/api"
)

// CourseQuery chooses some courses, and their order.
type CourseQuery struct {
	Find
	States []api.State // of the current date; empty: any
	Offset int         // how many of the first are left out
}

// ListCourses lists series, and reservations outside any series. It also says how many there are beyond the limit.
func (c *Client) ListCourses(ctx context.Context, q CourseQuery) (found []api.Course, total int, err error) {
	var states []string
	for _, s := range q.States {
		states = append(states, string(s))
	}
	query := given(params{"state": strings.Join(states, ","), "offset": number(max(q.Offset, 0))})
	maps.Copy(query, q.query())
	l, err := get[api.List[api.Course]](ctx, c, api.PathCourses, query)
	return l.Items, max(l.Total, len(l.Items)), err
}

// Course gets a course by the id or the name of its series, or of one of its reservations.
func (c *Client) Course(ctx context.Context, ref string) (api.Course, error) {
	return get[api.Course](ctx, c, api.PathCourses+"/"+url.PathEscape(ref), nil)
}

// OpenCourse books the frontend of a course with its homes. If a date or an opening runs, it returns that.
// For a cluster that is no course it starts access to the caller's files in its homes.
func (c *Client) OpenCourse(ctx context.Context, ref string) (api.Reservation, error) {
	return ask[api.Reservation](ctx, c, call{method: http.MethodPost, path: api.PathCourses + "/" + url.PathEscape(ref) + "/open", repeatable: true})
}

// OpenWorkspace does what OpenCourse does, for one of the course's people.
func (c *Client) OpenWorkspace(ctx context.Context, id string) (api.Workspace, error) {
	return ask[api.Workspace](ctx, c, call{method: http.MethodPost, path: api.PathWorkspaces + "/" + url.PathEscape(id) + "/open", repeatable: true})
}

// SetCourseAccess says when the people of a course may open it.
func (c *Client) SetCourseAccess(ctx context.Context, ref string, ch api.AccessChange) (api.Course, error) {
	return ask[api.Course](ctx, c, call{method: http.MethodPatch, path: api.PathCourses + "/" + url.PathEscape(ref) + "/access", body: ch, repeatable: true})
}

// EditPeople corrects the names, addresses and numbers that a course records of its people. It returns the course's links.
func (c *Client) EditPeople(ctx context.Context, ref string, edits ...api.PersonEdit) (api.Links, error) {
	return ask[api.Links](ctx, c, call{method: http.MethodPatch, path: api.PathCourses + "/" + url.PathEscape(ref) + "/people", body: api.PeopleEdit{People: edits}, repeatable: true})
}

// AddDate books one more date of a series, or a cancelled one again. key is the idempotency key.
func (c *Client) AddDate(ctx context.Context, series string, r api.DateRequest, key string) (api.Reservation, error) {
	return ask[api.Reservation](ctx, c, call{method: http.MethodPost, path: api.PathSeries + "/" + url.PathEscape(series) + "/dates", body: r, key: key, repeatable: key != ""})
}

// PlanDate answers what AddDate would book and cost, and books nothing.
func (c *Client) PlanDate(ctx context.Context, series string, r api.DateRequest) (api.Plan, error) {
	return ask[api.Plan](ctx, c, call{method: http.MethodPost, path: api.PathSeries + "/" + url.PathEscape(series) + "/dates",
		query: url.Values{"dryRun": {"true"}}, body: r, repeatable: true})
}
