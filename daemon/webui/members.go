package webui

import (
	"net/http"
	"slices"
	"strings"

	"vcn/api"
)

// memberRoutes serves the forms of members: on the page of a project, and on that of a cluster's people.
func (s *Server) memberRoutes(mux *http.ServeMux) {
	mux.HandleFunc("POST /projects/{name}/members", s.projectForm(setMember))
	mux.HandleFunc("POST /projects/{name}/members/remove", s.projectForm(func(r *http.Request, v *visit, project string) error {
		_, err := v.RemoveMember(r.Context(), project, typedIn(r, "id"), "")
		return err
	}))
	mux.HandleFunc("POST /clusters/{id}/members", s.page(s.addMemberAccounts))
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

// addMemberAccounts gives members accounts in a cluster. Accounts that are there stay as they are.
func (s *Server) addMemberAccounts(w http.ResponseWriter, r *http.Request, v *visit) error {
	c, _, err := v.Reservation(r.Context(), r.PathValue("id"), 0, 0)
	if err != nil {
		return err
	}
	ch := api.Change{AllMembers: new(typedIn(r, "allmembers") != "")}
	f := reserveForm{r.PostForm}
	for _, name := range f.words("members") {
		if !slices.ContainsFunc(c.Spec.Users, func(u api.User) bool { return u.Name == name }) {
			ch.Users = append(ch.Users, api.User{Name: name})
		}
	}
	if _, err := v.Change(r.Context(), c.ID, ch, ""); err != nil {
		return s.showUsers(w, r, v, usersBody{Form: f, Refused: refusal{Form: "members", Problem: problemOf(err)}})
	}
	leadBack(w, r, "users", "/clusters/"+c.ID+"/users")
	return nil
}
