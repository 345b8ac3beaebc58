package webui

import (
	"bytes"
	"io/fs"
	"net/http"
	"net/mail"
	"strings"
	"time"
)

// Site is how the provider presents itself on the pages.
type Site struct {
	Name    string // default: vcn
	Contact string // a mail address, a URL or any text
	Help    string // a URL
	// Logo is a picture, and LogoType its media type.
	Logo     []byte
	LogoType string
	// Manual has the site that make docs builds. It may be nil or empty.
	Manual fs.FS
}

// ContactURL returns where the contact leads, or "" if it is plain text.
func (s Site) ContactURL() string {
	if strings.HasPrefix(s.Contact, "https://") {
		return s.Contact
	}
	if a, err := mail.ParseAddress(s.Contact); err == nil {
		return "mailto:" + a.Address
	}
	return ""
}

func (s *Server) serveLogo(w http.ResponseWriter, r *http.Request) {
	if s.cfg.Site.Logo == nil {
		s.notFound(w, r)
		return
	}
	w.Header().Set("Content-Type", s.cfg.Site.LogoType)
	w.Header().Set("Cache-Control", "public, max-age=3600")
	// Drawing programs put styles into an SVG file. No script of it runs.
	w.Header().Set("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'; img-src data:; sandbox")
	http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(s.cfg.Site.Logo))
}
