package webui

import (
	"net/http"
	"net/url"
	"time"

	"vcn/api"
)

// maintenanceBody is the page that plans a maintenance. Plan is nil until times are given.
type maintenanceBody struct {
	api.Host
	Plan    *api.MaintenancePlan
	Problem *api.Problem
}

// drainPlan is what a drain does to the nodes and disks of a host, with the visitor's zone and time.
type drainPlan struct {
	Drain api.Drain
	Zone  *time.Location
	Now   time.Time
}

func newDrainPlan(d api.Drain, zone *time.Location, now time.Time) drainPlan {
	return drainPlan{d, zone, now}
}

// hostServiceRoutes serves the pages that show what a drain or a maintenance would do, before it is done.
func (s *Server) hostServiceRoutes(mux *http.ServeMux) {
	drain := formPage[api.Drain]{s, mux, "host-drain", "hosts", func(d api.Drain) string { return "Drain " + d.Host },
		forOperators(func(r *http.Request, v *visit) (api.Drain, error) { return v.DrainOf(r.Context(), r.PathValue("id")) })}
	drain.serve("/hosts/{id}/drain")
	drain.form("/hosts/{id}/drain", func(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
		_, err := v.Drain(r.Context(), r.PathValue("id"), api.DrainRequest{Reason: typedIn(r, "reason")})
		return hostAddress(r), err
	})

	s.hostForgetRoutes(mux)

	plan := formPage[maintenanceBody]{s, mux, "host-maintenance", "hosts", func(b maintenanceBody) string { return "Maintenance of " + b.Name }, forOperators(previewMaintenance)}
	plan.serve("/hosts/{id}/maintenance")
	plan.form("/hosts/{id}/maintenance", func(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
		if err := r.ParseForm(); err != nil {
			return "", err
		}
		_, err := v.Maintain(r.Context(), r.PathValue("id"), maintenanceOf(r.PostForm, v), false)
		return hostAddress(r), err
	})
}

func previewMaintenance(r *http.Request, v *visit) (b maintenanceBody, err error) {
	if b.Host, err = hostOf(r, v); err != nil || r.FormValue("start") == "" {
		return b, err
	}
	if plan, err := v.Maintain(r.Context(), b.ID, maintenanceOf(r.Form, v), true); err != nil {
		b.Problem = problemOf(err)
	} else {
		b.Plan = &plan
	}
	return b, nil
}

// maintenanceOf reads a form whose times are in the visitor's zone.
func maintenanceOf(form url.Values, v *visit) api.MaintenanceRequest {
	return api.MaintenanceRequest{Slot: api.Slot{Start: form.Get("start"), End: form.Get("end"), Zone: v.Zone.String()},
		Reason: form.Get("reason"), Anyway: form.Get("anyway") != ""}
}
