package httpapi

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"vcn/api"
	"vcn/internal/pause"
)

const (
	// DefaultTerminalLook is how long a revoked token or a former member still reaches a node.
	DefaultTerminalLook = 5 * time.Second

	decisionBytesMax = 64 << 10
	decisionTimeMax  = 10 * time.Second
)

// accessRequest is a request that the host which was asked serves itself, because it lasts or is large.
// The leader only decides on it, and records it.
type accessRequest struct {
	auth, from    string // the header Authorization, and the asker's address
	route         string // method and path of the operation, as in the OpenAPI document
	ref           FindIn
	node, account string
	detail        string // what else the route's decision needs
	again         bool   // it was granted before: only a refusal is recorded
}

// askLeader has the leader decide on a request. Another host that leads is asked at path, where it runs
// decide with serveDecision.
func askLeader[T any](ctx context.Context, s *Server, path string, q accessRequest, decide func(context.Context, accessRequest) (T, error)) (granted T, err error) {
	ctx, cancel := context.WithTimeout(ctx, decisionTimeMax)
	defer cancel()
	query := url.Values{"reservation": {q.ref.ID}, "project": {q.ref.Project}, "node": {q.node}, "account": {q.account},
		"detail": {q.detail}, "route": {q.route}, "from": {q.from}, "again": {strconv.FormatBool(q.again)}}
	for deadline := time.Now().Add(s.cfg.LeaderWait); ; {
		leader, ok := s.awaitLeader(ctx, deadline)
		if !ok {
			return granted, noLeader("no host leads now")
		}
		if leader == s.cfg.HostID {
			return decide(ctx, q)
		}
		err = s.askHost(ctx, leader, path+"?"+query.Encode(), q.auth, decisionBytesMax, &granted)
		var p *api.Problem
		if err == nil || errors.As(err, &p) && p.Code != api.CodeNoLeader {
			return granted, unlessOlder(err, path, "the leader")
		}
		s.cfg.Log.Debug("ask the leader for a decision", "leader", leader, "path", path, "err", err)
		if time.Now().After(deadline) || !pause.For(ctx, forwardRetryEvery) {
			return granted, noLeader("the leader does not answer")
		}
	}
}

// unlessOlder returns the error of another host, unless it says that the host lacks the route.
func unlessOlder(err error, path, host string) error {
	if p := (*api.Problem)(nil); errors.As(err, &p) && p.Detail == "there is no "+path {
		return newProblem(http.StatusServiceUnavailable, api.CodeInternal, host+" runs an older vcnd, which cannot do this", "an operator has to finish the upgrade: vcnctl upgrade")
	}
	return err
}

// serveDecision returns the leader's side of askLeader.
func serveDecision[T any](s *Server, decide func(context.Context, accessRequest) (T, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if !s.cfg.Cluster.IsLeader() {
			writeProblem(w, noLeader("this host does not lead"))
			return
		}
		q := r.URL.Query()
		granted, err := decide(r.Context(), accessRequest{auth: r.Header.Get("Authorization"), from: q.Get("from"), route: q.Get("route"),
			ref: FindIn{ID: q.Get("reservation"), Project: q.Get("project")}, node: q.Get("node"), account: q.Get("account"), detail: q.Get("detail"), again: q.Get("again") == "true"})
		if err != nil {
			writeProblem(w, err)
			return
		}
		s.reply(w, r, granted, nil)
	}
}

// awaitRefusal asks again and again, and returns the leader's first refusal. It returns nil when ctx
// ends. A leader that is missing or does not answer refuses nothing.
func (s *Server) awaitRefusal(ctx context.Context, ask func() error) *api.Problem {
	for pause.For(ctx, s.cfg.TerminalLook) {
		if p := (*api.Problem)(nil); errors.As(ask(), &p) && p.Status < http.StatusInternalServerError {
			return p
		}
	}
	return nil
}
