package webui

import (
	"net/http"
	"strings"

	"vcn/api"
)

// memberRoutes serves the forms of members on the page of a project.
func (s *Server) memberRoutes(mux *http.ServeMux) {
	mux.HandleFunc("POST /projects/{name}/members", s.projectForm(setMember))
	mux.HandleFunc("POST /projects/{name}/members/remove", s.projectForm(func(r *http.Request, v *visit, project string) error {
		_, err := v.RemoveMember(r.Context(), project, typedIn(r, "id"), "")
		return err
	}))
}

// memberForm is the form that adds a person, as it was typed.
type memberForm struct{ Who, Role, Budget string }

func typedMember(r *http.Request) memberForm {
	return memberForm{typedIn(r, "who"), typedIn(r, "role"), typedIn(r, "member-budget")}
}

func setMember(r *http.Request, v *visit, project string) error {
	f := typedMember(r)
	req := api.MemberRequest{Who: f.Who, Role: api.ProjectRole(f.Role)}
	if f.Budget != "" {
		limits, errs := api.Limits{}.With(api.LimitsText{Budgets: strings.Split(strings.ReplaceAll(f.Budget, ", ", ","), ",")})
		if len(errs) > 0 {
			return api.Invalid("the member is not right", errs)
		}
		req.Budgets = append([]api.Budget{}, limits.Budgets...)
	}
	_, err := v.SetMember(r.Context(), project, req)
	return err
}
