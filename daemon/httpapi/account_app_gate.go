package httpapi

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"regexp"
	"strings"
	"sync/atomic"
	"time"

	"vcn/api"
	"vcn/daemon/appproxy"
	"vcn/daemon/httpapi/sshpool"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
	"vcn/internal/limit"
	"vcn/rolls/guestapi"
)

const (
	// pathAppGrant is the route on which the leader reads a pass, which stands in the header Authorization: see askLeader.
	pathAppGrant = "/internal/app"

	loginOutputBytesMax = 64 << 10
)

var passPattern = regexp.MustCompile(`^[\w-]+$`)

// appGrant is the leader's word on a pass.
type appGrant struct {
	Entrance entrance
	App      api.RollApp
	Label    string
	Cookie   string // the same as the pass, unless that is a ticket
	Notices  appproxy.Notices
}

// WithApps returns a handler that serves the web applications of clusters under their names, and gives
// all other names to others. Requests of applications do not count against Config.Rate.
func (s *Server) WithApps(others http.Handler) http.Handler {
	return appproxy.New(s.life, appproxy.Config{Domain: s.cfg.AppsDomain, Gate: s.apps, Others: others, Log: s.cfg.Log})
}

// appGrantFor is the leader's decision.
func (s entranceRoutes) appGrantFor(ctx context.Context, q accessRequest) (g appGrant, err error) {
	keys, err := passKeysOf(s.cfg.State.View())
	if err != nil {
		return g, err
	}
	p, ok := keys.open(q.auth, time.Now())
	if !ok {
		return g, wrongPass()
	}
	// The audit trail has the request that got the ticket.
	q = accessRequest{auth: p.Auth, from: q.from, route: "POST " + pathApp, ref: FindIn{ID: p.Reservation}, account: p.Account, again: true}
	if g.Entrance, err = s.entranceFor(ctx, q); err != nil {
		return appGrant{}, err
	}
	who, refusal := s.admitHeader(p.Auth, caller.UseAccount)
	if refusal != nil {
		return appGrant{}, refusal
	}
	r, app, err := s.appOf(who, q.ref, p.Account, p.App)
	if err != nil {
		return appGrant{}, err
	}
	if app.Job {
		app.Socket = guestapi.AppSocket(p.Account, app.Name)
	}
	g.App, g.Notices = app, noticesFor(who, &r, p.PagesHost)
	p.Expires = time.Time{}
	g.Label, g.Cookie = keys.label(p), keys.seal(p)
	return g, nil
}

func noticesFor(who caller.Caller, r *model.Reservation, pagesHost string) (n appproxy.Notices) {
	for _, notice := range fsm.Notices(r) {
		n.Texts = append(n.Texts, notice.Text)
	}
	mayExtend := r.Running() && who.May(caller.Change, r.Project)
	if len(n.Texts) > 0 && mayExtend && pagesHost != "" {
		n.MoreTime = "https://" + pagesHost + "/clusters/" + r.ID + "#time"
	}
	if full := r.Nodes[0].Full; full != "" {
		n.Texts = append(n.Texts, "On the frontend, "+full+". Nothing can be saved on a full disk: delete some files, or see Files on your page for more room.")
	}
	return n
}

func wrongPass() *api.Problem {
	return newProblem(http.StatusUnauthorized, api.CodeUnauthorized, "this ticket or cookie is wrong, or too old", "")
}

// appGate is the appproxy.Gate of a host.
type appGate struct{ entranceRoutes }

func (s appGate) ask(ctx context.Context, text, from string) (appGrant, error) {
	return askLeader(ctx, s.Server, pathAppGrant, accessRequest{auth: text, from: from}, s.appGrantFor)
}

// askFirst asks the leader about a text that anybody may have sent. A cookie is no ticket, and a ticket no cookie.
func (s appGate) askFirst(r *http.Request, text string, ticket bool) (appGrant, error) {
	from := clientOf(r, s.cfg.Proxies)
	switch {
	case len(text) > 2*credentialBytesMax || !passPattern.MatchString(text):
		return appGrant{}, wrongPass()
	case !s.limits.callers.Take("apps "+limit.Network(addressOf(from)), time.Now()):
		return appGrant{}, newProblem(http.StatusTooManyRequests, api.CodeForbidden, "this address opens applications too often", "")
	}
	g, err := s.ask(r.Context(), text, from)
	if err == nil && ticket == (g.Cookie == text) {
		return appGrant{}, wrongPass()
	}
	return g, err
}

func (s appGate) Redeem(r *http.Request, ticket string) (label, cookie string, err error) {
	g, err := s.askFirst(r, ticket, true)
	return g.Label, g.Cookie, err
}

func (s appGate) Enter(r *http.Request, cookie string, end context.CancelCauseFunc) (appproxy.Visit, error) {
	g, err := s.askFirst(r, cookie, false)
	if err != nil {
		return appproxy.Visit{}, err
	}
	ctx, from := r.Context(), clientOf(r, s.cfg.Proxies)
	var notices atomic.Pointer[appproxy.Notices]
	notices.Store(&g.Notices)
	go func() {
		refusal := s.awaitRefusal(ctx, func() error {
			now, err := s.ask(ctx, cookie, from)
			if err == nil {
				notices.Store(&now.Notices)
			}
			if err == nil && (now.Entrance.Host != g.Entrance.Host || now.App != g.App) {
				end(errors.New("the application has moved")) // the next request finds it
			}
			return err
		})
		if refusal != nil {
			end(refusal)
		}
	}()
	return appproxy.Visit{Label: g.Label, Account: g.Entrance.Account, App: g.App,
		Notices: func() appproxy.Notices { return *notices.Load() },
		Dial:    func(ctx context.Context) (net.Conn, error) { return s.dial(ctx, g) },
		Run:     func(ctx context.Context, command string) (string, error) { return s.run(ctx, g.Entrance, command) },
	}, nil
}

func (s appGate) dial(ctx context.Context, g appGrant) (net.Conn, error) {
	network, address := "unix", g.App.Socket
	if address == "" {
		network, address = "tcp", fmt.Sprint("127.0.0.1:", g.App.Port)
	}
	ch, err := s.frontends.Tunnel(ctx, g.Entrance.Login, network, address)
	switch {
	case errors.Is(err, sshpool.ErrRefused) && g.App.Job:
		return nil, appproxy.ErrNoJob
	case errors.Is(err, sshpool.ErrRefused):
		return nil, appproxy.ErrNotListening
	case err != nil:
		return nil, g.Entrance.appProblem(err)
	}
	return ch, nil
}

func (s appGate) run(ctx context.Context, at entrance, command string) (string, error) {
	ch, err := s.frontends.Command(ctx, at.Login, command)
	if err != nil {
		return "", at.appProblem(err)
	}
	defer ch.Close()
	defer context.AfterFunc(ctx, func() { ch.Close() })()
	ch.CloseWrite()
	printed, err := io.ReadAll(io.LimitReader(ch, loginOutputBytesMax))
	if err != nil || len(printed) == loginOutputBytesMax {
		return "", at.appProblem(err)
	}
	status, said, err := ch.Wait(ctx)
	if err == nil && status != 0 {
		said = strings.TrimSpace(said)
		err = newProblem(http.StatusServiceUnavailable, api.CodeInternal,
			strings.TrimSuffix(fmt.Sprintf("its login has failed: %.300s", said[strings.LastIndexByte(said, '\n')+1:]), ": "), "it may still be starting")
	}
	return string(printed), at.appProblem(err)
}

// appProblem is problem for the visitor of an application. The proxy takes a conflict for a cluster that does not run.
// This one does, so the visitor gets a status for which the page gives the advice and tries again.
func (at entrance) appProblem(err error) error {
	p := at.poolProblem(err)
	if p == nil {
		return err
	}
	p.Status = http.StatusServiceUnavailable
	return p
}
