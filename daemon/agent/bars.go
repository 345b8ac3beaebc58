package agent

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"vcn/fsm/model"
)

// The agent of a shared store bars lost hosts before it gives their disks to others; see fsm/host_shared_store.go.

// bars records the last call of Bars.Bar that succeeded. Agent.mu guards it.
type bars struct {
	done string    // digest of the clients
	at   time.Time // when a host was last barred
	// unanswered counts, by volume, how often a host with nodes has asked in vain with its key.
	unanswered map[string]int
}

// barsWait reports whether the store has yet to bar a host.
func (in diffInput) barsWait() bool {
	return in.bars.done != digest(in.assign.Clients) && slices.ContainsFunc(in.assign.Clients, func(c model.ClientWork) bool { return c.Barred })
}

func diffBars(in diffInput) []action {
	if len(in.assign.Clients) == 0 || in.bars.done == digest(in.assign.Clients) || !in.live {
		return nil
	}
	return []action{{key: "bars", what: "bar lost hosts, admit others: " + digest(in.assign.Clients), run: setBars(in.assign.Clients)}}
}

func setBars(clients []model.ClientWork) runFunc {
	return func(ctx context.Context, a *Agent, _ func(string)) error {
		a.mu.Lock()
		a.bars.done = "" // a call that fails may have done a part
		a.mu.Unlock()
		lists := map[bool][]netip.Addr{}
		for _, c := range clients {
			addr, err := netip.ParseAddr(c.Addr)
			if err != nil {
				return fmt.Errorf("read address of a host: %w", err)
			}
			lists[c.Barred] = append(lists[c.Barred], addr)
		}
		if err := a.cfg.Bars.Bar(ctx, lists[true], lists[false]); err != nil {
			return err
		}
		a.mu.Lock()
		defer a.mu.Unlock()
		if a.bars.done = digest(clients); len(lists[true]) > 0 {
			a.bars.at = time.Now()
		}
		return nil
	}
}

// vouch asks a storage host which disks this host still has. A shared store answers for all of them: it gives none
// away before it has barred this host, and has then waited for vouchLasts.
func (a *Agent) vouch(ctx context.Context, storage string, disks map[string]string, shared []model.DiskWork) (time.Duration, []string, error) {
	if len(shared) == 0 || a.cfg.Shared == nil {
		return a.cfg.Source.Vouch(ctx, storage, disks)
	}
	if barred, err := a.barred(ctx, shared); barred || err != nil {
		return vouchLasts, nil, err
	}
	return vouchLasts, slices.Sorted(maps.Keys(disks)), nil
}

// barred asks the shared store with the key of one disk. A disk may just have been taken away, so it chooses the
// first of those that have failed least.
func (a *Agent) barred(ctx context.Context, disks []model.DiskWork) (bool, error) {
	a.mu.Lock()
	unanswered := map[string]int{}
	for _, d := range disks {
		unanswered[d.Volume] = a.bars.unanswered[d.Volume]
	}
	a.mu.Unlock()
	d := slices.MinFunc(disks, func(x, y model.DiskWork) int { return unanswered[x.Volume] - unanswered[y.Volume] })
	barred, err := a.cfg.Shared.Barred(ctx, a.cfg.Shared.Disk(d.Volume, d.Shared, d.User, d.Secret))
	if err != nil {
		unanswered[d.Volume]++
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.bars.unanswered = unanswered
	return barred, err
}
