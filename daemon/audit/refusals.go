package audit

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"vcn/api"
	"vcn/internal/limit"
)

// Anybody can be refused as often as they like, so refusals get entries only at these rates. With their
// sums they make at most some 9 000 entries a day.
const (
	oneCallerEvery, oneCallerBurst = time.Minute, 60        // of one person, token or address
	knownEvery, knownBurst         = 20 * time.Second, 1000 // of all who have a valid token
	strangersEvery, strangersBurst = time.Minute, 200       // of all others

	sumsEvery = 10 * time.Minute
	sumsMax   = 10 // callers of each kind that get a sum of their own
)

// refusals bounds the entries of one kind of callers. It counts the refusals that get none.
type refusals struct {
	each, all *limit.Buckets
	mu        sync.Mutex
	sums      map[string]api.AuditEntry // the last refusal with the count, by caller; "" is all further callers
}

func newRefusals(every time.Duration, burst int) *refusals {
	return &refusals{each: limit.NewBuckets(oneCallerEvery, oneCallerBurst), all: limit.NewBuckets(every, burst), sums: map[string]api.AuditEntry{}}
}

// admit reports whether a refusal gets an entry, and counts it otherwise.
func (r *refusals) admit(e api.AuditEntry) bool {
	who := cmp.Or(e.Person, e.Token, limit.Network(e.From))
	if r.each.Take(who, e.Time) && r.all.Take("", e.Time) {
		return true
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	refusal := *e.Refusal
	if _, has := r.sums[who]; !has && len(r.sums) >= sumsMax {
		who, e = "", api.AuditEntry{Time: e.Time, Who: "several", What: e.What}
	}
	if refusal.Count = 1; r.sums[who].Refusal != nil {
		refusal.Count += r.sums[who].Refusal.Count
	}
	e.Refusal = &refusal
	r.sums[who] = e
	return false
}

// takeSums returns the sums, and begins new ones.
func (r *refusals) takeSums() []api.AuditEntry {
	r.mu.Lock()
	defer r.mu.Unlock()
	defer clear(r.sums)
	return slices.Collect(maps.Values(r.sums))
}
