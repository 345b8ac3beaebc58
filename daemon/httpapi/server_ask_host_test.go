package httpapi

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
)

func TestOpenAccessEndsThreeMinutesAfterTheLeadersLastAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &Server{cfg: Config{TerminalLook: DefaultTerminalLook}}
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		begin := time.Now()
		p := s.awaitRefusal(ctx, func() error {
			switch since := time.Since(begin); {
			case since <= 2*time.Minute: // an election that is ridden out
				return noLeader("no host leads now")
			case since <= 5*time.Minute:
				return nil
			case since <= 10*time.Minute: // the leader has accepted the token
				return carrierSilent()
			}
			return noLeader("no host leads now")
		})
		if took := time.Since(begin); p == nil || p.Code != api.CodeNoLeader || took != 13*time.Minute {
			t.Errorf("it ends after %v with %v, want 13m and no_leader", took, p)
		}
	})
}
