package cli

import (
	"net/http"

	"vcn/api"
)

// rolloutText says in a line how far nodes are with other software.
func rolloutText(p *api.Rollout) string {
	switch {
	case p == nil:
		return ""
	case len(p.Outdated) == 0:
		return oneLine(p.Message)
	}
	return oneLine(p.Message + "; outdated: " + someNodes(p.Outdated))
}

// renewCommand returns the command that renews an outdated frontend, or "".
func renewCommand(p *api.Rollout) string {
	if p == nil {
		return ""
	}
	return oneLine(p.Command)
}

// rollsOut is true while a rollout goes on by itself.
func rollsOut(r api.Reservation) bool {
	return r.Rollout != nil && (r.Rollout.State == api.RolloutBuilding || r.Rollout.State == api.RolloutRenewing)
}

// rolloutFailure returns the error of a change whose images cannot be built, or nil.
func rolloutFailure(r api.Reservation) error {
	if r.Rollout == nil || r.Rollout.State != api.RolloutFailed {
		return nil
	}
	return &api.Problem{Status: http.StatusConflict, Code: api.CodeConflict, Detail: r.Name + " does not get its software: " + r.Rollout.Message}
}
