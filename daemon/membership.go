package daemon

import (
	"context"
	"fmt"
	"time"

	"vcn/fsm"
	"vcn/internal/pause"
	"vcn/internal/place"
)

const registerEvery = time.Minute

// join meets the hosts that were known when this one joined; the node itself
// remembers later ones.
func (d *Daemon) join(ctx context.Context) error {
	for len(d.id.Peers) > 0 && ctx.Err() == nil {
		err := d.node.Join(ctx, d.id.Peers)
		if err == nil {
			return nil
		}
		d.log.Warn("cannot join gossip", "peers", d.id.Peers, "err", err)
		pause.For(ctx, time.Second)
	}
	return nil
}

// register makes this host known, and keeps its record true.
func (d *Daemon) register(ctx context.Context) error {
	for ctx.Err() == nil {
		if err := d.agents.Register(ctx, fsm.HostRegister{Host: d.machine.Record(ctx)}); err != nil && ctx.Err() == nil {
			d.log.Error("cannot register this host", "err", err)
			pause.For(ctx, 5*time.Second)
			continue
		}
		select {
		case <-ctx.Done():
		case <-d.machine.Changed:
		case <-time.After(registerEvery):
		}
	}
	return nil
}

// shutOut tells this host's part in the cluster which hosts were forgotten, as soon as the replicated
// state says so. Hosts without that state learn it by gossip.
func (d *Daemon) shutOut(ctx context.Context) error {
	for told := uint64(0); ctx.Err() == nil; {
		v := d.state.View()
		if at := v.HostsIndex(); at != told {
			for _, f := range v.ExpelledHosts() {
				d.node.Expel(f.Notice)
			}
			told = at
		}
		d.state.WatchIndex(ctx, v.Index())
	}
	return nil
}

// abandon removes what runs here if this host is no member any more. Its log says what to do.
func (d *Daemon) abandon() {
	if d.abandoned {
		return
	}
	if why := d.forgotten(); why != "" {
		d.abandoned = true
		d.log.Error(why)
		if err := d.agent.Abandon(); err != nil {
			d.log.Error("cannot remove the nodes of this host", "err", err)
		}
	}
}

// forgotten says that this host is no member any more, and what to do; else it is empty.
func (d *Daemon) forgotten() string {
	e, ok := d.node.Expelled(d.id.HostID)
	if !ok {
		return ""
	}
	text := "this host was forgotten at " + e.Time.Format(time.RFC3339)
	if e.By != "" {
		text += " by " + e.By
	}
	if e.Reason != "" {
		text += ": " + e.Reason
	}
	return fmt.Sprintf("%s. No other host talks to it, and its nodes are removed. Its disks are still in %s. "+
		"To use the machine again, stop vcnd, move that directory away, and join as a new host with a new token (vcnctl token create --kind join)", text, d.cfg.DataDir)
}

// watchPlace ends when gossip tells that the host has gone on at another machine. No other host could be asked
// at the start then.
func (d *Daemon) watchPlace(ctx context.Context) error {
	for changed := d.node.WatchMembers(ctx); ctx.Err() == nil; <-changed {
		if known, ok := d.node.Replaced(); ok {
			return place.ReplacedBy(known)
		}
	}
	return nil
}
