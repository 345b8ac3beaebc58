package webui

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"vcn/api"
)

// memberRoutes serves the forms of members on the page of a project.
func (s *Server) memberRoutes(mux *http.ServeMux) {
	mux.HandleFunc("GET "+removalPath, s.page(s.showRemoval))
	mux.HandleFunc("POST /projects/{name}/orphans", s.page(s.handOverOrphan))
	mux.HandleFunc("POST /projects/{name}/members", s.changeMember(setMember))
	mux.HandleFunc("POST /projects/{name}/members/remove", s.changeMember(func(r *http.Request, v *visit, project string) (api.ProjectMember, error) {
		return v.RemoveMember(r.Context(), project, typedIn(r, "id"), "")
	}))
}

// lastManager is the only manager of a project, with the refusal that their removal would get.
type lastManager struct {
	ID      string
	Refusal *api.Problem
}

// lastManagerOf returns nil if the project has several managers or none, or if the visitor may remove its only one.
func lastManagerOf(ctx context.Context, v *visit, p api.ProjectDetail) *lastManager {
	managers := slices.DeleteFunc(slices.Clone(p.Members), func(m api.ProjectMember) bool { return m.Role != api.RoleManager })
	if len(managers) != 1 || !v.Manages(p.Name) {
		return nil
	}
	refusal := refusalOf(ctx, func(ctx context.Context) error {
		_, err := v.RemoveMember(ctx, p.Name, managers[0].ID, "")
		return err
	})
	if refusal == nil {
		return nil
	}
	return &lastManager{managers[0].ID, refusal}
}

// memberReport words the answer to a change that has taken a person's role away.
func memberReport(m api.ProjectMember, project, back string) removalReport {
	name := cmp.Or(m.Name, m.Mail, m.Subject)
	report := removalReport{Heading: name + " is removed", Lead: "Their own accounts, tokens and invitations end.", Projects: []string{project},
		Command: command("vcnctl", "member", "remove", m.ID, "--project", project), Back: back, BackText: "Back to the project"}
	if m.Role != "" {
		report.Heading = name + " is a " + m.RoleText() + " now"
		report.Command = command("vcnctl", "member", "add", m.ID, "--project", project, "--role", string(m.Role))
	}
	for _, access := range m.Remains { // first, because no other page lists them
		report.Left = append(report.Left, api.TextOf(access.Text, access.Parts))
	}
	report.Left = append(report.Left, leftTexts(m.Leaves)...)
	return report
}

// changeMember is projectForm for a form that may take a role away.
func (s *Server) changeMember(do func(r *http.Request, v *visit, project string) (api.ProjectMember, error)) http.HandlerFunc {
	return s.page(func(w http.ResponseWriter, r *http.Request, v *visit) error {
		back := "/projects/" + url.PathEscape(r.PathValue("name"))
		switch m, err := do(r, v, r.PathValue("name")); {
		case err != nil:
			return s.showProject(w, r, v, problemOf(err))
		case len(m.Remains)+len(m.Leaves) > 0:
			return leadToRemoval(w, r, v, memberReport(m, r.PathValue("name"), back))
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
