package webui

import (
	"net/http"
	"net/url"
	"slices"

	"vcn/api"
)

// jobsBriefMax is how many jobs the page of a cluster shows.
const jobsBriefMax = 5

// jobsBody is the page of an account's jobs.
type jobsBody struct {
	*workspaceVisit
	List   api.JobList
	Silent *api.Problem // why there is no list
	Wrong  *api.Problem // why a form was refused
	Done   string
	Brief  bool // it is a part of another page
}

// jobOutputBody is the page of one job's output.
type jobOutputBody struct {
	jobsBody
	Job      string
	Listed   *api.Job // nil if the list does not have it
	Output   api.JobOutput
	Unread   *api.Problem // why there is no output
	Download string
}

func (s *Server) jobRoutes(mux *http.ServeMux) {
	s.orEndedJobs(mux, "GET /jobs", func(w http.ResponseWriter, r *http.Request, v *workspaceVisit) error { return s.showJobs(w, r, v, nil) })
	s.workspacePage(mux, "POST /jobs", s.cancelJob)
	s.orEndedJobs(mux, "GET /jobs/{job}", s.showJobOutput)
	s.workspacePage(mux, "GET /ended-jobs", s.showEndedJobs)
	mux.HandleFunc("GET /clusters/{id}/jobs", s.page(s.showClusterJobs))
}

// At returns the address of a page of the workspace, for the date that runs.
func (v *workspaceVisit) At(parts ...string) string {
	address := v.Base
	for _, part := range parts {
		address += "/" + url.PathEscape(part)
	}
	return address + "?date=" + v.Date.Reservation
}

// loadJobs asks the frontend. wrong is the error of a form, or nil.
func loadJobs(r *http.Request, v *workspaceVisit, wrong error) (jobsBody, error) {
	b := jobsBody{workspaceVisit: v}
	date, err := v.running()
	if err != nil {
		return b, err
	}
	if b.List, err = v.API.Jobs(r.Context(), date.Reservation, v.Account); err != nil {
		b.Silent = problemOf(err)
	}
	if wrong != nil {
		b.Wrong = problemOf(wrong)
	}
	return b, nil
}

// Changes reports whether the page should ask again. Each question counts as use, so it lets an idle cluster be.
func (b jobsBody) Changes() bool {
	return b.Silent != nil && b.Date.Jobs || slices.ContainsFunc(b.List.Items, func(j api.Job) bool { return j.State.Open() })
}

// Title returns the name of a job for people.
func (b jobsBody) Title(j api.Job) string {
	if app, found := b.jobApp(j.App); found {
		return app.Title
	}
	return j.Name
}

func (s *Server) showJobs(w http.ResponseWriter, r *http.Request, v *workspaceVisit, wrong error) error {
	b, err := loadJobs(r, v, wrong)
	if err != nil {
		return err
	}
	if r.Header.Get("HX-Request") == "" {
		b.Done = takeDone(w, r)
		return s.showIn(w, v, statusOf(b.Wrong), "jobs", "Jobs · "+v.Heading(), b)
	}
	b.Brief = r.URL.Query().Has("brief")
	if beyond := len(b.List.Items) - jobsBriefMax; b.Brief && beyond > 0 {
		b.List.Items, b.List.More = b.List.Items[:jobsBriefMax], b.List.More+beyond
	}
	s.write(w, http.StatusOK, "jobs", "live", view{Who: v.Who, Zone: v.Zone, Now: s.cfg.Now(), Body: b})
	return nil
}

func (s *Server) cancelJob(w http.ResponseWriter, r *http.Request, v *workspaceVisit) error {
	date, err := v.running()
	if err != nil {
		return err
	}
	if err := v.API.CancelJob(r.Context(), date.Reservation, v.Account, r.PostFormValue("cancel")); err != nil {
		return s.showJobs(w, r, v, err)
	}
	leadBack(w, r, "job", v.At("jobs"))
	return nil
}

func (s *Server) showJobOutput(w http.ResponseWriter, r *http.Request, v *workspaceVisit) error {
	jobs, err := loadJobs(r, v, nil)
	if err != nil {
		return err
	}
	b := jobOutputBody{jobsBody: jobs, Job: r.PathValue("job")}
	if i := slices.IndexFunc(b.List.Items, func(j api.Job) bool { return j.ID == b.Job }); i >= 0 {
		b.Listed = &b.List.Items[i]
	}
	b.Output, err = v.API.JobOutput(r.Context(), v.Date.Reservation, v.Account, b.Job)
	switch {
	case err == nil:
		b.Download = filesAddress(v, "/content", b.Output.Path)
	case b.Listed == nil:
		return s.showJobs(w, r, v, err)
	default:
		b.Unread = problemOf(err)
	}
	return s.showIn(w, v, http.StatusOK, "job-output", "Job "+b.Job+" · "+v.Heading(), b)
}
