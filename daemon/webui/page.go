package webui

import (
	"bytes"
	"cmp"
	"embed"
	"encoding/json"
	"errors"
	"html/template"
	"io/fs"
	"net/http"
	"net/url"
	"path"
	"strings"
	"sync"
	"time"

	"vcn/api"
	"vcn/api/client"
)

//go:embed pages
var pageFiles embed.FS

// view is what every template gets.
type view struct {
	Title   string // of the page; the layout adds the site's name
	Section string // the entry of the menu that it belongs to
	Who     *visit // nil where nobody is logged in
	Zone    *time.Location
	Now     time.Time
	Host    string
	Version string
	Site    Site
	Home    string     // the first page of a visitor who came by a personal link
	Stale   *staleness // render takes that of Who; it may be nil
	Body    any        // of the page itself
}

// pageTemplates has, by name, what reads a page together with the layout and the shared parts. A page is read when
// it is first shown. Most hosts never show one, and all of them would be three quarters of such a host's heap.
var pageTemplates = func() map[string]func() (*template.Template, error) {
	shared := sync.OnceValues(func() (*template.Template, error) {
		return template.New("").Funcs(functions).ParseFS(pageFiles, "pages/shared/*.html")
	})
	pages := map[string]func() (*template.Template, error){}
	files, _ := fs.Glob(pageFiles, "pages/*.html") // only a bad pattern is an error
	for _, f := range files {
		pages[strings.TrimSuffix(path.Base(f), ".html")] = sync.OnceValues(func() (*template.Template, error) {
			t, err := shared()
			if err == nil {
				t, err = t.Clone()
			}
			if err != nil {
				return nil, err
			}
			return t.ParseFS(pageFiles, f)
		})
	}
	return pages
}()

// page makes a handler of a function that writes a page for somebody who is logged in.
// An error that it returns is shown as a page, with the status and the next step of a
// *api.Problem.
func (s *Server) page(h func(http.ResponseWriter, *http.Request, *visit) error) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		v, err := s.visitOf(r)
		if err == nil && v.SeesSite() {
			v.Pending = sync.OnceValue(func() int { return pendingApprovals(r, v) })
		}
		if err == nil {
			err = s.admit(r, v.share(), func(r *http.Request) error { return h(w, r, v) })
		}
		if err != nil {
			s.showError(w, r, v, err)
		}
	}
}

// showError leads to the login where that is what is missing, and else shows what is wrong.
func (s *Server) showError(w http.ResponseWriter, r *http.Request, v *visit, err error) {
	if r.Context().Err() != nil {
		return // nobody is there any more
	}
	p := problemOf(err)
	if lacksLogin(err) {
		next := r.URL.RequestURI()
		if r.Method != http.MethodGet {
			next = ""
		}
		http.Redirect(w, r, "/login?"+url.Values{"next": {next}}.Encode(), http.StatusSeeOther)
		return
	}
	if v != nil && v.Waits() && p.Status == http.StatusForbidden {
		if !leadToWorkspaces(w, r, v) {
			http.Redirect(w, r, "/profile", http.StatusSeeOther) // it says whom to ask
		}
		return
	}
	if p.Code == api.CodeInternal {
		s.cfg.Log.Error("page failed", "path", r.URL.Path, "err", err)
	}
	if v != nil && v.Token.ID == "" {
		v = nil
	}
	s.render(w, p.Status, "problem", view{Title: problemTitle(p), Who: v, Zone: zoneOf(r), Body: p})
}

// lacksLogin reports whether a login would mend an error.
func lacksLogin(err error) bool {
	return err != nil && (errors.Is(err, errNotLoggedIn) || problemOf(err).Status == http.StatusUnauthorized)
}

// notFound answers a browser that asks for an address which is neither a page nor the API's.
func (s *Server) notFound(w http.ResponseWriter, r *http.Request) {
	v, err := s.visitOf(r)
	if err != nil {
		v = nil
	}
	s.render(w, http.StatusNotFound, "problem", view{Title: "There is no such page", Who: v, Zone: zoneOf(r),
		Body: &api.Problem{Detail: "No page has this address.", Next: "If you came by a link, check that it is whole."}})
}

// problemOf says what is wrong in the words of the API.
func problemOf(err error) *api.Problem {
	var p *api.Problem
	switch {
	case errors.As(err, &p):
		return p
	case errors.Is(err, client.ErrUnavailable):
		return &api.Problem{Status: http.StatusServiceUnavailable, Code: api.CodeNoLeader, Title: "No host leads now",
			Detail: "The hosts are choosing a new leader. Nothing was changed.", Next: "Load the page again in a few seconds."}
	}
	return &api.Problem{Status: http.StatusInternalServerError, Code: api.CodeInternal, Title: "Internal error",
		Detail: "Something went wrong inside vcnd.", Next: "The host's log says more (journalctl -u vcnd)."}
}

// show answers with a whole page.
func (s *Server) show(w http.ResponseWriter, v *visit, name, title, section string, body any) error {
	s.render(w, http.StatusOK, name, view{Title: title, Section: section, Who: v, Zone: v.Zone, Body: body})
	return nil
}

// render answers with a page in its layout.
func (s *Server) render(w http.ResponseWriter, status int, name string, data view) {
	data.Host, data.Version, data.Now = s.cfg.Name, s.cfg.Version, s.cfg.Now()
	if data.Who != nil {
		data.Stale = data.Who.stale
	}
	s.write(w, status, name, "layout", data)
}

// write answers with one part of a page. Nothing is sent of a part that fails half way.
func (s *Server) write(w http.ResponseWriter, status int, page, part string, data view) {
	text, err := s.part(page, part, data)
	if err != nil {
		s.cfg.Log.Error("cannot render page", "page", page, "part", part, "err", err)
		http.Error(w, "this page has a fault; the host's log says more", http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	// Only pages have it: browsers refuse an answer that has both this and a sandbox, as files have.
	w.Header().Set("Cross-Origin-Opener-Policy", "same-origin")
	w.WriteHeader(status)
	w.Write(text)
}

// part executes one part of a page.
func (s *Server) part(page, part string, data view) ([]byte, error) {
	t, err := pageTemplates[page]()
	if err != nil {
		return nil, err
	}
	data.Site, data.Now = s.cfg.Site, cmp.Or(data.Now, s.cfg.Now())
	var b bytes.Buffer
	err = t.ExecuteTemplate(&b, part, data)
	return b.Bytes(), err
}

func writeProblem(w http.ResponseWriter, p *api.Problem) {
	w.Header().Set("Content-Type", "application/problem+json")
	w.WriteHeader(p.Status)
	json.NewEncoder(w).Encode(p)
}
