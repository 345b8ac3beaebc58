package target

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"vcn/hostops"
	"vcn/internal/pause"
)

const (
	// OthersFollowWithin is how much later other hosts may begin their shutdown, as when a UPS tells one after the other.
	OthersFollowWithin = 30 * time.Second
	sessionsEvery      = time.Second
)

// AwaitSessions waits, at this host's shutdown, until no other host uses its disks. It waits until ctx ends for hosts that
// shut down too, whose ids shuttingDown returns. Other hosts will keep their sessions, and get only OthersFollowWithin.
// The error names the addresses of the sessions that are left.
func AwaitSessions(ctx context.Context, t hostops.Targets, shuttingDown func() []string) error {
	began := time.Now()
	for {
		exports, err := t.List(ctx)
		if err != nil {
			return fmt.Errorf("list sessions: %w", err)
		}
		var initiators, addresses []string
		for _, e := range exports {
			for _, s := range e.Sessions {
				initiators = append(initiators, s.Initiator)
				addresses = append(addresses, s.Addr.Addr().String())
			}
		}
		if len(initiators) == 0 {
			return nil
		}
		hasSession := func(host string) bool { return slices.Contains(initiators, hostops.InitiatorIQN(host)) }
		mayEnd := time.Since(began) < OthersFollowWithin || slices.ContainsFunc(shuttingDown(), hasSession)
		if !mayEnd || !pause.For(ctx, sessionsEvery) {
			slices.Sort(addresses)
			return fmt.Errorf("disks are still in use from %s", strings.Join(slices.Compact(addresses), ", "))
		}
	}
}
