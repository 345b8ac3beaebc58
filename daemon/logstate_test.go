package daemon

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/rescue"
)

// startThreeVoters has h2 and h3 join h1, which runs.
func (s *site) startThreeVoters() {
	for n := 2; n <= 3; n++ {
		s.join(n)
		s.start(n)
	}
	s.until("three hosts vote", func() error { return missing(s.voters() == 3) })
	s.until("three hosts are known", func() error { return missing(len(s.hosts[1].state.View().Hosts()) == 3) })
}

func (s *site) createToken(req api.TokenRequest) (token api.Token) {
	s.until("create a token", func() (err error) {
		token, err = s.client(1).CreateToken(s.t.Context(), req)
		return err
	})
	s.awaitToken(token, true)
	return token
}

// awaitToken waits until each running host knows a token, or none does.
func (s *site) awaitToken(token api.Token, want bool) {
	for _, h := range s.hosts {
		s.until("the hosts agree on a token", func() error {
			_, known := h.state.View().TokenByID(token.ID)
			return missing(known == want && h.state.View().Index() > 0)
		})
	}
}

// get asks the API of host n once, as a program on that host.
func (s *site) get(n int, token, path string) *httptest.ResponseRecorder {
	req, answer := httptest.NewRequest(http.MethodGet, "https://vcn"+path, nil), httptest.NewRecorder()
	req.RemoteAddr = "127.0.0.1:40000"
	req = req.WithContext(context.WithValue(req.Context(), http.LocalAddrContextKey, &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}))
	req.Header.Set("Authorization", "Bearer "+token)
	s.hosts[n].web.Public().ServeHTTP(answer, req)
	return answer
}

func TestAfterAPowerCutALoneVoterRefusesRevokedTokens_Slow(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.start(1)
	revoked := s.createToken(api.TokenRequest{Kind: api.TokenOperator})
	owner := s.createToken(api.TokenRequest{Kind: api.TokenProject, Project: "studio"})

	// A recovery gives Raft a snapshot, in which both tokens are valid.
	s.stop(1)
	plan, err := rescue.PlanRecovery(t.Context(), s.config(1), rescue.RecoverOptions{})
	s.must(err)
	s.must(plan.Do())
	s.start(1)
	s.startThreeVoters()
	operator := s.createToken(api.TokenRequest{Kind: api.TokenOperator})
	revokedAt := time.Now().Truncate(time.Second)
	s.must(s.client(1).RevokeToken(t.Context(), revoked.ID))
	s.awaitToken(revoked, false)

	s.stopAll()
	s.start(1)
	s.awaitToken(revoked, true) // the state is that of the snapshot
	var asks sync.WaitGroup     // each is held for some seconds
	for token, paths := range map[string][]string{
		revoked.Secret:  {api.PathSnapshot, api.PathReservations, api.PathStatus, api.PathMetric},
		owner.Secret:    {api.PathReservations, api.PathStatus, api.PathMetric},
		operator.Secret: {api.PathSnapshot, api.PathReservations},
	} {
		for _, path := range paths {
			asks.Go(func() {
				if a := s.get(1, token, path); a.Code != 503 || !strings.Contains(a.Body.String(), "finds no leader") {
					t.Errorf("%s: %d %.200q", path, a.Code, a.Body)
				}
			})
		}
	}
	for path, want := range map[string]string{api.PathStatus: `"hostsAlive":1`, api.PathDoctor: "of 3 voters, h2 cannot be reached", api.PathHosts: `"h3"`} {
		asks.Go(func() {
			a := s.get(1, operator.Secret, path)
			if a.Code != 200 || !strings.Contains(a.Body.String(), want) {
				t.Errorf("%s: %d %s; want %s", path, a.Code, a.Body, want)
			}
			if at, err := time.Parse(time.RFC3339, a.Header().Get(api.HeaderStateTime)); at.Before(revokedAt) {
				t.Errorf("%s shows the state of %v (%v), want that of the whole log", path, at, err)
			}
		})
	}
	asks.Wait()

	s.start(2)
	s.until("the owner is served again", func() error { return missing(s.get(1, owner.Secret, api.PathReservations).Code == 200) })
	later := s.createToken(api.TokenRequest{Kind: api.TokenOperator})
	for token, want := range map[string]int{revoked.Secret: 401, later.Secret: 200} {
		if a := s.get(1, token, api.PathReservations); a.Code != want {
			t.Errorf("with a leader: %d %s, want %d", a.Code, a.Body, want)
		}
	}
}
