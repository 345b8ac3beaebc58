package caller

import (
	"context"
	"sync/atomic"
)

// Origin says for the audit trail who made a request, and from where. It gives no right. Log entries
// carry it, so the names of its fields stay.
type Origin struct {
	Who     string // as people call the caller; empty if nothing tells who it is
	Person  string
	Token   string // id
	From    string // the client's address
	Request string // method and path
}

// Trace follows one request from the API to the commands that are proposed for it.
type Trace struct {
	Origin
	// Project is that of a refused invitation, whose holder has no token that could name one.
	Project string
	// Committed is set once a command with this origin has changed the state.
	Committed atomic.Bool
}

type traceKey struct{}

// WithTrace returns the context of a request.
func WithTrace(ctx context.Context, t *Trace) context.Context {
	return context.WithValue(ctx, traceKey{}, t)
}

// TraceOf returns the trace of a request, or nil for what vcn does by itself.
func TraceOf(ctx context.Context) *Trace {
	t, _ := ctx.Value(traceKey{}).(*Trace)
	return t
}
