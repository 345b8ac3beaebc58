package webui

import (
	"net/http"
	"net/url"
	"slices"
	"time"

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
	*workspaceVisit
	Job      string
	Output   api.JobOutput
	Download string
}

func (s *Server) jobRoutes(mux *http.ServeMux) {
	s.workspacePage(mux, "GET /jobs", func(w http.ResponseWriter, r *http.Request, v *workspaceVisit) error { return s.showJobs(w, r, v, nil) })
	s.workspacePage(mux, "POST /jobs", s.cancelJob)
	s.workspacePage(mux, "GET /jobs/{job}", s.showJobOutput)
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

// StateClass returns the colour of a job's state.
func (jobsBody) StateClass(j api.Job) string {
	return map[api.JobState]string{api.JobWaiting: "warn", api.JobRunning: "provisioning", api.JobSucceeded: "good", api.JobFailed: "bad"}[j.State]
}

// RunTime returns how long a job has run.
func (jobsBody) RunTime(j api.Job, now time.Time) string {
	if !j.Ended.IsZero() {
		now = j.Ended
	}
	return took(now.Sub(j.Started))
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
	date, err := v.running()
	if err != nil {
		return err
	}
	b := jobOutputBody{workspaceVisit: v, Job: r.PathValue("job")}
	if b.Output, err = v.API.JobOutput(r.Context(), date.Reservation, v.Account, b.Job); err != nil {
		return s.showJobs(w, r, v, err)
	}
	b.Download = filesAddress(v, "/content", b.Output.Path)
	return s.showIn(w, v, http.StatusOK, "job-output", "Job "+b.Job+" · "+v.Heading(), b)
}
