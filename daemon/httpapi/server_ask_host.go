package httpapi

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"vcn/api"
	"vcn/internal/limit"
	"vcn/internal/pause"
)

const (
	// DefaultTerminalLook is how long a revoked token or a former member still reaches a node.
	DefaultTerminalLook = 5 * time.Second

	decisionBytesMax = 256 << 10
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
			return granted, err
		}
		s.cfg.Log.Debug("cannot ask the leader for a decision", "leader", leader, "path", path, "err", err)
		if time.Now().After(deadline) || !pause.For(ctx, forwardRetryEvery) {
			return granted, noLeader("the leader does not answer")
		}
	}
}

// serveDecision returns the leader's side of askLeader.
func serveDecision[T any](s *Server, decide func(context.Context, accessRequest) (T, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if !s.isVerifiedLeader(r.Context()) {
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
// ends. If no leader answers for staleTimeMax, that counts as a refusal, because the right may have been revoked.
func (s *Server) awaitRefusal(ctx context.Context, ask func() error) *api.Problem {
	for answered := time.Now(); pause.For(ctx, s.cfg.TerminalLook); {
		err := ask()
		p, isProblem := errors.AsType[*api.Problem](err)
		switch {
		case isProblem && p.Status < http.StatusInternalServerError:
			return p
		case err == nil, isProblem && p.Code != api.CodeNoLeader:
			answered = time.Now()
		case time.Since(answered) >= staleTimeMax:
			return noLeader("no leader has confirmed this access for " + api.FormatDuration(staleTimeMax) + "; try again, or use another host")
		}
	}
	return nil
}

// askHost asks another host for path, with a header Authorization unless auth is empty, and reads its
// answer into out. The error is an *api.Problem if the host answered with one.
func (s *Server) askHost(ctx context.Context, host, path, auth string, bytesMax int64, out any) error {
	defer limit.Yield(ctx)()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+host+path, nil)
	if err != nil {
		return fmt.Errorf("make request: %w", err)
	}
	if auth != "" {
		req.Header.Set("Authorization", auth)
	}
	res, err := s.cfg.Cluster.HTTPClient(host).Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusOK {
		return refusalIn(res)
	}
	if err := json.NewDecoder(io.LimitReader(res.Body, bytesMax)).Decode(out); err != nil {
		return fmt.Errorf("read answer: %w", err)
	}
	return nil
}

// postHost sends JSON to another host. The caller closes the answer's body.
func (s *Server) postHost(ctx context.Context, host, path string, in any) (*http.Response, error) {
	defer limit.Yield(ctx)()
	body, _ := json.Marshal(in) // it is plain data
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+host+path, bytes.NewReader(body))
	if err != nil {
		return nil, fmt.Errorf("make request: %w", err)
	}
	return s.cfg.Cluster.HTTPClient(host).Do(req)
}

// refusalIn returns the problem in another host's answer, or else an error with its status.
func refusalIn(res *http.Response) error {
	p := &api.Problem{}
	if json.NewDecoder(io.LimitReader(res.Body, BodyBytesMax)).Decode(p) != nil || p.Detail == "" {
		return errors.New("it answers " + res.Status)
	}
	return p
}

// readJSON reads another host's request. It ignores unknown fields, because that host may be newer.
func readJSON(w http.ResponseWriter, r *http.Request, bytesMax int64, into any) error {
	body, err := readBody(w, r, bytesMax)
	if err != nil {
		return err
	}
	return json.Unmarshal(body, into)
}

// reply answers another host with err, or else with out in JSON.
func (s *Server) reply(w http.ResponseWriter, r *http.Request, out any, err error) {
	if err != nil {
		writeProblem(w, err)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	if err := json.NewEncoder(w).Encode(out); err != nil {
		s.cfg.Log.Debug("cannot send answer", "path", r.URL.Path, "peer", s.peer(r), "err", err)
	}
}
