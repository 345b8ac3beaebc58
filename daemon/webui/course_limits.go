package webui

import (
	"cmp"
	"context"
	"net/http"

	"vcn/api"
	"vcn/api/wording"
)

// limitsBody is what each person uses on the frontend of a date.
type limitsBody struct {
	courseAt
	Rows    []limitsRow
	Warned  []limitsRow
	Unknown *api.Problem // why there are no rows
	Done    string
}

type limitsRow struct {
	api.AccountUsage
	Label, Memory, Home string
	Warnings            []string
}

// InUse returns the date, or the course's opening while that runs in its place.
func (c courseCard) InUse(date api.Reservation) api.CourseDate {
	if c.Opening != nil && date.State != api.StateActive {
		return *c.Opening
	}
	return api.CourseDate{ID: date.ID, Name: date.Name, State: date.State}
}

// LimitsPage returns the address of what people use now, or nothing if nobody can work.
func (c courseCard) LimitsPage(date api.Reservation) string {
	if c.InUse(date).State != api.StateActive {
		return ""
	}
	return courseAt{courseCard: c, Cluster: date, Chosen: date.ID != c.Current.ID}.Below("/people/limits")
}

// showLimits serves a page of its own, because a busy frontend answers slowly. Other pages load its summary.
func (s *Server) showLimits(w http.ResponseWriter, r *http.Request, v *visit, c courseAt) error {
	b, names := limitsBody{courseAt: c, Done: takeDone(w, r)}, map[string]string{}
	all, err := v.AccountUsage(r.Context(), c.InUse(c.Cluster).ID)
	if err != nil {
		b.Unknown = problemOf(err)
	}
	for _, u := range c.Cluster.Spec.Users {
		names[u.Name] = u.Person.Name
	}
	for _, u := range all {
		row := limitsRow{u, cmp.Or(names[u.Account], u.Account), wording.SizeOutOf(u.MemoryBytes, u.MemoryShareBytes),
			wording.SizeOutOf(u.HomeBytes, u.HomeQuotaBytes), wording.AccountWarnings(u, v.Now)}
		if b.Rows = append(b.Rows, row); len(row.Warnings) > 0 {
			b.Warned = append(b.Warned, row)
		}
	}
	return s.show(w, v, "course-limits", "Who uses what in "+c.Label(), "clusters", b)
}

func (s *Server) endPrograms(w http.ResponseWriter, r *http.Request, v *visit, c courseAt, p invitee) error {
	q := courseQuestion{Title: "End the programs of " + p.Label() + "?", Button: "End the programs", Back: c.Below("/people/limits"),
		Command: command("vcnctl", "user", "kill", c.InUse(c.Cluster).Name, p.Account),
		Follows: []string{"Their terminals and notebooks end now. Unsaved work is lost.", "Files and batch jobs stay. The person is told, and can start again at once."}}
	return s.askOrDo(w, r, v, q, "programs", func(ctx context.Context) error { return v.EndPrograms(ctx, c.InUse(c.Cluster).ID, p.Account) })
}
