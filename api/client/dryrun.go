package client

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"slices"

	"vcn/api"
)

var (
	// ErrWouldChange is the result of a call in a dry run if the leader would make the change.
	ErrWouldChange = errors.New("the change would be accepted; nothing was changed")
	// ErrNoDryRun is the result of a call in a dry run if the leader cannot try it. A leader of release 0.6 can
	// try only a few calls.
	ErrNoDryRun = errors.New("the leader has no dry run for this request; nothing was changed")
)

const paramDryRun = "dryRun"

type dryRunKey struct{}

// WithDryRun returns a context in which calls change nothing. A call that would change something fails with the
// leader's refusal, with [ErrWouldChange] or with [ErrNoDryRun]. Calls that only read work as usual.
func WithDryRun(ctx context.Context) context.Context {
	return context.WithValue(ctx, dryRunKey{}, true)
}

// IsDryRun reports whether ctx comes from [WithDryRun].
func IsDryRun(ctx context.Context) bool { return ctx.Value(dryRunKey{}) != nil }

type answerKey struct{}

// WithAnswer returns a context in which a call that fails with [ErrWouldChange] also returns the answer that the change
// would get. It is only for operations whose dry run answers as the real request does.
func WithAnswer(ctx context.Context) context.Context {
	return context.WithValue(ctx, answerKey{}, true)
}

// Precheck runs change as a dry run, and returns the refusal that it would get. It returns nil if the leader would
// accept the change, or cannot try it.
func Precheck(ctx context.Context, change func(context.Context) error) error {
	err := change(WithDryRun(ctx))
	if errors.Is(err, ErrWouldChange) || errors.Is(err, ErrNoDryRun) {
		return nil
	}
	return err
}

// Each makes a change for each item, and stops at the first refusal. In a dry run it tries all of them, each on the
// present state. So no change may depend on an earlier one.
func Each[T any](items []T, change func(T) error) (err error) {
	for _, item := range items {
		if err = change(item); err != nil && !errors.Is(err, ErrWouldChange) {
			break
		}
	}
	return err
}

// changes reports whether a request with this method and query may change something.
func changes(method string, query url.Values) bool {
	return method != http.MethodGet && method != http.MethodHead && query.Get(paramDryRun) != "true"
}

// try sends a call as a dry run, and returns its result as an error. Hosts of all releases refuse a query
// parameter that they do not know, so none takes the call for a real one.
func (c *Client) try(ctx context.Context, k call) error {
	query := url.Values{}
	maps.Copy(query, k.query)
	query.Set(paramDryRun, "true")
	k.query, k.repeatable = query, true
	if ctx.Value(answerKey{}) == nil {
		k.out = nil
	}
	_, err := c.send(ctx, k)
	if err == nil {
		return ErrWouldChange
	}
	p, refused := errors.AsType[*api.Problem](err)
	if refused && slices.ContainsFunc(p.Errors, func(e api.FieldError) bool { return e.Field == paramDryRun }) {
		return ErrNoDryRun
	}
	return err
}
