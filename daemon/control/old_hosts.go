package control

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/pause"
	"vcn/internal/version"
)

// Only hosts of the previous release can run beside this one. A site on an older release restarts all its daemons
// together, and its leader then raises the log's format before any other command. It waits while it sees an old host,
// because the raise cannot be taken back. A host that comes back later with an old program is refused.

const (
	// jointRestartWait is how long the leader waits for a host that it has not seen since the restart.
	jointRestartWait = 30 * time.Second
	// registrationsWait covers two attempts of a host to register.
	registrationsWait = 12 * time.Second
	// oldHostsLogEvery is how often the leader logs which hosts it waits for.
	oldHostsLogEvery = time.Minute
)

// awaitJointRestart returns when the log has a format that this program writes, or when ctx ends.
func (c *Control) awaitJointRestart(ctx context.Context) {
	if !c.cfg.State.View().NeedsJointRestart() {
		return
	}
	defer c.awaitRegistrations(ctx)
	var logged time.Time
	for v := c.cfg.State.View(); v.NeedsJointRestart(); v = c.cfg.State.View() {
		old, unseen := unrestarted(v, c.cfg.Members.Members())
		switch {
		case len(old) == 0 && (unseen == 0 || c.leases.termAge() >= jointRestartWait):
			// The entry keeps the state's time, so that the next command can still record an outage before it.
			c.commitRaise(ctx, v.Clock())
		case len(old) > 0 && time.Since(logged) >= oldHostsLogEvery:
			logged = time.Now()
			p := c.jointRestartProblem(v)
			c.cfg.Log.Error(p.Detail, "next", p.Next)
		}
		if c.cfg.State.View().NeedsJointRestart() && !pause.For(ctx, hostWatchEvery) {
			return
		}
	}
}

// awaitRegistrations waits a while until each living host has registered with its new program. The record that an old
// program has made lacks facts that the leader's tasks rely on, such as whether the host can make backups.
func (c *Control) awaitRegistrations(ctx context.Context) {
	hasOldRecord := func(h model.Host) bool {
		_, isEarlier := version.Earlier(h.Version)
		return isEarlier && h.Status == model.HostAlive
	}
	ctx, cancel := context.WithTimeout(ctx, registrationsWait)
	defer cancel()
	for v := c.cfg.State.View(); ctx.Err() == nil && slices.ContainsFunc(v.Machines(), hasOldRecord); v = c.cfg.State.View() {
		c.cfg.State.WatchIndex(ctx, v.Index())
	}
}

// unrestarted returns the living hosts that run an older program than this one. unseen counts the hosts that the state
// has as alive, and whose program is not known yet.
func unrestarted(v *fsm.View, members []Member) (old []model.Host, unseen int) {
	seen := map[string]Member{}
	for _, m := range members {
		if m.Status != model.HostLeft && m.Status != model.HostDead {
			seen[m.HostID] = m
		}
	}
	for _, h := range v.Machines() {
		switch format := seen[h.ID].Reads; {
		case h.Status == model.HostForgotten:
		case format == 0 && h.Status == model.HostAlive:
			unseen++
		case format != 0 && format < fsm.FormatReads:
			h.Version = cmp.Or(seen[h.ID].Version, h.Version) // it may have gone back since it registered
			old = append(old, h)
		}
	}
	return old, unseen
}

// jointRestartProblem says why the site takes no command, and names the hosts that it waits for.
func (c *Control) jointRestartProblem(v *fsm.View) *api.Problem {
	old, _ := unrestarted(v, c.cfg.Members.Members())
	if len(old) == 0 {
		return refuse(api.CodeNoLeader, "the site takes no changes until all its hosts have restarted for an upgrade", "try again in a moment")
	}
	return refuse(api.CodeConflict,
		fmt.Sprintf("the site takes no changes while these hosts run an older release than %s: %s", version.Number, withVersions(old)),
		"the operator installs the new package on them, and runs there: systemctl restart vcnd")
}

// AdmitHost refuses a host whose program is too old for the log's format. The leader calls such a host dead, so only
// hosts that are not alive need a look at gossip.
func (c *Control) AdmitHost(id string) error {
	v := c.cfg.State.View()
	h, known := v.Host(id)
	if known && h.Status == model.HostAlive {
		return nil
	}
	isExcluded := func(m Member) bool { return m.HostID == id && m.Status == model.HostAlive && v.Excludes(m.Reads) }
	if !slices.ContainsFunc(c.cfg.Members.Members(), isExcluded) {
		return nil
	}
	return refuse(api.CodeConflict, fmt.Sprintf("host %s runs a vcnd that is too old for this site", cmp.Or(h.Name, id)),
		"install release "+version.Number+" of vcn there, and run: systemctl restart vcnd")
}

// withoutOldHosts returns the members with the status dead for each host that is too old for the site.
func withoutOldHosts(v *fsm.View, members []Member) []Member {
	members = slices.Clone(members)
	for i, m := range members {
		if m.Status == model.HostAlive && v.Excludes(m.Reads) {
			members[i].Status = model.HostDead
		}
	}
	return members
}
