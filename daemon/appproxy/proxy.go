package appproxy

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"vcn/api"
)

// loginTimeMax bounds a login command, on a frontend that a whole class asks at once.
const loginTimeMax = 2 * time.Minute

// ErrNotListening is what Visit.Dial returns while nothing listens in the frontend.
var ErrNotListening = errors.New("the application does not listen")

// ErrNoJob is what it returns instead for an application that runs as a job.
var ErrNoJob error = &notice{status: http.StatusServiceUnavailable, Title: "Your job does not run", Text: "It has ended, or has not started yet. " + goBack}

// Gate has the leader's word on who may open what. Errors that people should read are *api.Problem.
type Gate interface {
	// Redeem returns the label that a ticket is good for, and the value of that origin's cookie.
	Redeem(r *http.Request, ticket string) (label, cookie string, err error)
	// Enter begins the visit of a cookie's bearer. The request's context is that of the whole visit, and
	// the Gate calls end when the right is lost.
	Enter(r *http.Request, cookie string, end context.CancelCauseFunc) (Visit, error)
}

// Visit is the way of one account to one application.
type Visit struct {
	Label, Account string
	App            api.RollApp
	Dial           func(context.Context) (net.Conn, error)
	Notices        func() Notices
	// Run runs a command as the account, and returns what it has printed.
	Run func(ctx context.Context, command string) (string, error)
}

// Config is what New needs.
type Config struct {
	Domain string // DOMAIN[:PORT] of the site's applications, or empty
	Gate   Gate
	Others http.Handler // serves all other names
	Log    *slog.Logger
}

// Proxy serves the origins of applications.
type Proxy struct {
	cfg  Config
	life context.Context

	mu     sync.Mutex
	visits map[string]*visit // by cookie
}

// New returns a proxy whose visits end with life at the latest.
func New(life context.Context, cfg Config) *Proxy {
	return &Proxy{cfg: cfg, life: life, visits: map[string]*visit{}}
}

// ServeHTTP serves the application that the request's host name stands for, if it stands for one.
func (p *Proxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	label, ok := labelOf(r.Host, p.cfg.Domain)
	var err error
	switch {
	case !ok:
		p.cfg.Others.ServeHTTP(w, r)
	case foreign(r):
		err = errForeign
	case takesOverOrigin(r):
		err = errWorker
	case r.URL.Path == pathEnter:
		err = p.enter(w, r, label)
	default:
		err = p.pass(w, r, label)
	}
	if err != nil {
		p.explain(w, r, err)
	}
}

// enter swaps a ticket for the cookie. An old ticket does no harm to a browser that has the cookie.
func (p *Proxy) enter(w http.ResponseWriter, r *http.Request, label string) error {
	goodFor, cookie, err := p.cfg.Gate.Redeem(r, r.URL.Query().Get("ticket"))
	refusal, _ := errors.AsType[*api.Problem](err)
	if err == nil && goodFor == label {
		// Strict would leave the cookie out when the visitor comes from the pages.
		http.SetCookie(w, &http.Cookie{Name: cookieName, Value: cookie, Path: "/", Secure: true, HttpOnly: true, SameSite: http.SameSiteLaxMode})
	} else if err != nil && (refusal == nil || refusal.Status != http.StatusUnauthorized) {
		return err
	}
	redirect(w, pathStart)
	return nil
}

// pass serves a request of the cookie's bearer.
func (p *Proxy) pass(w http.ResponseWriter, r *http.Request, label string) error {
	cookie, err := r.Cookie(cookieName)
	if err != nil {
		return errNoCookie
	}
	v, err := p.join(r, cookie.Value)
	if err != nil {
		return err
	}
	defer p.leave(v)
	if err := v.await(r.Context()); err != nil {
		return err
	}
	ctx, end := context.WithCancelCause(r.Context())
	defer end(nil)
	defer context.AfterFunc(v.life, func() { end(context.Cause(v.life)) })()
	switch {
	case v.Label != label:
		return errNoCookie
	case r.URL.Path == pathStart:
		return start(ctx, w, v.Visit)
	case strings.HasPrefix(r.URL.Path, ownPaths):
		return serveNotices(w, r.URL.Path, v.Visit)
	}
	v.proxy.ServeHTTP(finalOnly{w}, r.WithContext(ctx))
	return nil
}

// start leads to the application's first page.
func start(ctx context.Context, w http.ResponseWriter, v Visit) error {
	if v.App.Login == "" {
		redirect(w, v.App.Path)
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, loginTimeMax)
	defer cancel()
	printed, err := v.Run(ctx, v.App.Login)
	if err != nil {
		return err
	}
	printed = strings.TrimSpace(printed) // the account's shell may have printed lines before
	u, err := url.Parse(printed[strings.LastIndexByte(printed, '\n')+1:])
	if err != nil || !strings.HasPrefix(u.RequestURI(), "/") || u.Host+u.Path == "" {
		return errNoAddress
	}
	redirect(w, withinOrigin(u))
	return nil
}

// withinOrigin returns path, query and fragment of an address, such that a browser finds no host in them.
func withinOrigin(u *url.URL) string {
	path := "/" + strings.TrimLeft(u.RequestURI(), "/")
	if u.Fragment != "" {
		path += "#" + u.EscapedFragment()
	}
	return path
}

func redirect(w http.ResponseWriter, path string) {
	ownHeaders(w.Header())
	w.Header().Set("Location", path)
	w.WriteHeader(http.StatusSeeOther)
}

// finalOnly drops an application's interim answers (1xx), whose headers nothing filters.
type finalOnly struct{ http.ResponseWriter }

func (w finalOnly) WriteHeader(status int) {
	if status >= http.StatusOK {
		w.ResponseWriter.WriteHeader(status)
	}
}

// Unwrap lets http.ResponseController reach the connection.
func (w finalOnly) Unwrap() http.ResponseWriter { return w.ResponseWriter }
