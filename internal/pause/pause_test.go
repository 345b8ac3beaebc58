package pause

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestAPauseEndsWithItsTimeOrItsContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		for _, c := range []struct {
			d, passes time.Duration
			alive     bool
		}{
			{time.Minute, time.Minute, true},
			{-time.Minute, 0, true},
			{time.Hour, 59 * time.Minute, false},
			{time.Hour, 0, false},
			{0, 0, false},
		} {
			began := time.Now()
			alive := For(ctx, c.d)
			if took := time.Since(began); alive != c.alive || took != c.passes {
				t.Errorf("a pause of %v took %v and says %v, want %v and %v", c.d, took, alive, c.passes, c.alive)
			}
		}
	})
}

func TestABackoffDoublesUpToItsMaximumUntilItIsReset(t *testing.T) {
	b := Backoff{First: 500 * time.Millisecond, Max: 30 * time.Second}
	for range 2 {
		want := b.First
		for n := range 100 { // more doublings than a duration has bits
			if got := b.Next(); got != want || b.Nth(n) != want {
				t.Fatalf("pause %d is %v by Next and %v by Nth, want %v", n, got, b.Nth(n), want)
			}
			want = min(2*want, b.Max)
		}
		b.Reset()
	}
}
