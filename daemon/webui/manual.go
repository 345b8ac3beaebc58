package webui

import (
	"io/fs"
	"net/http"
	"strings"
)

const pathManual = "/manual/"

// ManualPage returns the address of a page such as docs/reference/doctor.md#late. It is empty if this host has no manual.
func (s Site) ManualPage(page string) string {
	if s.Manual == nil {
		return ""
	}
	if _, err := fs.Stat(s.Manual, "index.html"); err != nil {
		return ""
	}
	return manualPath(page)
}

func manualPath(page string) string { return pathManual + strings.Replace(page, ".md", ".html", 1) }

// serveManual needs no login: people who cannot log in need the manual too.
func (s *Server) serveManual(w http.ResponseWriter, r *http.Request) {
	if s.cfg.Site.ManualPage("") == "" {
		s.notFound(w, r)
		return
	}
	w.Header().Set("Cache-Control", "no-cache")
	http.StripPrefix(pathManual, http.FileServerFS(s.cfg.Site.Manual)).ServeHTTP(w, r)
}
