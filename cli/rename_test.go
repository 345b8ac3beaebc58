package cli

import (
	"regexp"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
)

func TestARenamedMemberIsToldTheNameOfTheirAccount(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		h.prepare(t, "volume create data --size 1GiB", "volume share data")
		h.Member("studio", "ana", api.RoleMember)
		session, err := h.Control.People().LogIn(t.Context(), fsm.Claims{Issuer: controltest.Issuer, Subject: "ana"}, time.Hour)
		noError(t, err)
		const rest = " --workers 1 --for 1h --volume data:/home"
		const warning = "the account anna is named ana here, because its home has that name"
		for _, step := range []struct{ line, says string }{
			{"reserve first --start 2026-12-01T09:00Z" + rest, "first"},
			{"profile set --account anna", `your account name was ana\. A new name is for new homes`},
			{"reserve second --start 2026-12-02T09:00Z" + rest, warning},
			{"user list second", `(?m)^ana `},
			{"user add second --members anna", warning},
			{"reserve series --start 2026-12-03T09:00Z --repeat FREQ=DAILY;COUNT=2" + rest, warning},
		} {
			code, stdout, stderr := h.runAs(t.Context(), session, argsOf(step.line)...)
			if code != 0 || !regexp.MustCompile(step.says).MatchString(stdout+stderr) {
				t.Errorf("%s: exit code %d, want %q:\n%s%s", step.line, code, step.says, stdout, stderr)
			}
		}
	})
}
