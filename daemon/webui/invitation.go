package webui

import (
	"net/http"
	"net/url"
	"strings"

	"vcn/api"
)

// invitationBody is the page that the link of an invitation opens.
type invitationBody struct {
	api.Invitation
	Code  string
	Login string // where the visitor logs in first, if they have to
}

// invitationsBody is the page on which managers make and end links.
type invitationsBody struct {
	Project string
	Unused  []api.Invitation
	Asked   api.InvitationRequest
	Link    string // of the invitation that was just made
	Problem *api.Problem
}

func (s *Server) invitationRoutes(mux *http.ServeMux) {
	mux.HandleFunc("GET "+api.PageInvitation, s.open(s.showInvitation))
	mux.HandleFunc("POST "+api.PageInvitation, s.open(s.acceptInvitation))
	mux.HandleFunc("POST "+api.PageInvitation+"/join", s.personal(s.joinProject))
	mux.HandleFunc("GET /projects/{name}/invitations", s.page(s.invitations))
	mux.HandleFunc("POST /projects/{name}/invitations", s.page(s.invitations))
}

// open is page for a page that needs no login. Its visit is nobody's.
func (s *Server) open(h func(http.ResponseWriter, *http.Request, *visit) error) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		anybody, err := s.asker(r, "")
		if err == nil {
			err = h(w, r, &visit{Client: anybody, Zone: zoneOf(r), Now: s.cfg.Now()})
		}
		if err != nil {
			s.showError(w, r, nil, err)
		}
	}
}

// showInvitation uses nothing up: mail programs open links before people do.
func (s *Server) showInvitation(w http.ResponseWriter, r *http.Request, anybody *visit) (err error) {
	b := invitationBody{Code: r.URL.Query().Get("code")}
	if b.Invitation, err = anybody.Invitation(r.Context(), b.Code); err != nil {
		return err
	}
	v, err := s.visitOf(r)
	if err != nil {
		v = nil
	}
	if b.Provider && (v == nil || v.Me == nil) {
		b.Login = "/login/provider?" + url.Values{"next": {r.URL.RequestURI()}}.Encode()
	}
	s.render(w, http.StatusOK, "invitation", view{Title: "Invitation", Who: v, Zone: anybody.Zone, Body: b})
	return nil
}

func (s *Server) acceptInvitation(w http.ResponseWriter, r *http.Request, anybody *visit) error {
	session, err := anybody.AcceptInvitation(r.Context(), r.PostFormValue("code"))
	if err != nil {
		return err
	}
	// The cookie outlasts the browser: without it the person would need a new link.
	setCookie(w, tokenCookie, session.Secret, session.Expires.Sub(session.Created))
	http.Redirect(w, r, "/profile", http.StatusSeeOther)
	return nil
}

func (s *Server) joinProject(w http.ResponseWriter, r *http.Request, v *visit) error {
	if _, err := v.JoinProject(r.Context(), r.PostFormValue("code")); err != nil {
		return err
	}
	setCookie(w, projectCookie, r.PostFormValue("project"), projectCookieLife)
	http.Redirect(w, r, "/profile", http.StatusSeeOther)
	return nil
}

// invitations shows the unused links of a project, after it has made or ended one if a form says so.
func (s *Server) invitations(w http.ResponseWriter, r *http.Request, v *visit) (err error) {
	b, status := invitationsBody{Project: r.PathValue("name")}, http.StatusOK
	if name := r.PostFormValue("revoke"); name != "" {
		err = v.RevokeInvitation(r.Context(), b.Project, name)
	} else if r.Method == http.MethodPost {
		b.Asked = api.InvitationRequest{Name: strings.TrimSpace(r.PostFormValue("name")), Role: api.ProjectRole(r.PostFormValue("role"))}
		b.Asked.Again = b.Asked.Role == ""
		var made api.Invitation
		if made, err = v.Invite(r.Context(), b.Project, b.Asked); err == nil {
			b.Link = origin(r) + made.Path
		}
	}
	if err != nil {
		b.Problem = problemOf(err)
		status = b.Problem.Status
	}
	if b.Unused, err = v.Invitations(r.Context(), b.Project); err != nil {
		return err
	}
	s.render(w, status, "invitations", view{Title: "Invitations to " + b.Project, Section: "projects", Who: v, Zone: v.Zone, Body: b})
	return nil
}
