package daemon

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/bootstrap"
	"vcn/daemon/rescue"
)

// statusFor returns the status with which host n answers a token's request for the reservations.
func (s *site) statusFor(n int, token string) int {
	req, answer := httptest.NewRequest(http.MethodGet, api.PathReservations, nil), httptest.NewRecorder()
	req.Header.Set("Authorization", "Bearer "+token)
	s.hosts[n].web.Public().ServeHTTP(answer, req)
	return answer.Code
}

// The state is restored on a new machine. So the only trail is on h1, which is no peer of the new group.
func TestARestoreLetsNobodyBackIn_Slow(t *testing.T) {
	s, ctx := newSite(t), t.Context()
	must := func(_ any, err error) {
		t.Helper()
		s.must(err)
	}
	s.start(1)
	s.until("h1 registers", func() error { return missing(len(s.hosts[1].state.View().Machines()) == 1) })
	op := s.client(1)
	must(op.CreateProject(ctx, api.ProjectSpec{Name: "clinic"}))
	token, err := op.CreateToken(ctx, api.TokenRequest{Kind: api.TokenProject, Project: "clinic"})
	s.must(err)
	invitation, err := op.Invite(ctx, "clinic", api.InvitationRequest{Name: "ben"})
	s.must(err)
	ben, err := op.AcceptInvitation(ctx, invitation.Path[strings.LastIndexAny(invitation.Path, "/#=")+1:])
	s.must(err)
	answers := func(n int) [3]int {
		return [3]int{s.statusFor(n, s.first.Token), s.statusFor(n, token.Secret), s.statusFor(n, ben.Secret)}
	}
	if got := answers(1); got != [3]int{200, 200, 200} {
		t.Fatalf("at first the operator, the token and ben get %v", got)
	}
	saved := s.snapshot()

	must(op.ApplyProject(ctx, api.ProjectSpec{Name: "clinic", Reach: []string{"none"}, ReachFrom: []string{"none"}}))
	must(op.RemoveMember(ctx, "clinic", ben.Person, ""))
	s.must(op.RevokeToken(ctx, token.ID))
	must(op.SuspendProject(ctx, "clinic", api.SuspendRequest{Reason: "abuse"}))
	must(op.SetPrices(ctx, api.PriceRequest{Currency: "EUR", Rates: map[string]string{"cores": "120"}}))
	s.stop(1)

	plan, err := rescue.PlanRestore(ctx, s.config(2), saved, rescue.RestoreOptions{Replace: true, Older: true})
	s.must(err)
	s.must(plan.Do())
	s.start(2)
	if got := answers(2); got != [3]int{503, 503, 503} {
		t.Fatalf("before any trail is read they get %v", got)
	}
	s.until("a token of vcnd token works at once", func() error {
		fresh, err := bootstrap.OperatorToken(ctx, s.config(2), bootstrap.TokenOptions{})
		return errors.Join(err, missing(s.statusFor(2, fresh.Secret) == http.StatusOK))
	})

	s.start(1)
	s.until("the hosts meet", func() error { return s.hosts[2].node.Join(ctx, []string{s.config(1).Gossip.Listen}) })
	s.until("only the operator gets in", func() error { return missing(answers(2) == [3]int{200, 401, 403}) })
	op = s.client(2)
	p, err := op.Project(ctx, "clinic")
	s.must(err)
	if p.Suspended != "abuse" || !slices.Equal(slices.Concat(p.Reach, p.ReachFrom), []string{"none", "none"}) {
		t.Errorf("the project is %+v", p)
	}
	lost, err := op.Audit(ctx, api.AuditQuery{Lost: true})
	if err != nil || len(lost.Items) != 5 || lost.Items[0].What != "price set" {
		t.Errorf("lost are %+v, %v", lost.Items, err)
	}
	s.until("the recovery lists what is repeated and what is lost", func() error {
		r, _ := s.hosts[2].state.View().Recovery()
		list := fmt.Sprint(r.Differences)
		return missing(strings.Contains(list, token.ID) && strings.Contains(list, "price set by"))
	})
}
