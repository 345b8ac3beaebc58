package daemon

import (
	"context"
	"errors"
	"time"

	"vcn/daemon/identity"
	"vcn/fsm"
	"vcn/internal/pause"
)

// lead is the leader's work for one term. The very first leader of all makes
// the cluster's first record.
func (d *Daemon) lead(ctx context.Context) {
	for d.id.Bootstrap != nil && ctx.Err() == nil {
		err := d.firstCommand(ctx)
		if err == nil {
			break
		}
		d.log.Error("cannot make first record", "err", err)
		pause.For(ctx, time.Second)
	}
	for ctx.Err() == nil {
		err := d.beginEra(ctx)
		if err == nil {
			break
		}
		d.log.Error("go on in a new raft group", "err", err)
		pause.For(ctx, time.Second)
	}
	d.ctl.RunLeader(ctx)
}

func (d *Daemon) firstCommand(ctx context.Context) error {
	if _, made := d.state.View().Meta(); !made {
		cmd, err := fsm.Encode(*d.id.Bootstrap, time.Now())
		if err != nil {
			return err
		}
		res, _, err := d.node.Apply(ctx, cmd)
		if err != nil {
			return err
		}
		if r, ok := res.(fsm.Result); ok && r.Err != nil && !errors.Is(r.Err, fsm.ErrInitialized) {
			return r.Err
		}
	}
	d.idMu.Lock()
	defer d.idMu.Unlock()
	d.id.Bootstrap = nil
	if err := identity.Save(d.cfg.DataDir, d.id); err != nil {
		// The state has the record; after a restart it is found there.
		d.log.Warn("cannot forget first record", "err", err)
	}
	return nil
}

// beginEra tells the state that it goes on in a new Raft group; the leader's first act there.
func (d *Daemon) beginEra(ctx context.Context) error {
	v := d.state.View()
	if d.node.Era() <= v.Era() {
		return nil
	}
	// In the newest format: a host that cannot read it cannot follow the new group either.
	cmd, err := fsm.Encode(fsm.GroupFounded{Era: d.node.Era(), From: v.Clock()}, time.Now())
	if err != nil {
		return err
	}
	res, _, err := d.node.Apply(ctx, cmd)
	if r, ok := res.(fsm.Result); err == nil && ok && !errors.Is(r.Err, fsm.ErrState) {
		err = r.Err
	}
	return err
}
