package webui

import (
	"net/http"
	"net/url"
	"slices"

	"vcn/api"
)

// appJobBody is the page that starts an application as a job, waits for it, and stops it.
type appJobBody struct {
	jobsBody
	App   api.App
	Job   api.Job     // its present or last one; zero if there is none
	Most  api.JobSize // of any worker
	Typed url.Values
}

func (v *workspaceVisit) jobApp(name string) (api.App, bool) {
	if i := slices.IndexFunc(v.Date.Apps, func(a api.App) bool { return a.Job && a.Name == name }); i >= 0 {
		return v.Date.Apps[i], true
	}
	return api.App{}, false
}

func (s *Server) showAppJob(w http.ResponseWriter, r *http.Request, v *workspaceVisit, wrong error) error {
	jobs, err := loadJobs(r, v, wrong)
	if err != nil {
		return err
	}
	app, found := v.jobApp(r.PathValue("name"))
	if !found {
		return &api.Problem{Status: http.StatusNotFound, Code: api.CodeNotFound, Detail: "The cluster has no such application now.", Next: "Your page shows those that it has."}
	}
	b := appJobBody{jobsBody: jobs, App: app, Typed: r.PostForm}
	b.Job, _ = b.List.OfApp(v.Account, app.Name)
	for _, size := range b.List.Workers {
		b.Most = api.JobSize{CPUs: max(b.Most.CPUs, size.CPUs), Memory: max(b.Most.Memory, size.Memory), GPUs: max(b.Most.GPUs, size.GPUs)}
	}
	if r.Header.Get("HX-Request") == "" {
		return s.showIn(w, v, statusOf(b.Wrong), "job-app", app.Title+" · "+v.Heading(), b)
	}
	s.write(w, http.StatusOK, "job-app", "live", view{Who: v.Who, Zone: v.Zone, Now: s.cfg.Now(), Body: b})
	return nil
}

// changeAppJob starts or stops the job of an application.
func (s *Server) changeAppJob(w http.ResponseWriter, r *http.Request, v *workspaceVisit) error {
	date, err := v.running()
	if err != nil {
		return err
	}
	name, stop := r.PathValue("name"), r.PostFormValue("stop")
	form := formReader{reserveForm: reserveForm{r.PostForm}}
	size := api.JobSize{CPUs: form.number("cpus"), Memory: form.size("memory"), GPUs: form.number("gpus")}
	switch {
	case stop != "":
		err = v.API.CancelJob(r.Context(), date.Reservation, v.Account, stop)
	case len(form.errs) > 0:
		err = api.Invalid("", form.errs)
	default:
		_, err = v.API.StartApp(r.Context(), date.Reservation, v.Account, name, size)
	}
	if err != nil {
		return s.showAppJob(w, r, v, err)
	}
	http.Redirect(w, r, v.At("apps", name, "job"), http.StatusSeeOther)
	return nil
}
