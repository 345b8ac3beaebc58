package control

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// Trail is this host's audit trail.
type Trail interface {
	// FetchLost adds the lost commands in a host's trail. It reports whether that host has a trail from before the
	// last restore.
	FetchLost(ctx context.Context, host string, log model.LostLog) (survived bool, err error)
	// CommandsAfter returns the commands after a time that somebody has requested, or that have changed access or bookings.
	CommandsAfter(from time.Time) ([]model.AuditedCommand, error)
}

// fetchedTrails is what this host has fetched since the last restore. Only the task "recovery" uses it.
type fetchedTrails struct {
	era      uint64
	hosts    map[string]bool
	survived bool // on any of them
	unused   bool // some may have revocations that were not repeated yet
}

// fetchTrails fetches the lost commands of each living host once. Its error is about the first host that is missing.
func (c *Control) fetchTrails(ctx context.Context) (missing error) {
	if c.cfg.Trail == nil {
		return nil
	}
	v := c.cfg.State.View()
	if c.trails.hosts == nil || c.trails.era != v.Era() {
		c.trails = fetchedTrails{era: v.Era(), hosts: map[string]bool{}}
	}
	for _, m := range c.cfg.Members.Members() {
		h, _ := v.Host(m.HostID)
		if m.Status != model.HostAlive || h.Shared || c.trails.hosts[m.HostID] {
			continue
		}
		survived, err := c.cfg.Trail.FetchLost(ctx, m.HostID, v.LostLog())
		if err != nil {
			missing = cmp.Or(missing, fmt.Errorf("read the audit trail of host %s: %w; if that lasts, stop vcnd there", cmp.Or(h.Name, m.HostID), err))
			continue
		}
		c.trails.hosts[m.HostID] = true
		c.trails.survived = c.trails.survived || survived
		c.trails.unused = true
	}
	for _, h := range v.Machines() {
		if h.Status == model.HostAlive && !c.trails.hosts[h.ID] {
			return cmp.Or(missing, fmt.Errorf("host %s has not handed in its audit trail, and does not count as dead yet", h.Name))
		}
	}
	return missing
}

var noTrail = api.Difference{
	Kind: "site", Name: "audit trail",
	Found:  "no living host has one from before the restore, so lost changes cannot be listed",
	Action: "vcn repeats only what the hosts' assignments show; revoke tokens, remove members and forget hosts again yourself",
}
