package webui

import (
	"net/http"
	"net/url"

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
}

func (s *Server) invitationRoutes(mux *http.ServeMux) {
	mux.HandleFunc("GET "+api.PageInvitation, s.open(s.showInvitation))
	mux.HandleFunc("POST "+api.PageInvitation, s.open(s.acceptInvitation))
	mux.HandleFunc("POST "+api.PageInvitation+"/join", s.personal(s.joinProject))
	p := formPage[invitationsBody]{s, mux, "invitations", "projects", func(b invitationsBody) string { return "Invitations to " + b.Project }, loadInvitations}
	p.serve("/projects/{name}/invitations")
	p.form("/projects/{name}/invitations", changeInvitations)
}

// open is page for a page that needs no login. Its visit is nobody's.
func (s *Server) open(h func(http.ResponseWriter, *http.Request, *visit) error) http.HandlerFunc {
	return s.withoutLogin(func(w http.ResponseWriter, r *http.Request) {
		anybody, err := s.asker(r, "")
		if err == nil {
			err = h(w, r, &visit{Client: anybody, Zone: zoneOf(r), Now: s.cfg.Now()})
		}
		if err != nil {
			s.showError(w, r, nil, err)
		}
	})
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
	http.Redirect(w, r, firstPage, http.StatusSeeOther)
	return nil
}

func (s *Server) joinProject(w http.ResponseWriter, r *http.Request, v *visit) error {
	if _, err := v.JoinProject(r.Context(), r.PostFormValue("code")); err != nil {
		return err
	}
	setCookie(w, projectCookie, r.PostFormValue("project"), projectCookieLife)
	http.Redirect(w, r, firstPage, http.StatusSeeOther)
	return nil
}

func loadInvitations(r *http.Request, v *visit) (b invitationsBody, err error) {
	b.Project = r.PathValue("name")
	b.Unused, err = v.Invitations(r.Context(), b.Project)
	return b, err
}

// changeInvitations makes a link to a project, or ends one.
func changeInvitations(w http.ResponseWriter, r *http.Request, v *visit) (string, error) {
	project, page := r.PathValue("name"), r.URL.EscapedPath()
	if name := r.PostFormValue("revoke"); name != "" {
		return page, v.RevokeInvitation(r.Context(), project, name)
	}
	role := api.ProjectRole(typedIn(r, "role"))
	made, err := v.Invite(r.Context(), project, api.InvitationRequest{Name: typedIn(r, "name"), Role: role, Again: role == ""})
	if err != nil {
		return "", err
	}
	return showOnce(w, page, origin(r)+made.Path) + "?" + url.Values{"for": {typedIn(r, "name")}}.Encode(), nil
}
