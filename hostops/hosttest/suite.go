package hosttest

import (
	"context"
	"slices"
	"testing"
	"time"
)

// testCase is one case of a driver's contract.
type testCase[Env any] struct {
	name string
	run  func(*testing.T, context.Context, Env)
}

// runCases runs each case as a subtest, with an environment from factory and a time limit.
func runCases[Env any](t *testing.T, limit time.Duration, factory func(*testing.T) Env, cases []testCase[Env]) {
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), limit)
			defer cancel()
			c.run(t, ctx, factory(t))
		})
	}
}

// findListed returns the first match among the objects that a driver lists, or nil.
func findListed[T any](t *testing.T, ctx context.Context, list func(context.Context) ([]T, error), match func(T) bool) *T {
	t.Helper()
	all, err := list(ctx)
	if err != nil {
		t.Fatalf("List: %v", err)
	}
	if i := slices.IndexFunc(all, match); i >= 0 {
		return &all[i]
	}
	return nil
}
