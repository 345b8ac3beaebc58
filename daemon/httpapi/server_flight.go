package httpapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"vcn/api"
	"vcn/internal/limit"
)

// A request of the public API counts against up to three gates while it is in flight:
//
//	open     from its first byte to its last, by the size of its body. It is refused at once if the gate is full.
//	working  while it computes. It waits for a slot, and gives the slot up while it waits for anything else (limit.Yield).
//	sending  instead of working, while the client reads the answer. If the gate is full, it keeps its working slot.
//
// Terminals, relays and file transfers count only against a fourth gate, lasting.
var (
	openBounds    = limit.Bounds{Caller: 32 << 20, Group: 64 << 20, Total: 160 << 20} // bytes
	workingBounds = limit.Bounds{Caller: 3, Group: 6, Total: 16}
	sendingBounds = limit.Bounds{Caller: 3, Group: 6, Total: 32}
	lastingBounds = limit.Bounds{Caller: terminalsMax / 4, Group: terminalsMax / 2, Total: terminalsMax}
)

const (
	// requestBytes is what an open request counts beside its body. It covers a short answer at a forwarding host.
	requestBytes = 64 << 10
	// slotWaitMax is how long a request waits for a slot before it is refused.
	slotWaitMax = 10 * time.Second

	// A client has pieceTimeMax to read each piece of an answer, and answerTimeMax for all of it.
	pieceBytes    = 32 << 10
	pieceTimeMax  = 30 * time.Second
	answerTimeMax = 10 * time.Minute
)

// gates has the requests in flight at this host, of both listeners.
type gates struct{ open, working, sending, lasting *limit.Gate }

func newGates() gates {
	return gates{limit.NewGate(openBounds), limit.NewGate(workingBounds), limit.NewGate(sendingBounds), limit.NewGate(lastingBounds)}
}

// flight is a request that has passed the gate open. Only the request's own goroutine uses it.
type flight struct {
	gates
	share       limit.Share
	slot        *limit.Slot // of working; nil until the request computes
	stopSending func()      // nil unless it has a slot of sending
}

type flightKey struct{}

// flightOf returns nil for a request that lasts, and for the hosts' own requests.
func flightOf(ctx context.Context) *flight {
	f, _ := ctx.Value(flightKey{}).(*flight)
	return f
}

// inFlight is the middleware that counts a request against its caller's share, and frees what it holds at its end.
func (s *Server) inFlight(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		overrideUploadMethod(r) // the method decides which route it is
		share, lasts := s.senderOf(r).share, s.lasts(r)
		gate, weight := s.gates.open, requestBytes+bodyBytesOf(r)
		if lasts {
			gate, weight = s.gates.lasting, 1
		}
		release, err := gate.TryAcquire(share, weight)
		if err != nil {
			writeProblem(w, tooManyAtOnce(share, err))
			return
		}
		defer release()
		if lasts {
			next.ServeHTTP(w, r)
			return
		}
		f := &flight{gates: s.gates, share: share}
		defer f.end()
		next.ServeHTTP(&pacedAnswer{ResponseWriter: w, flight: f}, r.WithContext(context.WithValue(r.Context(), flightKey{}, f)))
	})
}

// lasts reports whether a request is for a terminal, a relay or an account's files. These stream in bounded memory.
func (s *Server) lasts(r *http.Request) bool {
	_, pattern := s.local.Handler(r)
	return servedHere(s.routes[pattern]) || pattern == "GET "+pathTerminal && upgrades(r)
}

// bodyBytesOf returns how much of a request's body may be read into memory.
func bodyBytesOf(r *http.Request) int64 {
	if r.ContentLength < 0 { // unknown
		return BodyBytesMax
	}
	return min(r.ContentLength, BodyBytesMax)
}

// working returns a handler that runs next once the request has a working slot.
func working(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		f := flightOf(r.Context())
		if f == nil {
			next(w, r)
			return
		}
		ctx, cancel := context.WithTimeout(r.Context(), slotWaitMax)
		defer cancel()
		var err error
		if f.slot, err = f.working.Enter(ctx, f.share); err != nil {
			writeProblem(w, tooManyAtOnce(f.share, err))
			return
		}
		next(w, r.WithContext(limit.WithSlot(r.Context(), f.slot)))
	}
}

// trySending moves a request to a sending slot if one is free, and reports whether it has one.
func (f *flight) trySending() bool {
	if f.stopSending == nil {
		f.stopSending, _ = f.sending.TryAcquire(f.share, 1) // nil if there is none
	}
	if f.stopSending != nil && f.slot != nil {
		f.slot.End()
	}
	return f.stopSending != nil
}

// awaitSending waits for a sending slot. Its error is the answer 429.
func (f *flight) awaitSending(ctx context.Context) (err error) {
	ctx, cancel := context.WithTimeout(ctx, slotWaitMax)
	defer cancel()
	if f.stopSending, err = f.sending.Acquire(ctx, f.share, 1); err != nil {
		return tooManyAtOnce(f.share, err)
	}
	return nil
}

func (f *flight) end() {
	if f.slot != nil {
		f.slot.End()
	}
	if f.stopSending != nil {
		f.stopSending()
	}
}

// tooManyAtOnce is the refusal of a request that a gate has not let pass.
func tooManyAtOnce(share limit.Share, err error) *api.Problem {
	detail, next := "", "nothing was done; try again in a second, with fewer requests at once"
	switch {
	case errors.Is(err, limit.ErrTotal):
		detail, next = "this host is busy with the requests of others", "nothing was done; try again in a second"
	case errors.Is(err, limit.ErrGroup):
		detail = "too many requests of " + share.Group + " are in progress"
	case share.Group == groupUnknown:
		detail = "too many requests from this address, without a token that is known here, are in progress"
	default:
		detail = "too many of your requests are in progress"
	}
	return newProblem(http.StatusTooManyRequests, api.CodeForbidden, detail, next)
}

// errNotRead is in the error of a write that the client has not taken. The connection is broken then.
var errNotRead = errors.New("the client does not read the answer")

// pacedAnswer frees the working slot of a request while its client reads, and gives up on a client that is too slow.
type pacedAnswer struct {
	http.ResponseWriter
	flight *flight
	began  time.Time // of the first write
}

func (a *pacedAnswer) Write(p []byte) (written int, err error) {
	if a.began.IsZero() {
		a.began = time.Now()
	}
	for written < len(p) {
		if a.flight.slot != nil {
			a.flight.trySending()
		}
		// The last deadline stays, for what net/http sends after the handler. The web UI's writers need none, and have none.
		left := min(pieceTimeMax, answerTimeMax-time.Since(a.began))
		_ = http.NewResponseController(a.ResponseWriter).SetWriteDeadline(time.Now().Add(left))
		n, err := a.ResponseWriter.Write(p[written:min(written+pieceBytes, len(p))])
		if written += n; err != nil {
			return written, fmt.Errorf("%w: %w", errNotRead, err)
		}
	}
	return written, nil
}

// Unwrap lets http.ResponseController reach the connection.
func (a *pacedAnswer) Unwrap() http.ResponseWriter { return a.ResponseWriter }
