package httpapi

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"vcn/api"
	"vcn/internal/caller"
)

const (
	// BodyBytesMax bounds the body of any request.
	BodyBytesMax = 1 << 20
	// smallBodyBytesMax is the most that a host reads from a sender without a valid token. The largest such request
	// finishes a login, with up to 8 KiB of the identity provider's code.
	smallBodyBytesMax = 10 << 10

	bodyTimeMax = 30 * time.Second // longest time a request's body may take to come
)

// bodyLimit returns the size of the largest body that an operation takes. op is nil for a route that this host does
// not know, which a newer leader may have.
func bodyLimit(op *huma.Operation) int64 {
	if op != nil && (op.RequestBody == nil || actionOf(op) == caller.LogIn) {
		return smallBodyBytesMax
	}
	return BodyBytesMax
}

// readRequest returns the body of a /v1 request, within the limit of its route. It checks the token before it reads a
// body that may be large. The guard checks the token of each request again, before the body is parsed.
func (s *Server) readRequest(w http.ResponseWriter, r *http.Request) ([]byte, error) {
	_, pattern := s.local.Handler(r)
	op := s.routes[pattern]
	limit := bodyLimit(op)
	mayBeLarge := r.ContentLength < 0 || r.ContentLength > smallBodyBytesMax
	if mayBeLarge && limit > smallBodyBytesMax {
		if err := s.checkToken(r); err != nil {
			s.auditUnread(r, op, asProblem(err))
			return nil, err
		}
	}
	return readBody(w, r, limit)
}

// checkToken returns an error unless a request has a valid token. Unless this host's state confirms the token, the
// leader decides: the state may be behind, or empty.
func (s *Server) checkToken(r *http.Request) error {
	header := r.Header.Get("Authorization")
	if _, refusal := s.authenticate(header); refusal == nil {
		return nil
	}
	_, err := askLeader(r.Context(), s, pathWho, accessRequest{auth: header}, s.bearerFor)
	return err
}

// auditUnread records a request that was refused for its token before its body was read.
func (s *Server) auditUnread(r *http.Request, op *huma.Operation, p *api.Problem) {
	if op == nil || s.cfg.Audit == nil || !refused(p.Status) {
		return
	}
	trace := &caller.Trace{Origin: originOf(caller.Caller{}, r.RemoteAddr, r.Method, r.URL.Path)}
	attributeSession(caller.WithTrace(r.Context(), trace), s.cfg.State.View(), credentialOf(r))
	s.auditRefusal(entryOf(trace.Origin, op.OperationID), p)
}

// readBody returns the whole body of a request. It refuses a body of more than bytesMax bytes,
// and one that takes longer than bodyTimeMax: a slow sender would hold a slot for ever.
func readBody(w http.ResponseWriter, r *http.Request, bytesMax int64) ([]byte, error) {
	if r.Body == nil || r.Body == http.NoBody {
		return nil, nil
	}
	if r.ContentLength > bytesMax {
		return nil, bodyTooLarge(bytesMax)
	}
	ctl := http.NewResponseController(w)
	if err := ctl.SetReadDeadline(time.Now().Add(bodyTimeMax)); err == nil {
		// What follows may take longer: a long poll is held, and reading on is how
		// the end of the connection is noticed.
		defer ctl.SetReadDeadline(time.Time{})
	}
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, bytesMax))
	var tooLarge *http.MaxBytesError
	switch {
	case errors.As(err, &tooLarge):
		return nil, bodyTooLarge(bytesMax)
	case errors.Is(err, os.ErrDeadlineExceeded):
		w.Header().Set("Connection", "close") // the rest of the body is no request
		return nil, newProblem(http.StatusRequestTimeout, api.CodeInvalid,
			fmt.Sprintf("the request's body did not come within %v", bodyTimeMax), "send it again")
	case err != nil:
		return nil, newProblem(http.StatusBadRequest, api.CodeInvalid, "the request's body ended early", "send it again")
	}
	return body, nil
}

func bodyTooLarge(bytesMax int64) *api.Problem {
	next := "send less: large content belongs into rolls"
	if bytesMax == smallBodyBytesMax {
		next = "send only the fields that /docs lists for this route"
	}
	return newProblem(http.StatusRequestEntityTooLarge, api.CodeTooLarge, fmt.Sprintf("the request's body is over %d bytes", bytesMax), next)
}

// withBody returns r with a body that was read before.
func withBody(r *http.Request, body []byte) *http.Request {
	r.Body = io.NopCloser(bytes.NewReader(body))
	r.ContentLength = int64(len(body))
	return r
}
