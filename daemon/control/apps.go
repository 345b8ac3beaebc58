package control

import (
	"cmp"
	"slices"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/rolls"
	"vcn/rolls/guestapi"
)

func (c *Control) frontendRolls(r *model.Reservation) []string {
	names := r.Rolls
	if r.Rollout != nil {
		names, _ = c.cfg.State.View().Software(r, &r.Nodes[0])
	}
	return names
}

// ShowsJobs reports whether a reservation's frontend answers requests about jobs. An opening runs none.
func (c *Control) ShowsJobs(r model.Reservation) bool {
	return !r.OnDemand() && c.planner.Catalog(r.Project).HasAbility(c.frontendRolls(&r), guestapi.UserJobs)
}

// Apps returns the web applications of the rolls that a reservation's frontend has. Where workers have devices, those
// that run as jobs come first.
func (c *Control) Apps(r model.Reservation) []api.RollApp {
	var onFrontend, asJobs []api.RollApp
	for _, a := range showApps(c.planner.Catalog(r.Project).Apps(c.frontendRolls(&r))) {
		if !a.Job {
			onFrontend = append(onFrontend, a)
		} else if c.ShowsJobs(r) {
			asJobs = append(asJobs, a)
		}
	}
	if slices.ContainsFunc(r.Spec.Workers, func(g api.WorkerGroup) bool { return g.Devices != "" }) {
		return append(asJobs, onFrontend...)
	}
	return append(onFrontend, asJobs...)
}

func showApps(apps []rolls.App) (out []api.RollApp) {
	for _, a := range apps {
		app := api.App{Name: a.Name, Title: a.Title, Description: a.Description, Admins: a.Who == rolls.WhoAdmins, Job: a.RunsAsJob()}
		out = append(out, api.RollApp{App: app, Port: a.Port, Socket: a.Socket, Path: cmp.Or(a.Path, "/"), Login: a.Login, Start: a.Start})
	}
	return out
}
