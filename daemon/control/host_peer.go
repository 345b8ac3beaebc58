package control

import (
	"context"
	"errors"
	"slices"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// BarPeer keeps a host out of the Raft group. It refuses to bar the last living host that may be a peer. The
// group itself keeps a barred voter for as long as it needs that vote.
func (c *Control) BarPeer(ctx context.Context, who caller.Caller, host string, req api.PeerRequest) error {
	if errs := req.Validate(); len(errs) > 0 {
		return api.Invalid("", errs)
	}
	v := c.cfg.State.View()
	if h, ok := v.Host(host); ok && isLastPossiblePeer(v, host) {
		return advise(api.CodeConflict, "host "+h.Name+" is the last living host that may be a Raft peer, and the site needs a voter",
			wording.Run("allow another host first", "host peer allow HOST"))
	}
	_, err := c.apply(ctx, fsm.HostPeerSet{Host: host, Reason: req.Reason, By: who.Name})
	return c.problem(err)
}

func isLastPossiblePeer(v *fsm.View, host string) bool {
	if _, barred := v.PeerBar(host); barred {
		return false
	}
	return !slices.ContainsFunc(v.Machines(), func(h model.Host) bool {
		_, barred := v.PeerBar(h.ID)
		return h.ID != host && h.Status == model.HostAlive && !barred
	})
}

// AllowPeer lifts the bar of a host.
func (c *Control) AllowPeer(ctx context.Context, who caller.Caller, host string, req api.PeerRequest) error {
	if errs := req.Validate(); len(errs) > 0 {
		return api.Invalid("", errs)
	}
	_, err := c.apply(ctx, fsm.HostPeerSet{Host: host, Allow: true, Reason: req.Reason, By: who.Name})
	if h, _ := c.cfg.State.View().Host(host); errors.Is(err, fsm.ErrState) && h.NeverPeer {
		return refuse(api.CodeConflict, "host "+h.Name+" has raft.neverPeer in its vcnd.yaml", "remove it, restart vcnd there, and try again")
	}
	return c.problem(err)
}
