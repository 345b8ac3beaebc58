package world

import (
	"context"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control"
)

// letRolesLapse makes ben a member with an account in a later cluster, at a site where roles last 30 days.
func (s *scenario) letRolesLapse() {
	s.introduceBen(time.Now())
	s.do("set the policy", func(ctx context.Context, c *control.Control) error {
		p := c.Policy()
		p.LapseAfter = "30d"
		return c.SetPolicy(ctx, operator(), p)
	})
	spec := labWith()
	spec.Slot.Start, spec.AllMembers = time.Now().Add(200*oneDay).UTC().Format(time.RFC3339), true
	s.bookCluster(spec)
	s.do("add ben", s.access.moveBen)
}

func (s *scenario) wantBensAccount(want bool, when string) {
	s.run(time.Minute)
	r := s.cluster()
	s.require(r.State == api.StateBooked && r.HasAccount("ben") == want, "%s the cluster is %s, and has ben's account: %t", when, r.State, !want)
}

func TestLapseOutlastsARestoreUntilTheNextLogin(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.letRolesLapse()
		restore := s.saveState()
		s.passDays(29 * oneDay)
		s.wantBensAccount(true, "after 29 days")
		s.passDays(3 * oneDay)
		s.wantBensAccount(false, "after 32 days")
		restore()
		s.fixSite()
		s.waitFor("the end of the recovery", func() bool { return s.recovery == nil })
		s.wantBensAccount(false, "after the restore")
		s.do("log in", func(ctx context.Context, c *control.Control) error {
			_, err := c.People().LogIn(ctx, bensClaims, time.Hour)
			return err
		})
		s.wantBensAccount(true, "after a login")
	})
}

func TestRolesDoNotLapseInTimeThatNobodyCouldUse(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.letRolesLapse()
		s.cutPower(60 * oneDay)
		s.passDays(29 * oneDay)
		s.wantBensAccount(true, "29 days after the outage")
		s.passDays(3 * oneDay)
		s.wantBensAccount(false, "32 days after the outage")
	})
}
