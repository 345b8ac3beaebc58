package httpapi

import (
	"context"
	"errors"
	"net/http"
	"sync"
	"time"

	"vcn/api"
)

// pathWho is the route on which the leader says whose token a request has: GET, with the
// header Authorization, answers a bearer. Hosts outside the Raft group know no tokens.
const pathWho = "/internal/who"

const (
	whoTimeMax = 3 * time.Second
	whoKept    = time.Minute // while a host leads, a revoked token reads metrics no longer than this
	readersMax = 64          // tokens that are remembered
)

// readers remembers whose token the leader said it was. While there is no leader to ask, the
// last answer holds for staleTimeMax: metrics are needed most when something is wrong.
type readers struct {
	mu    sync.Mutex
	known map[string]reader // by the token's hash
}

type reader struct {
	who   bearer
	asked time.Time
}

// readerOf returns who sends a request for metrics, on any host.
func (s *Server) readerOf(r *http.Request) (bearer, error) {
	header := r.Header.Get("Authorization")
	if s.hasUsableState() && s.knowsRevocations() {
		return s.bearerFor(r.Context(), accessRequest{auth: header})
	}
	who, err := s.readerByLeader(r.Context(), header)
	switch {
	case !errors.Is(err, errNoVerdict):
		return who, err
	case s.cfg.Cluster.IsPeer():
		return s.localOperator(r)
	}
	return bearer{}, noLeader("no leader can say whose token this is")
}

// errNoVerdict says that no leader has judged a token within staleTimeMax.
var errNoVerdict = errors.New("no leader has judged the token")

// readerByLeader returns the leader's recent word on a token. The error is its refusal, or errNoVerdict.
func (s *Server) readerByLeader(ctx context.Context, header string) (bearer, error) {
	key := string(api.HashToken(header))
	s.readers.mu.Lock()
	last, known := s.readers.known[key]
	s.readers.mu.Unlock()
	if known && time.Since(last.asked) < whoKept {
		return last.who, nil
	}
	who, err := s.askWho(ctx, header)
	var refused *api.Problem
	s.readers.mu.Lock()
	defer s.readers.mu.Unlock()
	switch {
	case errors.As(err, &refused):
		delete(s.readers.known, key)
		return bearer{}, refused
	case err != nil && known && time.Since(last.asked) < staleTimeMax:
		return last.who, nil
	case err != nil:
		s.cfg.Log.Debug("cannot ask whose token it is", "err", err)
		return bearer{}, errNoVerdict
	}
	if s.readers.known == nil || len(s.readers.known) >= readersMax {
		s.readers.known = map[string]reader{}
	}
	s.readers.known[key] = reader{who, time.Now()}
	return who, nil
}

// askWho asks the leader. A problem is its answer about the token.
func (s *Server) askWho(ctx context.Context, header string) (who bearer, err error) {
	ctx, cancel := context.WithTimeout(ctx, whoTimeMax)
	defer cancel()
	who, err = askLeader(ctx, s, pathWho, accessRequest{auth: header}, s.bearerFor)
	if p := (*api.Problem)(nil); errors.As(err, &p) && p.Status >= 500 {
		err = errors.New(p.Detail)
	}
	return who, err
}

// bearerFor returns whose a token is, by this host's state.
func (s *Server) bearerFor(_ context.Context, q accessRequest) (bearer, error) {
	who, p := s.authenticate(q.auth)
	if p != nil {
		return bearer{}, p
	}
	return who, nil
}
