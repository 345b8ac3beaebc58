package limit

import (
	"sync"
	"time"

	"golang.org/x/time/rate"
)

// keysMax bounds one generation of a Recent.
const keysMax = 1 << 15

// Recent is a map that keeps the keys that were used last, at least keysMax and at most twice as many.
// The zero value is empty. Many goroutines may use it.
type Recent[V any] struct {
	mu         sync.Mutex
	young, old map[string]V
}

// Update replaces the value of a key, which is zero if the key is unknown, and returns the new value.
func (r *Recent[V]) Update(key string, change func(V) V) V {
	r.mu.Lock()
	defer r.mu.Unlock()
	v, ok := r.young[key]
	if !ok {
		v = r.old[key]
		if r.young == nil || len(r.young) >= keysMax {
			r.young, r.old = map[string]V{}, r.young
		}
	}
	v = change(v)
	r.young[key] = v
	return v
}

// Get returns the value of a key, or zero. It does not count as a use.
func (r *Recent[V]) Get(key string) V {
	r.mu.Lock()
	defer r.mu.Unlock()
	if v, ok := r.young[key]; ok {
		return v
	}
	return r.old[key]
}

// Buckets has a token bucket for each key. A key that was forgotten gets a full bucket.
type Buckets struct {
	every time.Duration
	burst int
	byKey Recent[*rate.Limiter]
}

// NewBuckets returns buckets of burst tokens, which gain one token in every period.
func NewBuckets(every time.Duration, burst int) *Buckets { return &Buckets{every: every, burst: burst} }

// Take takes a token from the bucket of a key. It reports false if the bucket is empty.
func (b *Buckets) Take(key string, now time.Time) bool {
	return b.byKey.Update(key, func(l *rate.Limiter) *rate.Limiter {
		if l == nil {
			l = rate.NewLimiter(rate.Every(b.every), b.burst)
		}
		return l
	}).AllowN(now, 1)
}
