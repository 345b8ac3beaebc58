//go:build rooted && scenarios

package stress

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"time"

	"vcn/api"
	"vcn/api/client"
	"vcn/internal/pause"
	"vcn/test/testbed"
)

const (
	turnsMax      = 2000 // of one client
	attemptsMax   = 6    // of a change with a key
	insistenceMax = 50   // attempts of a change that the client insists on
	retryPause    = 200 * time.Millisecond
	// impatience is the timeout of most attempts. It keeps the clients from all waiting at a host that is cut off.
	impatience = 1500 * time.Millisecond
)

// recorder collects the history of a site.
type recorder struct {
	*site
	requests sync.WaitGroup // all that may still add to the history
	hurry    chan struct{}  // a user who receives from it takes a turn at once

	mu      sync.Mutex
	history History
}

func (r *recorder) record(add func(*History)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	add(&r.history)
}

// list asks a host once for reservations or volumes, and records the listing if it gets one.
func (r *recorder) list(h *testbed.Host, token string, find client.Find, ofVolumes bool) (Listing, error) {
	l := Listing{Attempt: Attempt{Host: h.Name, Sent: r.now(), Status: http.StatusOK}, Project: find.Project, OfVolumes: ofVolumes}
	c := r.client(h, client.Config{Token: token, RetryFor: noRetry, OnStale: func(client.Stale) { l.Stale = true }})
	var err error
	if ofVolumes {
		l.Volumes, err = c.Volumes(r.t.Context(), find.Project)
	} else {
		l.Clusters, _, err = c.FindReservations(r.t.Context(), find)
	}
	l.Answered = r.now()
	if err == nil {
		r.record(func(h *History) { h.Listings = append(h.Listings, l) })
	}
	return l, err
}

// watch lists the clusters of all projects at each host, until ctx ends.
func (r *recorder) watch(ctx context.Context) {
	for pause.For(ctx, time.Second) {
		for _, h := range r.Hosts {
			r.requests.Go(func() { _, _ = r.list(h, r.operator, client.Find{}, false) }) // a host may be down
		}
	}
}

// user is a client that makes one change after the other.
type user struct {
	*recorder
	rand           *rand.Rand
	name           string
	project, token string

	hurried    bool     // a fault is about to begin, and the user will wait for what a host says about it
	names      int      // that it has made up
	shared     object   // a cluster that all users of the project extend
	own        []object // the clusters or volumes that it has made, or may have; without an id if it was told none
	repeatable []sent   // acknowledged changes whose objects it has not tried to remove
}

// sent is a change with its request.
type sent struct {
	*Change
	request request
}

func pick[T any](r *rand.Rand, from []T) T { return from[r.IntN(len(from))] }

func between(r *rand.Rand, low, high time.Duration) time.Duration {
	return low + time.Duration(r.Int64N(int64(high-low)))
}

// run takes turns until ctx ends.
func (u *user) run(ctx context.Context, turn func()) {
	for range turnsMax {
		select {
		case <-ctx.Done():
			return
		case <-u.hurry:
			u.hurried = true
		case <-time.After(between(u.rand, 100*time.Millisecond, 700*time.Millisecond)):
			u.hurried = false
		}
		turn()
	}
}

// amidRequests calls do while the users send requests without a pause. Otherwise a fault would hardly
// ever fall between a commit and its answer.
func (r *recorder) amidRequests(do func() error) error {
	done := make(chan struct{})
	defer close(done)
	go func() {
		for {
			select {
			case r.hurry <- struct{}{}:
			case <-done:
				return
			}
		}
	}()
	time.Sleep(200 * time.Millisecond)
	return do()
}

func (u *user) newName() string {
	u.names++
	return fmt.Sprintf("%sn%d", u.name, u.names)
}

// prepare records a change, and returns it with its request.
func (u *user) prepare(c *Change, method, path string, body []byte) sent {
	c.Project = u.project
	u.record(func(h *History) { h.Changes = append(h.Changes, c) })
	return sent{c, request{method: method, path: path, token: u.token, body: body}}
}

// change sends a change with an idempotency key. While the outcome is open, it mostly asks again.
// Sometimes it leaves the outcome unknown, or believes a 503. At the start of a fault it always believes that.
func (u *user) change(c *Change, method, path string, body []byte) {
	s := u.prepare(c, method, path, body)
	s.request.key = client.NewKey()
	for range attemptsMax {
		a := u.attempt(s)
		if a.acknowledged() {
			u.repeatable = append(u.repeatable, s)
		}
		givesUp := u.rand.IntN(4) == 0 || u.hurried && a.postponed()
		if a.acknowledged() || a.rejected() || givesUp {
			return
		}
		time.Sleep(retryPause)
	}
}

// attempt sends a change to some host. Straight after an acknowledgement, it has some host list the project's objects.
func (u *user) attempt(s sent) Attempt {
	timeout := impatience
	if u.rand.IntN(4) == 0 || u.hurried && len(s.Attempts) == 0 {
		timeout = answerTimeMax
	}
	a := u.send(pick(u.rand, u.Hosts), s.request, timeout)
	s.Attempts = append(s.Attempts, a)
	if a.acknowledged() && s.Kind != Revoke {
		h, ofVolumes := pick(u.rand, u.Hosts), s.Kind == CreateVolume || s.Kind == DeleteVolume
		u.requests.Go(func() { _, _ = u.list(h, u.token, client.Find{Project: u.project}, ofVolumes) }) // a host may be down
	}
	return a
}

// create makes a cluster or a volume.
func (u *user) create(c *Change, path string, body []byte) {
	u.change(c, http.MethodPost, path, body)
	if c.possibleAt(u.now()) {
		told, _ := c.acknowledgement()
		u.own = append(u.own, object{name: c.Object, id: told.ID})
	}
}

// remove releases one of the user's clusters, or deletes one of its volumes. It insists, because an object that
// stayed would use up the project's quota.
func (u *user) remove(kind Kind, collection string) {
	o := pick(u.rand, u.own)
	u.own = slices.DeleteFunc(u.own, func(other object) bool { return other == o })
	u.repeatable = slices.DeleteFunc(u.repeatable, func(s sent) bool { return s.Object == o.name })
	u.insist(u.prepare(&Change{Kind: kind, Object: o.name}, http.MethodDelete, pathOf(collection, o)+"?purge=true", nil))
}

// insist sends a change until it is acknowledged or rejected, and returns the last attempt.
func (u *user) insist(s sent) (last Attempt) {
	for range insistenceMax {
		if last = u.attempt(s); last.acknowledged() || last.rejected() || !pause.For(u.t.Context(), retryPause) {
			break
		}
	}
	return last
}

func pathOf(collection string, o object) string { return collection + "/" + cmp.Or(o.id, o.name) }

// repeat sends an acknowledged change again with its key, as a client does that has crashed before it noted the answer.
func (u *user) repeat() {
	if len(u.repeatable) > 0 {
		u.attempt(pick(u.rand, u.repeatable))
	}
}

// changeClusters is one turn of a user of clusters.
func (u *user) changeClusters() {
	target := u.shared
	if len(u.own) > 0 && u.rand.IntN(3) > 0 {
		target = pick(u.rand, u.own)
	}
	path := pathOf(api.PathReservations, target)
	switch n := u.rand.IntN(100); {
	case n < 30:
		u.book()
	case n < 55:
		c := &Change{Kind: Extend, Object: target.name, Part: u.newName()}
		u.change(c, http.MethodPatch, path, jsonOf(api.Change{Extend: new(extension.String()), Users: []api.User{u.account(c.Part)}}))
	case n < 70 && target != u.shared:
		c := &Change{Kind: Grow, Object: target.name, Part: u.newName()}
		u.change(c, http.MethodPatch, path, jsonOf(api.Change{AddGroups: []api.WorkerGroup{{Name: c.Part, Count: 1}}}))
	case n < 82 && len(u.own) > 0:
		u.remove(Release, api.PathReservations)
	default:
		u.repeat()
	}
}

// book books a cluster that starts at once, or in one of three slots of tomorrow that overlap.
func (u *user) book() {
	start := api.StartAsap
	if u.rand.IntN(2) == 0 {
		start = u.began.Add(24*time.Hour + time.Duration(u.rand.IntN(3))*45*time.Minute).UTC().Format(time.RFC3339)
	}
	c := &Change{Kind: Book, Object: u.newName()}
	u.create(c, api.PathReservations, jsonOf(u.clusterSpec(c.Object, start, 1+u.rand.IntN(3))))
}

// changeVolumes is one turn of a user of volumes.
func (u *user) changeVolumes() {
	switch n := u.rand.IntN(100); {
	case n < 55:
		c := &Change{Kind: CreateVolume, Object: u.newName()}
		u.create(c, api.PathVolumes, jsonOf(api.VolumeRequest{Name: c.Object, Size: historyLimits.ProjectStorage / 8, For: "2d"}))
	case n < 80 && len(u.own) > 0:
		u.remove(DeleteVolume, api.PathVolumes)
	default:
		u.repeat()
	}
}

// revoke revokes one operator's token after the other until ctx ends. It then tries each token at all hosts at once.
func (u *user) revoke(ctx context.Context, tokens []api.Token, project string) {
	uses := map[Purpose]request{
		ToRead:      {method: http.MethodGet, path: api.PathVolumes},
		ToGetSecret: {method: http.MethodGet, path: api.PathSnapshot},
		ToWrite:     {method: http.MethodPost, path: api.PathVolumes, body: jsonOf(api.VolumeRequest{Name: "revoked", Project: project, Size: 1 << 30})},
	}
	for _, token := range tokens {
		if !pause.For(ctx, time.Second) {
			return
		}
		u.insist(u.prepare(&Change{Kind: Revoke, Object: token.ID}, http.MethodDelete, api.PathTokens+"/"+token.ID, nil))
		for _, h := range u.Hosts {
			for purpose, r := range uses {
				r.token = token.Secret
				u.requests.Go(func() {
					use := TokenUse{u.send(h, r, answerTimeMax), token.ID, purpose}
					u.record(func(h *History) { h.TokenUses = append(h.TokenUses, use) })
				})
			}
		}
	}
}
