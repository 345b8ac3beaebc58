package httpapi

import (
	"fmt"
	"net/http"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// isHelpdesk reports whether a person has the role helpdesk. It ends with the person's groups.
func (s *Server) isHelpdesk(v *fsm.View, person string) bool {
	if person == "" || len(s.cfg.Login.HelpdeskGroups) == 0 {
		return false
	}
	p, _ := v.Person(person)
	return p.InAnyGroup(s.cfg.Login.HelpdeskGroups)
}

// onlyHelps reports whether the bearer has the role helpdesk, and no role in a project.
func (b bearer) onlyHelps() bool {
	return b.Role == api.RoleHelpdesk || b.Helpdesk && len(b.Roles) == 0
}

// notForHelpdesk refuses an action, and says who may do it.
func notForHelpdesk(action caller.Action) *api.Problem {
	next := "ask an operator"
	if role := roleFor(action); role != "" {
		next = fmt.Sprintf("ask a %s of the project, or an operator", role)
	}
	if action == caller.Change {
		next += "; to enlarge its homes, resize the volume CLUSTER.homes"
	}
	return newProblem(http.StatusForbidden, api.CodeForbidden, "the helpdesk may only read the site's state and enlarge homes", next)
}

// checkEnlargement refuses each change of a volume but a larger size of a home. A suspension binds the helpdesk as it
// binds the project.
func checkEnlargement(v *fsm.View, d *model.DataVolume, req api.VolumeChange) error {
	if !req.OnlySize() {
		return notForHelpdesk(caller.ChangeVolume)
	}
	if !v.HoldsHomes(d) {
		return newProblem(http.StatusForbidden, api.CodeForbidden, v.DataName(d)+" is no home, and the helpdesk may only enlarge homes",
			"ask its owner, a manager of project "+d.Project+", or an operator")
	}
	if p, _ := v.Project(d.Project); p.Suspended != "" {
		return newProblem(http.StatusForbidden, api.CodeForbidden, fmt.Sprintf("project %s is suspended: %s", p.Name, p.Suspended), "ask an operator")
	}
	return nil
}
