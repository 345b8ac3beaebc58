package agent

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/fsm/model"
	"vcn/hostops"
)

func TestOnlySoundLinesOfKnownAccountsAreTakenFromAFrontend(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := readyRig(t)
		defer r.end()
		if _, err := r.agent.AccountUsage(t.Context(), res); err == nil || !strings.Contains(err.Error(), "has no limits") {
			t.Errorf("an older frontend: %v", err)
		}
		const name = "anna"
		as := r.cluster(2, 1)
		c := as.Clusters[res]
		c.Users = []model.User{{Name: name, UID: 2001}}
		as.Clusters[res] = c
		r.peer.set(as)
		pass(time.Second)
		r.host.Handle(slicesProgram, func(_ context.Context, _, _ string, c hostops.GuestCommand) hostops.GuestResult {
			if c.Args[1] == "end" {
				return hostops.GuestResult{Exit: 1, Stderr: []byte(c.Args[2] + " waits\n")}
			}
			return hostops.GuestResult{Stdout: fmt.Appendf(nil, "stranger 1 1 1 1 1 1 1 - 0\n%s 1\n%[1]s -1 1 1 1 1 1 1 - 0\n%[1]s 90 100 89 100 7 5 0 tasks 60\n%[1]s 1 1 1 1 1 1 1 - 0\n", name)}
		})
		all, err := r.agent.AccountUsage(t.Context(), res)
		if err != nil || len(all) != 1 || fmt.Sprintln(all[0].Near, all[0].Exceeded, time.Since(all[0].ExceededAt).Round(time.Minute)) != "[memory] tasks 1m0s\n" {
			t.Errorf("%+v, %v", all, err)
		}
		if err := r.agent.EndPrograms(t.Context(), res, name); err == nil || !strings.Contains(err.Error(), name+" waits") {
			t.Errorf("a failure of the frontend: %v", err)
		}
	})
}

func TestNoticesHaveTheTimesOfTheirZone(t *testing.T) {
	for zone, want := range map[string]string{"Europe/Berlin": "at 00:57 CET on Wed 30 Dec.", "": "at 23:57 UTC on Tue 29 Dec."} {
		if got := localText(model.NoticeWork{Text: "at 2026-12-29T23:57:00Z.", Zone: zone}); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
