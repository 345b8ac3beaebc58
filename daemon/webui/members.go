package webui

import (
	"net/http"
	"net/url"
	"strings"

	"vcn/api"
)

// memberRoutes serves the forms of members on the page of a project.
func (s *Server) memberRoutes(mux *http.ServeMux) {
	mux.HandleFunc("POST /projects/{name}/members", s.changeMember(setMember))
	mux.HandleFunc("POST /projects/{name}/members/remove", s.changeMember(func(r *http.Request, v *visit, project string) (api.ProjectMember, error) {
		return v.RemoveMember(r.Context(), project, typedIn(r, "id"), "")
	}))
}

// remainsBody is the page that lists the access which has not ended with a role.
type remainsBody struct {
	api.ProjectMember
	Back string
}

// changeMember is projectForm for a form that may take a role away.
func (s *Server) changeMember(do func(r *http.Request, v *visit, project string) (api.ProjectMember, error)) http.HandlerFunc {
	return s.page(func(w http.ResponseWriter, r *http.Request, v *visit) error {
		back := "/projects/" + url.PathEscape(r.PathValue("name"))
		switch m, err := do(r, v, r.PathValue("name")); {
		case err != nil:
			return s.showProject(w, r, v, problemOf(err))
		case len(m.Remains)+len(m.Leaves) > 0:
			return s.show(w, v, "member-remains", "What remains", "projects", remainsBody{m, back})
		}
		http.Redirect(w, r, back, http.StatusSeeOther)
		return nil
	})
}

// memberForm is the form that adds a person, as it was typed.
type memberForm struct{ Who, Role, Budget string }

func typedMember(r *http.Request) memberForm {
	return memberForm{typedIn(r, "who"), typedIn(r, "role"), typedIn(r, "member-budget")}
}

func setMember(r *http.Request, v *visit, project string) (api.ProjectMember, error) {
	f := typedMember(r)
	req := api.MemberRequest{Who: f.Who, Role: api.ProjectRole(f.Role)}
	if f.Budget != "" {
		limits, errs := api.Limits{}.With(api.LimitsText{Budgets: strings.Split(strings.ReplaceAll(f.Budget, ", ", ","), ",")})
		if len(errs) > 0 {
			return api.ProjectMember{}, api.Invalid("invalid member", errs)
		}
		req.Budgets = append([]api.Budget{}, limits.Budgets...)
	}
	return v.SetMember(r.Context(), project, req)
}
