package daemon

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"vcn/cluster"
	"vcn/internal/vitals"
)

func TestCephStaysUntilTheNodesOfOtherHostsAreOff(t *testing.T) {
	for name, c := range map[string]struct {
		status          cluster.Status
		from, to, waits time.Duration // the other host stops its nodes from, to
	}{
		"a host that stays up":        {cluster.StatusAlive, time.Hour, time.Hour, 30 * time.Second},
		"a host that begins later":    {cluster.StatusAlive, 20 * time.Second, 3 * time.Minute, 3 * time.Minute},
		"a host that has died in it":  {cluster.StatusDead, 0, time.Hour, 30 * time.Second},
		"a host that never gets done": {cluster.StatusAlive, 0, time.Hour, 9 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				ctx, cancel := context.WithTimeout(t.Context(), 9*time.Minute)
				defer cancel()
				awaitOthersNodes(ctx, began, func() []cluster.Member {
					other := cluster.Member{Status: c.status}
					if since := time.Since(began); since >= c.to {
						other.Vitals.Shutdown = vitals.NodesStopped
					} else if since >= c.from {
						other.Vitals.Shutdown = vitals.StoppingNodes
					}
					return []cluster.Member{other}
				})
				if waited := time.Since(began); waited != c.waits {
					t.Errorf("it waits for %v, want %v", waited, c.waits)
				}
			})
		})
	}
}
