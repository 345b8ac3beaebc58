package cli

import (
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
)

func TestAHomeIsMadeSharedAndHandedOver(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		h.says(t, "project create physics", 0)
		sessions := map[string]string{}
		for _, name := range []string{"ana", "ben"} {
			h.Member("physics", name, api.RoleMember)
			session, err := h.Control.People().LogIn(t.Context(), fsm.Claims{Issuer: controltest.Issuer, Subject: name, Name: "Dr " + name}, time.Hour)
			if err != nil {
				t.Fatal(err)
			}
			sessions[name] = session
		}
		const reserve = "reserve lab --start 2035-03-01T09:00Z --for 1h --members ben --volume mine:/home"
		for _, step := range []struct {
			who, line string
			works     bool
			says      string
		}{
			{"ana", "volume create mine --size 1GiB --home", true, "Only Dr ana, the project's managers"},
			{"ben", "volume list", true, "home of Dr ana, private"},
			{"ben", reserve, false, "ask Dr ana to share the home"},
			{"ana", "volume share mine", true, "mine is shared."},
			{"ben", "volume show mine", true, "Dr ana, shared"},
			{"ben", "volume delete mine", false, "only Dr ana or a manager can delete it"},
			{"ben", reserve, true, ""},
			{"ben", "user add lab --members ben --admin", true, ""},
			{"ana", "volume unshare mine", true, "It stays in lab, where others have sudo"},
			{"ana", "volume hand-over mine", false, "--to PERSON or --to-project"},
			{"ana", "volume hand-over mine --to cleo", false, "vcnctl member list"},
			{"ana", "volume hand-over mine --to ben", true, "mine is the home of Dr ben now"},
			{"ben", "volume hand-over mine --to-project", true, "belongs to project physics now"},
			{"ben", "volume unshare mine", false, "nobody's home"},
		} {
			code, stdout, stderr := h.runAs(t.Context(), sessions[step.who], strings.Fields(step.line)...)
			if (code == 0) != step.works || !strings.Contains(stdout+stderr, step.says) {
				t.Fatalf("%s runs %q: exit code %d, want %q in\n%s%s", step.who, step.line, code, step.says, stdout, stderr)
			}
		}
		h.says(t, "volume create other --size 1GiB --home --project physics", 1, "a home belongs to a person")
	})
}
