//go:build rooted && scenarios

package stress

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/api/client"
	"vcn/test/seed"
	"vcn/test/testbed"
)

// historyLimits are so tight that the clients run into each of them.
var historyLimits = Limits{Hosts: hostCount, HostCores: hostCores, Networks: 8, ProjectCores: 11, ProjectClusters: 4, ProjectStorage: 128 << 30}

const (
	clusterProjects = 3
	usersPerProject = 4
	tokensToRevoke  = 250
	// historyTimeMax bounds the time in which clients make changes.
	historyTimeMax = 10 * time.Minute
	// shownMax is how many violations of each rule a failure shows.
	shownMax = 5
)

func TestHistory(t *testing.T) {
	random := seed.Rand(t)
	var schedule []blow
	for _, f := range faults {
		schedule = append(schedule, blow{f, false}, blow{f, false}, blow{f, true})
	}
	random.Shuffle(len(schedule), func(i, j int) { schedule[i], schedule[j] = schedule[j], schedule[i] })

	h := playHistory(t, buildPrograms(t), random, schedule)
	wantEnoughActivity(t, h)
	for rule, found := range byRule(Judge(h, historyLimits)) {
		t.Errorf("%s, %d times:\n%s", rule, len(found), strings.Join(found[:min(shownMax, len(found))], "\n"))
	}
}

func TestHistoryNoticesForgottenKeys(t *testing.T) {
	programs := buildPrograms(t, "-overlay", forgottenKeys.overlay(t))
	h := playHistory(t, programs, seed.Rand(t), slices.Repeat([]blow{{fault: killOne}}, 3))
	found := byRule(Judge(h, historyLimits))
	if len(found[NotOnce]) == 0 {
		t.Fatalf("the judge has not found that %s; it has found %q", NotOnce, found)
	}
	t.Logf("%s, %d times, such as %s", NotOnce, len(found[NotOnce]), found[NotOnce][0])
}

func byRule(violations []Violation) map[Rule][]string {
	found := map[Rule][]string{}
	for _, v := range violations {
		found[v.Rule] = append(found[v.Rule], v.Subject+": "+v.Evidence)
	}
	return found
}

// playHistory lets clients work on a new site while the faults of a schedule happen, and returns what they were told.
func playHistory(t *testing.T, programs string, random *rand.Rand, schedule []blow) History {
	last := historyLimits.Networks - 1
	r := &recorder{hurry: make(chan struct{}), site: startSite(t, testbed.Config{Bin: programs, InitFlags: []string{
		"--vlans", fmt.Sprintf("100-%d", 100+last),
		"--public-pool", fmt.Sprintf("198.19.%d.10-198.19.%[1]d.%d/24", bedSubnet, 10+last),
	}})}
	t.Cleanup(r.requests.Wait)
	ctx, stop := context.WithTimeout(t.Context(), historyTimeMax)
	defer stop()
	r.startClients(ctx, random)

	terms := len(r.terms())
	for i, b := range schedule {
		r.inflict(b, random)
		if ctx.Err() != nil {
			t.Fatalf("only %d of %d faults have happened within %v", i, len(schedule), historyTimeMax)
		}
	}
	r.awaitLeader()
	time.Sleep(3 * time.Second) // for changes after the last fault
	stop()
	r.requests.Wait()
	r.listEverything()

	atLeader := len(slices.DeleteFunc(slices.Clone(schedule), func(b blow) bool { return b.atFollower }))
	if terms = len(r.terms()) - terms; terms < atLeader {
		t.Errorf("%d faults at the leader have caused only %d elections", atLeader, terms)
	}
	return r.history
}

// startClients starts all clients. They stop when ctx ends.
func (r *recorder) startClients(ctx context.Context, random *rand.Rand) {
	newUser := func(name, project, token string) *user {
		return &user{recorder: r, rand: rand.New(rand.NewPCG(random.Uint64(), 0)), name: name, project: project, token: token}
	}
	quota := &api.Quota{Cores: &historyLimits.ProjectCores, Clusters: &historyLimits.ProjectClusters, Storage: &historyLimits.ProjectStorage}
	var clients []func()
	for p := range clusterProjects {
		project := fmt.Sprint("p", p)
		token := r.addProject(api.ProjectSpec{Name: project, Quota: quota})
		shared := newUser(project, project, token).bookShared()
		for i := range usersPerProject {
			u := newUser(fmt.Sprint(project, "u", i), project, token)
			u.shared = shared
			clients = append(clients, func() { u.run(ctx, u.changeClusters) })
		}
	}
	// The volumes have a project of their own, so that they alone count against its quota of storage.
	token := r.addProject(api.ProjectSpec{Name: "data", Quota: quota})
	for i := range usersPerProject {
		u := newUser(fmt.Sprint("v", i), "data", token)
		clients = append(clients, func() { u.run(ctx, u.changeVolumes) })
	}
	tokens := make([]api.Token, tokensToRevoke)
	for i := range tokens {
		tokens[i] = r.addToken(api.TokenRequest{Kind: api.TokenOperator})
	}
	revoker := newUser("revoker", "", r.operator)
	for _, run := range append(clients, func() { revoker.revoke(ctx, tokens, "p0") }, func() { r.watch(ctx) }) {
		r.requests.Go(run)
	}
}

// bookShared books the cluster that all users of a project extend.
func (u *user) bookShared() object {
	c := &Change{Kind: Book, Object: u.newName()}
	s := u.prepare(c, http.MethodPost, api.PathReservations, jsonOf(u.clusterSpec(c.Object, api.StartAsap, 1)))
	s.request.key = client.NewKey()
	told := u.insist(s)
	if !told.acknowledged() {
		u.t.Fatalf("cannot %v", c)
	}
	return object{name: c.Object, id: told.ID}
}

// listEverything waits until no cluster is starting or ending. Then it has each host list all reservations and volumes.
func (r *recorder) listEverything() {
	for _, h := range r.Hosts {
		err := testbed.Wait(r.t.Context(), waitMax, "the clusters to settle", func() (bool, string) {
			clusters, err := r.list(h, r.operator, client.Find{All: true}, false)
			volumes, err2 := r.list(h, r.operator, client.Find{}, true)
			if err := errors.Join(err, err2); err != nil {
				return false, err.Error()
			}
			for _, c := range clusters.Clusters {
				if c.State == api.StateProvisioning || c.State == api.StateEnding {
					return false, fmt.Sprintf("%s is %s: %s", c.Name, c.State, c.Message)
				}
			}
			return !clusters.Stale && !volumes.Stale, "the listings are stale"
		})
		if err != nil {
			r.t.Error(err)
			return
		}
	}
}

// wantEnoughActivity fails if a history is too poor to prove anything. The minimums are a fraction of what a busy machine reaches.
func wantEnoughActivity(t *testing.T, h History) {
	count := map[string]int{}
	for _, c := range h.Changes {
		told, acknowledged := c.acknowledgement()
		last := c.Attempts[len(c.Attempts)-1]
		switch {
		case acknowledged:
			count["acknowledged: "+string(c.Kind)]++
		case last.Status == http.StatusConflict:
			count["rejected: "+string(c.Kind)]++
		}
		if acknowledged && last.acknowledged() && last != told {
			count["repeated after the acknowledgement"]++
		}
		if slices.ContainsFunc(c.Attempts, Attempt.unknown) {
			count["with an unknown outcome"]++
		}
	}
	for _, l := range h.Listings {
		if l.Stale {
			count["stale listings"]++
		} else {
			count["current listings"]++
		}
	}
	for _, use := range h.TokenUses {
		if use.Status == http.StatusUnauthorized {
			count["revoked tokens refused"]++
		}
	}
	for _, want := range []struct {
		what  string
		least int
	}{
		{"acknowledged: book", 40}, {"acknowledged: extend", 100}, {"acknowledged: grow", 10}, {"acknowledged: release", 30},
		{"acknowledged: create volume", 30}, {"acknowledged: delete volume", 20}, {"acknowledged: revoke", 15},
		{"rejected: book", 30}, {"rejected: grow", 5}, {"rejected: create volume", 5},
		{"repeated after the acknowledgement", 40}, {"with an unknown outcome", 20},
		{"current listings", 300}, {"stale listings", 5}, {"revoked tokens refused", 100},
	} {
		t.Logf("%5d %s", count[want.what], want.what)
		if count[want.what] < want.least {
			t.Errorf("too little has happened: want at least %d %s", want.least, want.what)
		}
	}
}
