package httpapi

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"vcn/api"
	"vcn/internal/pause"
)

// Bounds of forwarding.
const (
	// DefaultLeaderWait is how long a request is held while nobody leads.
	DefaultLeaderWait = 5 * time.Second

	leaderPollEvery   = 25 * time.Millisecond // pace of looking for a leader while a request is held
	forwardRetryEvery = 50 * time.Millisecond // pace of asking again after a leader was lost
	waitSecondsMax    = 60                    // longest long poll
	forwardAnswerMax  = 90 * time.Second      // longest time until a forwarded answer begins: a full long poll and slack
	headerNotLeader   = "X-Vcn-Not-Leader"    // a forwarded request was refused before anything was done
)

// errNotLeader: the host asked does not lead; nothing was done.
var errNotLeader = errors.New("that host does not lead")

// errNoSlot says that the leader has a long answer, and that this host has no sending slot to pass it on.
var errNoSlot = errors.New("no slot for a long answer")

// route finds the host that answers a /v1 request from outside. It is this host if it leads,
// else the leader. Without a leader, a Raft peer answers some GETs from its own state (server_stale.go).
func (s *Server) route(w http.ResponseWriter, r *http.Request) {
	// Only another host may say that a request was forwarded, and that comes in
	// on the internal listener.
	r.Header.Del(api.HeaderForwarded)
	r.Header.Del(headerSender)
	answerHeaders(w.Header())
	if _, pattern := s.local.Handler(r); servedHere(s.routes[pattern]) {
		s.local.ServeHTTP(w, r)
		return
	}
	body, err := s.readRequest(w, r)
	if err != nil {
		writeProblem(w, err)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), forwardAnswerMax)
	defer cancel()
	deadline := time.Now().Add(s.cfg.LeaderWait)
	answer := &changeAnswer{ResponseWriter: w, when: s.repeatOf(r)}
	w = answer
	for {
		leader, ok := s.awaitLeader(ctx, deadline)
		if !ok {
			break
		}
		if leader == s.cfg.HostID {
			s.serveLocal(w, r, body)
			return
		}
		begin := time.Now()
		sent, err := s.forward(ctx, w, r, body, leader)
		if err == nil {
			return
		}
		if sent { // what the leader took, as in a long poll, is not waiting for one
			deadline = deadline.Add(time.Since(begin))
			r = withShorterWait(r, time.Since(begin))
			answer.mayBeDone = !onlyReads(r)
		}
		if errors.Is(err, errNoSlot) {
			if err = flightOf(ctx).awaitSending(ctx); err == nil {
				continue
			}
		}
		if busy, ok := errors.AsType[*api.Problem](err); ok {
			writeProblem(w, busy)
			return
		}
		s.cfg.Log.Debug("cannot forward a request", "leader", leader, "path", r.URL.Path, "err", err)
		if sent && !answer.when.repeatable(r) {
			break
		}
		if time.Now().After(deadline) || !pause.For(ctx, forwardRetryEvery) {
			break
		}
	}
	if r.Method == http.MethodGet && s.cfg.Cluster.IsPeer() {
		s.serveStale(w, r, body)
		return
	}
	writeProblem(w, noLeader(fmt.Sprintf("this host reaches no leader (waited %v)", s.cfg.LeaderWait))) // changeAnswer makes it 504 after a lost answer
}

// withShorterWait returns a long poll that ends when it would have ended at the leader that was lost. Its client
// waits no longer than that.
func withShorterWait(r *http.Request, waited time.Duration) *http.Request {
	query := r.URL.Query()
	wait, err := WaitIn{query.Get("wait")}.duration()
	if err != nil || wait == 0 {
		return r
	}
	query.Set("wait", max(wait-waited, time.Second).Round(time.Second).String())
	r = r.Clone(r.Context())
	r.URL.RawQuery = query.Encode()
	return r
}

// awaitLeader returns the leader's host id, waiting for one until deadline. It returns this host's id only
// after a majority of the voters has confirmed it.
func (s *Server) awaitLeader(ctx context.Context, deadline time.Time) (string, bool) {
	for {
		if s.isVerifiedLeader(ctx) {
			return s.cfg.HostID, true
		}
		// A host that knows itself as leader but is not (any more, or not yet)
		// ready to serve waits like any other.
		if id, _, ok := s.cfg.Cluster.Leader(); ok && id != s.cfg.HostID {
			return id, true
		}
		if !time.Now().Before(deadline) || !pause.For(ctx, leaderPollEvery) {
			return "", false
		}
	}
}

// forward sends the whole request to the leader and copies the answer. ctx bounds the time until the answer begins.
// After an error nothing has been written, and sent is true if the leader may have acted on the request.
func (s *Server) forward(ctx context.Context, w http.ResponseWriter, r *http.Request, body []byte, leader string) (sent bool, err error) {
	exchange, cancel := context.WithCancel(r.Context())
	defer cancel()
	begins := context.AfterFunc(ctx, cancel)
	defer begins()
	out, err := http.NewRequestWithContext(exchange, r.Method, "https://"+leader+r.URL.RequestURI(), bytes.NewReader(body))
	if err != nil {
		return false, fmt.Errorf("make request: %w", err)
	}
	for _, h := range []string{"Authorization", "Content-Type", api.HeaderIdempotencyKey, api.HeaderIfRevision, api.HeaderProject, headerSender, headerAppsDomain, headerPagesHost} {
		if v := r.Header.Values(h); len(v) > 0 {
			out.Header[http.CanonicalHeaderKey(h)] = v
		}
	}
	out.Header.Set(api.HeaderForwarded, s.cfg.HostID)
	out.Header.Set(headerRemote, r.RemoteAddr)
	res, err := s.cfg.Cluster.HTTPClient(leader).Do(out)
	if err != nil {
		// The text of a url.Error has the whole address in it, and with it the
		// key of a feed.
		var in *url.Error
		if errors.As(err, &in) {
			err = in.Err
		}
		return !neverSent(err), fmt.Errorf("ask %s: %w", leader, err)
	}
	defer res.Body.Close()
	starts := res.StatusCode == http.StatusServiceUnavailable && res.Header.Get("Content-Type") != problemType // its API is not up yet
	if starts || res.Header.Get(headerNotLeader) != "" {
		return false, fmt.Errorf("ask %s: %w", leader, errNotLeader)
	}
	s.limits.learn(credentialOf(r), senderIn(res.Header))
	// A short answer is read whole before it is passed on, so that a leader lost half-way is a clean retry.
	head, err := io.ReadAll(io.LimitReader(res.Body, requestBytes))
	if err != nil {
		return true, fmt.Errorf("read answer of %s: %w", leader, err)
	}
	if len(head) == requestBytes {
		if err := s.admitLongAnswer(ctx, r); err != nil {
			return true, err
		}
	}
	begins()
	for _, h := range []string{"Content-Type", "Retry-After", "WWW-Authenticate", "Allow", "Cache-Control", api.HeaderIndex, api.HeaderRevision, api.HeaderStale, api.HeaderWarning, "Location"} {
		if v := res.Header.Values(h); len(v) > 0 {
			w.Header()[http.CanonicalHeaderKey(h)] = v
		}
	}
	w.WriteHeader(res.StatusCode)
	if _, err := io.Copy(w, io.MultiReader(bytes.NewReader(head), res.Body)); err != nil && !errors.Is(err, errNotRead) {
		panic(http.ErrAbortHandler) // the client sees a broken connection, and not a shorter answer
	}
	return true, nil
}

// admitLongAnswer takes a sending slot for a long answer of the leader, because HTTP/2 buffers megabytes of one that
// is not read. If none is free, a request that can be sent again gets errNoSlot, and waits without its answer.
func (s *Server) admitLongAnswer(ctx context.Context, r *http.Request) error {
	switch f := flightOf(ctx); {
	case f == nil || f.trySending():
		return nil
	case s.repeatOf(r).repeatable(r):
		return errNoSlot
	default:
		return f.awaitSending(ctx)
	}
}

// answerHeaders sets what every answer of /v1 carries: some have secrets in them,
// of which no copy is to be kept, and the address of a feed is a secret by itself,
// which is to be told to nobody.
func answerHeaders(h http.Header) {
	h.Set("Cache-Control", "no-store")
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("X-Content-Type-Options", "nosniff")
}

// repeat says when a request may be sent again after its answer was lost: perhaps the
// leader carried out the first one.
type repeat string

const (
	always  repeat = "always"     // a second request changes nothing more
	withKey repeat = "with a key" // the state remembers requests by their Idempotency-Key
	never   repeat = "never"
)

// metaRepeat is the key under which an operation states its repeat.
const metaRepeat = "repeat"

// repeats returns op with the statement when its requests may be sent again. Every
// operation needs one, except those that only read.
func repeats(when repeat, op huma.Operation) huma.Operation {
	op.Metadata[metaRepeat] = when
	return op
}

// repeatOf returns when a request may be sent again. A request for a route that this host
// does not know may be sent again only if it reads.
func (s *Server) repeatOf(r *http.Request) repeat {
	if onlyReads(r) {
		return always
	}
	_, pattern := s.local.Handler(r)
	if op := s.routes[pattern]; op != nil {
		when, _ := op.Metadata[metaRepeat].(repeat)
		return when
	}
	return never
}

// onlyReads reports whether a request changes nothing.
func onlyReads(r *http.Request) bool {
	return r.Method == http.MethodGet || r.URL.Query().Get("dryRun") == "true"
}

// repeatable reports whether r may be sent again as it is.
func (when repeat) repeatable(r *http.Request) bool {
	return when == always || when == withKey && r.Header.Get(api.HeaderIdempotencyKey) != ""
}

// neverSent reports whether err came up while connecting, before anything was sent.
func neverSent(err error) bool {
	var op *net.OpError
	return errors.As(err, &op) && op.Op == "dial"
}

// serveForwarded answers a request that another host forwarded. It never forwards it again.
func (s *Server) serveForwarded(w http.ResponseWriter, r *http.Request) {
	if r.Header.Get(api.HeaderForwarded) != s.peer(r) {
		writeProblem(w, newProblem(http.StatusForbidden, api.CodeForbidden,
			"only hosts of this cluster forward requests, and each only in its own name", "use the host's API address"))
		return
	}
	if !s.isVerifiedLeader(r.Context()) {
		w.Header().Set(headerNotLeader, "true")
		writeProblem(w, noLeader("this host does not lead, and a request is forwarded only once"))
		return
	}
	r.RemoteAddr = r.Header.Get(headerRemote)
	if s.withinRateForwarded(w, r) {
		s.inFlight(compressed(http.HandlerFunc(s.readAndServe))).ServeHTTP(w, r)
	}
}

// readAndServe reads the body of a forwarded request, and answers it.
func (s *Server) readAndServe(w http.ResponseWriter, r *http.Request) {
	body, err := s.readRequest(w, r)
	if err != nil {
		writeProblem(w, err)
		return
	}
	s.serveLocal(w, r, body)
}
