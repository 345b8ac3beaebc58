package daemon

import (
	"context"
	"errors"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/daemon/snapshots"
	"vcn/daemon/transfer"
	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/internal/limit"
)

// hostOfDisks returns the host that answers for the disks of a storage host, or of the shared store.
func (d *Daemon) hostOfDisks(keeper string) string {
	if leader, _, ok := d.node.Leader(); ok && d.pool.Is(keeper) {
		return leader
	}
	return keeper
}

// disksOf returns the agent of this host or of the shared store, or nil.
func (d *Daemon) disksOf(keeper string) transfer.Disks {
	if a := d.pool.Working(); a != nil && d.pool.Is(keeper) {
		return a
	} else if keeper == d.id.HostID && d.machine.Targets != nil {
		return d.agent
	}
	return nil
}

// repository returns the leader's way to the backups: its own, or else that of another host.
func (d *Daemon) repository() transfer.Backups {
	if d.machine.Backups != nil {
		return d.machine.Backups
	}
	return transfer.RemoteBackups{HTTPClient: d.node.HTTPClient, Hosts: func() (ids []string) {
		for _, h := range d.state.View().Machines() {
			if h.Status == model.HostAlive && !h.NoBackups && h.ID != d.id.HostID {
				ids = append(ids, h.ID)
			}
		}
		return ids
	}}
}

// snapshotRepository returns the repository for snapshots of the control state, or nil if the site has none.
func (d *Daemon) snapshotRepository() snapshots.Repository {
	if d.machine.Backups == nil && !d.ctl.HasRepository() {
		return nil
	}
	return d.repository()
}

// backupLister returns control's way to list the repository. One restic runs at a time, however many ask.
func (d *Daemon) backupLister() func(context.Context, string) ([]api.Backup, error) {
	turn := make(chan struct{}, 1)
	return func(ctx context.Context, project string) (out []api.Backup, err error) {
		defer limit.Yield(ctx)()
		select {
		case turn <- struct{}{}:
			defer func() { <-turn }()
		case <-ctx.Done():
			return nil, ctx.Err()
		}
		all, err := d.repository().List(ctx, project)
		for _, b := range all {
			listed := api.Backup{ID: b.ID, Project: b.Project, Volume: b.Volume, VolumeID: b.VolumeID, Size: api.Quantity(b.SizeBytes), SizeBytes: b.SizeBytes,
				Time: b.Time, Scheduled: b.Scheduled, Site: b.Site}
			if !b.KeptUntil.IsZero() {
				listed.KeptUntil = &b.KeptUntil
			}
			out = append(out, listed)
		}
		return out, err
	}
}

// pruneFully is control's way to hostops.Backups.PruneFully.
func (d *Daemon) pruneFully(ctx context.Context) error {
	err := d.repository().PruneFully(ctx)
	if errors.Is(err, hostops.ErrNoPrune) {
		return control.ErrNoPrune
	}
	return err
}

// checkBackups is control's way to hostops.Backups.Check.
func (d *Daemon) checkBackups(ctx context.Context, part, parts int, suspects []string) (*model.RepositoryDamage, error) {
	found, err := d.repository().Check(ctx, hostops.CheckSpec{Part: part, Parts: parts, Suspects: suspects})
	if err != nil || found.Cause == "" {
		return nil, err
	}
	return new(model.RepositoryDamage(found)), nil
}
