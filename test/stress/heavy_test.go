//go:build rooted && scenarios

package stress

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/internal/pause"
	"vcn/test/testbed"
)

const (
	memoryMax = 1 << 30
	// burst is how many equal requests a case sends at once.
	burst = 6
)

// heavySite is a site during a case of TestHeavyRequests.
type heavySite struct {
	*site
	leader, follower *testbed.Host
	// spare is the index of the other follower. The bystander does not ask it, so a case may cut it off.
	spare int
}

// TestHeavyRequests gives each case a new site. No vcnd may crash or outgrow memoryMax, the leader must keep its
// term, and each request of another project must succeed at its first attempt.
func TestHeavyRequests(t *testing.T) {
	programs := buildPrograms(t)
	for _, c := range []struct {
		name string
		play func(heavySite)
	}{
		{"aliases", heavySite.sendAliases},
		{"cancelled-series", heavySite.cancelSeries},
		{"full-records", heavySite.fillRecords},
		{"empty-groups", heavySite.sendEmptyGroups},
		{"revoked-operator", heavySite.askCutOffVoter},
		{"full-calendar", heavySite.useFullCalendar},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := startSite(t, testbed.Config{Bin: programs, MemoryMax: memoryMax})
			token := s.addProject(api.ProjectSpec{Name: "bystander"})
			leader := s.awaitLeader()
			h := heavySite{s, s.Hosts[leader], s.Hosts[(leader+1)%hostCount], (leader + 2) % hostCount}
			defer h.wantHostsUnharmed(s.terms())
			defer h.startBystander(token)()
			c.play(h)
		})
	}
}

// wantHostsUnharmed logs each daemon's peak memory. It fails if one has ended, or if there are new terms.
func (s heavySite) wantHostsUnharmed(terms []string) {
	for _, h := range s.Hosts {
		peak, err := h.PeakMemory()
		if err != nil {
			s.t.Error(err)
			continue
		}
		role := "follower"
		if h == s.leader {
			role = "leader"
		}
		s.t.Logf("%s (%s): peak memory %d MiB", h.Name, role, peak>>20)
		if peak > memoryMax { // a cgroup does not count pages of the program that another one has read first
			s.t.Errorf("%s has had more than %v", h.Name, api.Quantity(memoryMax))
		}
	}
	if now := s.terms(); !slices.Equal(now, terms) {
		s.t.Errorf("there was an election. The terms before:\n%sand now:\n%s", strings.Join(terms, ""), strings.Join(now, ""))
	}
}

// startBystander lets another project book, list and release until stop is called. It asks the leader and a
// follower in turn. Its last round begins after that call, and so shows that a host still leads.
func (s heavySite) startBystander(token string) (stop func()) {
	ctx, cancel := context.WithCancel(s.t.Context())
	done := make(chan struct{})
	go func() {
		defer close(done)
		var slowest time.Duration
		start := s.began.AddDate(5, 0, 0).UTC().Format(time.RFC3339) // after all bookings of the cases
		for round, last := 0, false; !last; round++ {
			last = !pause.For(ctx, 100*time.Millisecond)
			name := fmt.Sprint("c", round)
			for _, r := range []request{
				{method: http.MethodPost, path: api.PathReservations, body: jsonOf(s.clusterSpec(name, start, 1))},
				{method: http.MethodGet, path: api.PathReservations},
				{method: http.MethodDelete, path: api.PathReservations + "/" + name},
			} {
				r.token = token
				a := s.send([]*testbed.Host{s.leader, s.follower}[round%2], r, answerTimeMax)
				if !a.acknowledged() || a.Stale {
					s.t.Errorf("another project's %s %s has failed: %v", r.method, r.path, a)
					return
				}
				slowest = max(slowest, a.Answered-a.Sent)
			}
			if last {
				s.t.Logf("another project: %d rounds, slowest answer %v", round+1, slowest.Round(time.Millisecond))
			}
		}
	}()
	return func() {
		cancel()
		<-done
	}
}

// wantInvalid sends a request, and again while the answer is 429. It returns an error unless the body is refused.
func (s heavySite) wantInvalid(h *testbed.Host, r request) error {
	var a Attempt
	err := testbed.Wait(s.t.Context(), waitMax, "an answer other than 429", func() (bool, string) {
		a = s.send(h, r, answerTimeMax)
		return a.Status != http.StatusTooManyRequests, a.String()
	})
	if err == nil && a.Status != http.StatusUnprocessableEntity && a.Status != http.StatusRequestEntityTooLarge {
		return fmt.Errorf("%s with %d bytes: got %v, want 413 or 422", r.path, len(r.body), a)
	}
	return err
}
