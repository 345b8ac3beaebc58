package target

import (
	"context"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/hostops"
)

// usedTarget has a session of host h2 until a time.
type usedTarget struct {
	hostops.Targets
	until time.Time
}

func (u usedTarget) List(context.Context) ([]hostops.ExportStatus, error) {
	export := hostops.ExportStatus{Volume: "v"}
	if time.Now().Before(u.until) {
		export.Sessions = []hostops.Session{{Initiator: hostops.InitiatorIQN("h2"), Addr: netip.MustParseAddrPort("192.0.2.2:4000")}}
	}
	return []hostops.ExportStatus{export}, nil
}

func TestShutdownWaitsForSessionsThatMayEnd(t *testing.T) {
	const bound = 3 * time.Minute
	for name, c := range map[string]struct {
		shuttingDown  string
		session, want time.Duration
	}{
		"no session":                     {"h2", 0, 0},
		"a host that says nothing":       {"h3", 10 * time.Second, 10 * time.Second},
		"a host that stays up":           {"h3", time.Hour, OthersFollowWithin},
		"a host that shuts down":         {"h2", 2 * time.Minute, 2 * time.Minute},
		"a host whose shutdown is stuck": {"h2", time.Hour, bound},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), bound)
				defer cancel()
				began := time.Now()
				err := AwaitSessions(ctx, usedTarget{until: began.Add(c.session)}, func() []string { return []string{c.shuttingDown} })
				if took := time.Since(began); took != c.want {
					t.Errorf("it waits %s, want %s", took, c.want)
				}
				named := err != nil && strings.Contains(err.Error(), "192.0.2.2")
				if left := c.session > c.want; named != left {
					t.Errorf("a session is left: %t, and the error is %v", left, err)
				}
			})
		})
	}
}
