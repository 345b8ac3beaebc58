package webui

import (
	"cmp"
	"errors"
	"net/http"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/wording"
)

// pathWorkspace, followed by a workspace's id, is its page for a visitor who is logged in.
const pathWorkspace = "/w/"

// workspaceVisit is one request for a page of a workspace.
type workspaceVisit struct {
	API   *client.Client
	Token string // the link's, or the login's
	api.Workspace
	Base string             // the path of the workspace's own page
	Date *api.WorkspaceDate // where the person can work now; nil if nowhere
	Who  *visit             // nil for the holder of a link
	Zone *time.Location

	stale *staleness // of the answers to the holder of a link
}

// tiles is what the template of that name takes.
type tiles struct {
	Base, Date string // the path of a workspace's page, and the id of a reservation
	Apps       []api.App
	Jobs       bool
}

// errDeadLink stands for every refusal of a link: its holder cannot log in instead.
var errDeadLink = &api.Problem{Status: http.StatusNotFound, Code: api.CodeNotFound, Title: "This link does not work",
	Detail: "The link was replaced, a part of it is missing, or its course is over.", Next: "Ask the person who invited you for your link."}

// errClosed says that no frontend runs. That is no failure, so a visitor is led to the workspace's page.
var errClosed = &api.Problem{Status: http.StatusConflict, Code: api.CodeConflict, Title: "The cluster does not run now",
	Detail: "The cluster cannot be used at this time.", Next: "Your page shows when it can."}

// workspacePage serves a pattern, such as "GET /files", below both addresses of a workspace.
func (s *Server) workspacePage(mux *http.ServeMux, pattern string, h func(http.ResponseWriter, *http.Request, *workspaceVisit) error) {
	s.workspacePageOr(mux, pattern, h, func(*http.Request, *workspaceVisit) string { return "" })
}

// workspacePageOr is workspacePage for a page with a substitute. If no cluster runs, elsewhere may return its address.
func (s *Server) workspacePageOr(mux *http.ServeMux, pattern string, h func(http.ResponseWriter, *http.Request, *workspaceVisit) error, elsewhere func(*http.Request, *workspaceVisit) string) {
	method, path, _ := strings.Cut(pattern, " ")
	serve := func(w http.ResponseWriter, r *http.Request) {
		v, err := s.workspaceOf(r)
		if v.Date == nil && r.Header.Get("HX-Request") == "" {
			if address := elsewhere(r, v); address != "" {
				http.Redirect(w, r, address, http.StatusSeeOther)
				return
			}
		}
		if err == nil {
			err = s.admit(r, v.share(), func(r *http.Request) error { return h(w, r, v) })
		}
		if err != nil {
			s.showWorkspaceError(w, r, v, err)
		}
	}
	mux.HandleFunc(method+" "+api.PathPersonal+"{code}"+path, serve)
	mux.HandleFunc(method+" "+pathWorkspace+"{workspace}"+path, serve)
}

// workspaceOf finds the workspace of a request. With an error, the visit has what is known so far.
func (s *Server) workspaceOf(r *http.Request) (v *workspaceVisit, err error) {
	v = &workspaceVisit{Zone: zoneOf(r)}
	if code := r.PathValue("code"); code != "" {
		v.Token, v.Base = api.LinkToken(code), api.PathPersonal+code
		v.stale = new(staleness)
		if v.API, err = s.askerIn(r, v.Token, "", v.stale.record); err != nil {
			return v, err
		}
		own, err := v.API.Workspaces(r.Context())
		if err != nil {
			return v, err
		}
		if len(own) == 0 {
			return v, errDeadLink
		}
		v.Workspace = own[0]
	} else {
		if v.Who, err = s.visitOf(r); err != nil {
			return v, err
		}
		v.API, v.Token = v.Who.Client, cookieValue(r, tokenCookie)
		if v.Workspace, err = v.API.Workspace(r.Context(), r.PathValue("workspace")); err != nil {
			return v, err
		}
		v.Base = pathWorkspace + v.ID
	}
	if len(v.Dates) > 0 && cookieValue(r, zoneCookie) == "" { // the browser has not told its zone yet
		if zone, err := api.LoadZone(v.Dates[0].Zone); err == nil {
			v.Zone = zone
		}
	}
	v.Date = usableDate(v.Dates, r.URL.Query().Get("date"))
	return v, nil
}

// usableDate returns the wanted date, if it can be used. A bookmark may name a date that is over:
// then it returns the first that can be used.
func usableDate(dates []api.WorkspaceDate, wanted string) (first *api.WorkspaceDate) {
	for i, d := range dates {
		switch {
		case d.Reservation == wanted && d.Usable:
			return &dates[i]
		case d.Reservation == wanted:
			return nil
		case d.Usable && first == nil:
			first = &dates[i]
		}
	}
	return first
}

// Heading returns what people call the course.
func (v *workspaceVisit) Heading() string { return cmp.Or(v.Title, v.Name) }

// running returns the date in which the person can work now, or else a refusal.
func (v *workspaceVisit) running() (api.WorkspaceDate, error) {
	if v.Date == nil {
		return api.WorkspaceDate{}, errClosed
	}
	return *v.Date, nil
}

// showIn answers with a page of a workspace.
func (s *Server) showIn(w http.ResponseWriter, v *workspaceVisit, status int, name, title string, body any) error {
	page := view{Title: title, Section: "workspaces", Who: v.Who, Zone: v.Zone, Body: body}
	if v.Who == nil {
		page.Home, page.Stale = v.Base, v.stale
	}
	s.render(w, status, name, page)
	return nil
}

// showWorkspaceError shows what is wrong. It logs no path, because that of a link is a secret.
func (s *Server) showWorkspaceError(w http.ResponseWriter, r *http.Request, v *workspaceVisit, err error) {
	p := problemOf(err)
	if r.Method == http.MethodGet && r.Header.Get("HX-Request") != "" { // a page that renews a part
		if p.Status < http.StatusInternalServerError && p.Status != http.StatusTooManyRequests {
			w.Header().Set("HX-Refresh", "true")
		}
		w.WriteHeader(http.StatusNoContent)
		return
	}
	if r.Header.Get("Accept") == "application/problem+json" { // a script, which shows the sentences
		if r.PathValue("code") != "" && p.Status == http.StatusUnauthorized {
			p = errDeadLink
		} else if lacksLogin(err) {
			p = &api.Problem{Status: http.StatusUnauthorized, Code: api.CodeUnauthorized, Detail: "Your login has ended.", Next: "Load the page again to log in."}
		}
		reader := webReader(v.Zone, s.cfg.Now())
		writeProblem(w, &api.Problem{Status: p.Status, Code: p.Code, Kind: p.Kind, Detail: wording.Sentence(reader.Format(p.Description())), Next: wordsOf(reader, p).Next})
		return
	}
	if errors.Is(err, errClosed) && r.Method == http.MethodGet && r.Header.Get("Upgrade") == "" {
		http.Redirect(w, r, v.Base, http.StatusSeeOther)
		return
	}
	if page := pageOfEndedCourse(r, v); page != "" && p.Status == http.StatusNotFound {
		http.Redirect(w, r, page, http.StatusSeeOther)
		return
	}
	if r.PathValue("code") == "" && (v.ID == "" || p.Status == http.StatusUnauthorized) {
		s.showError(w, r, v.Who, err)
		return
	}
	if r.Context().Err() != nil {
		return
	}
	page := view{Title: problemTitle(p), Who: v.Who, Zone: v.Zone, Home: v.Base, Body: p}
	if p.Status == http.StatusUnauthorized || errors.Is(err, errDeadLink) {
		p = errDeadLink
		page.Title, page.Home, page.Body = p.Title, "", p
	}
	if p.Code == api.CodeInternal {
		s.cfg.Log.Error("page failed", "route", r.Pattern, "err", err)
	}
	s.render(w, p.Status, "problem", page)
}

// pageOfEndedCourse returns the URL of the cluster or the course of a workspace that has ended with it. It is empty unless a
// visitor who may see that page has followed a link to the workspace.
func pageOfEndedCourse(r *http.Request, v *workspaceVisit) string {
	if v.Who == nil || v.ID != "" || r.Method != http.MethodGet || r.Header.Get("Upgrade") != "" {
		return ""
	}
	id, _, _ := strings.Cut(r.PathValue("workspace"), "_")
	c, err := v.Who.Course(r.Context(), id)
	if err != nil || c.Left > 0 || c.Current.Files != nil { // the refusal of an access to files says where they are
		return ""
	}
	return courseCard{Course: c}.Page()
}
