package webui

import (
	"cmp"
	"context"
	"io/fs"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/klauspost/compress/gzhttp"

	"vcn/api"
	"vcn/internal/limit"
)

// Config is what New needs.
type Config struct {
	// API answers the public API's requests and checks what their tokens may do.
	API http.Handler
	// Name and Version are this host's, for the foot of each page.
	Name, Version string
	Site          Site
	Log           *slog.Logger
	// Programs has vcnctl for people's own machines, as deploy/clients makes it. It may be nil.
	Programs fs.FS
	// Now is the time; nil for time.Now.
	Now func() time.Time
}

// Server serves the pages. What is no page goes to the API.
type Server struct {
	cfg       Config
	handler   http.Handler
	links     links
	openPages *limit.Gate     // see openBounds
	streams   context.Context // ends when the server stops
	stop      context.CancelFunc
}

// New makes a server. It starts nothing.
func New(cfg Config) (*Server, error) {
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	cfg.Site.Name = cmp.Or(cfg.Site.Name, "vcn")
	s := &Server{cfg: cfg, links: links{now: cfg.Now}, openPages: limit.NewGate(openBounds)}
	s.streams, s.stop = context.WithCancel(context.Background())
	s.handler = s.routes()
	return s, nil
}

// Stop ends the event streams, so that the HTTP server that carries them can shut down.
func (s *Server) Stop() { s.stop() }

// ServeHTTP serves a page, or what the API has at that path.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) { s.handler.ServeHTTP(w, r) }

// Routes returns the routes of all pages, forms and streams, for tests that must visit each of them.
func (s *Server) Routes() []*http.ServeMux { return []*http.ServeMux{s.pageRoutes(), s.streamRoutes()} }

// pageRoutes returns the routes of all pages and forms.
func (s *Server) pageRoutes() *http.ServeMux {
	pages := http.NewServeMux()
	pages.HandleFunc("GET /{$}", func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, firstPage, http.StatusSeeOther) })
	pages.HandleFunc("GET /download", s.showDownloads)
	pages.HandleFunc("GET /download/{file}", s.serveProgram)
	pages.HandleFunc("GET /logo", s.serveLogo)
	pages.HandleFunc("GET "+pathManual, s.serveManual)
	pages.HandleFunc("GET /login", s.showLogin)
	pages.HandleFunc("POST /login", s.withoutLogin(s.login))
	pages.HandleFunc("GET /logout", s.page(s.askLogout))
	pages.HandleFunc("POST /logout", s.logout)
	s.overviewRoutes(pages)
	s.myFilesRoutes(pages)
	s.feedRoutes(pages)
	s.followed(pages, "clusters", "Clusters", clustersData)
	s.hostsRoutes(pages)
	s.hostRoutes(pages)
	s.volumeRoutes(pages)
	s.offerRoutes(pages)
	s.tokenRoutes(pages)
	s.rollRoutes(pages)
	s.imageRoutes(pages)
	s.projectRoutes(pages)
	s.memberRoutes(pages)
	s.personRoutes(pages)
	s.followed(pages, "events", "Events", eventsData)
	s.clusterRoutes(pages)
	s.courseRoutes(pages)
	s.handOverRoutes(pages)
	s.keyRoutes(pages)
	s.workspaceRoutes(pages)
	s.providerRoutes(pages)
	s.deviceRoutes(pages)
	s.profileRoutes(pages)
	s.invitationRoutes(pages)
	s.reserveRoutes(pages)
	s.approvalRoutes(pages)
	s.calendarRoutes(pages)
	s.usageRoutes(pages)
	s.consoleRoutes(pages)
	s.appRoutes(pages)
	s.jobRoutes(pages)
	s.accountRoutes(pages)
	pages.HandleFunc("GET /audit", s.page(s.audit))
	pages.HandleFunc("GET /audit.csv", s.page(downloadAudit))
	return pages
}

func (s *Server) routes() http.Handler {
	pages := s.pageRoutes()
	guarded := http.NewCrossOriginProtection().Handler(secured(gzhttp.GzipHandler(pages)))
	streams := s.streamRoutes()
	guardedStreams := http.NewCrossOriginProtection().Handler(secured(streams))
	all := http.NewServeMux()
	all.HandleFunc("GET /assets/{version}/{name}", serveAsset)
	all.HandleFunc("POST "+api.PathLoginLink, s.createLink)
	all.HandleFunc("GET "+terminalPath, s.terminal)
	all.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		if _, pattern := streams.Handler(r); pattern != "" {
			guardedStreams.ServeHTTP(w, r)
			return
		}
		if _, pattern := pages.Handler(r); pattern != "" {
			limitForm(w, r, formBytesMax)
			guarded.ServeHTTP(w, r)
			return
		}
		if wantsPage(r) {
			secured(http.HandlerFunc(s.notFound)).ServeHTTP(w, r)
			return
		}
		s.cfg.API.ServeHTTP(w, r)
	})
	return all
}

// wantsPage reports whether a browser asks for an address outside the API.
func wantsPage(r *http.Request) bool {
	ofAPI := strings.HasPrefix(r.URL.Path, "/v1/") || slices.Contains([]string{api.PathHealth, api.PathMetric, api.PathDocs, "/openapi.json"}, r.URL.Path)
	return !ofAPI && r.Method == http.MethodGet && strings.Contains(r.Header.Get("Accept"), "text/html")
}

// contentPolicy lets a page load and reach this host only, and run no text as a script or style.
const contentPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self'; " +
	"form-action 'self'; base-uri 'none'; frame-ancestors 'none'"

func secured(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Security-Policy", contentPolicy)
		h.Set("X-Content-Type-Options", "nosniff")
		// Web applications of clusters may be of the same site, so their requests may carry the cookie.
		h.Set("Cross-Origin-Resource-Policy", "same-origin")
		h.Set("Referrer-Policy", "same-origin")
		h.Set("Cache-Control", "no-store") // pages are of one visitor, and of now
		next.ServeHTTP(w, r)
	})
}
