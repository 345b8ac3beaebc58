package world

import (
	"slices"
	"testing"

	"vcn/daemon/control"
	"vcn/fsm"
)

func TestTokenGetsOneMailBeforeItExpiresAlthoughTheLeaderChanges(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.mail.used = true
		changeLeader := func() {
			for _, h := range s.hosts {
				h.crash()
				h.start()
			}
		}
		wantMails := func(when string, want int) {
			mails := slices.DeleteFunc(slices.Clone(s.mail.read), func(m control.Telling) bool { return m.Kind != fsm.EventTokenExpiring })
			s.require(len(mails) == want, "%s the mails are %+v, want %d", when, mails, want)
		}
		changeLeader()
		s.run(examineEvery)
		s.do("create a token", s.access.createToken)
		s.run(6 * oneDay)
		wantMails("two days ahead", 0)
		s.run(oneDay)
		wantMails("a day ahead", 1)
		changeLeader()
		s.run(2 * oneDay)
		wantMails("after its end", 1)
	})
}
