package daemon

import (
	"context"
	"slices"
	"time"

	"vcn/cluster"
	"vcn/daemon/agent"
	"vcn/daemon/process"
	"vcn/daemon/target"
	"vcn/internal/pause"
	"vcn/internal/vitals"
)

const (
	// shutdownTimeMax is enough for workers and frontends that all use up their time, and are slow to kill.
	// TimeoutStopSec in deploy/vcnd.service must be longer.
	shutdownTimeMax = agent.ShutdownTimeMax + 2*time.Minute
	// longLeaseEndsIn is how long a vcnd must run until the leader has ended the long lease of the one before.
	// That lease would delay the failover by ten minutes.
	longLeaseEndsIn = 30 * time.Second
	// gossipSpreadsIn is how long this host stays, so that others hear its last advert.
	gossipSpreadsIn = 2 * time.Second
)

// awaitStop returns why the daemon's parts are to stop: one of them has ended run, or a signal has ended ctx.
func (d *Daemon) awaitStop(ctx, run context.Context) error {
	select {
	case <-run.Done():
		return context.Cause(run)
	case <-ctx.Done():
		d.shutDownWithHost(run)
		return context.Cause(ctx)
	}
}

// shutDownWithHost powers the nodes off if vcnd is being stopped because its machine is. All parts of the daemon still
// run meanwhile. systemd stops the target process afterwards.
func (d *Daemon) shutDownWithHost(ctx context.Context) {
	if !process.SystemIsStopping(ctx) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, shutdownTimeMax)
	defer cancel()
	d.log.Info("the host shuts down: powering off its workers, then its frontends")
	d.gossipShutdown(vitals.StoppingNodes)
	began := time.Now()
	pause.For(ctx, longLeaseEndsIn-time.Since(d.started))
	select {
	case <-d.agent.BeginShutdown():
	case <-ctx.Done():
		d.log.Error("not all nodes are off: libvirt gets the rest", "err", context.Cause(ctx))
		return
	}
	d.log.Info("all nodes are off")
	d.gossipShutdown(vitals.NodesStopped)
	if err := d.agent.DetachDisks(ctx); err != nil {
		d.log.Warn("detach the disks of other hosts", "err", err)
	}
	if len(d.machine.CephDaemons()) > 0 {
		d.log.Info("keeping Ceph's daemons until the nodes of other hosts that shut down are off")
		if !awaitOthersNodes(ctx, began, d.node.Members) {
			d.log.Warn("nodes of other hosts still run, and may lose their disks in Ceph")
		}
	}
	if d.machine.Targets != nil {
		d.log.Info("waiting for other hosts to close their disks")
		if err := target.AwaitSessions(ctx, d.machine.Targets, d.hostsShuttingDown); err != nil {
			d.log.Warn("nodes of other hosts have to wait until this host is back", "err", err)
		}
	}
	pause.For(ctx, gossipSpreadsIn)
}

// awaitOthersNodes waits until no host is stopping its nodes, and reports whether ctx has lasted. Ceph stands still once
// two of three hosts are off. Other hosts may begin their shutdown somewhat later than this one began.
func awaitOthersNodes(ctx context.Context, began time.Time, members func() []cluster.Member) bool {
	stopsNodes := func(m cluster.Member) bool {
		return m.Status != cluster.StatusDead && m.Vitals.Shutdown == vitals.StoppingNodes
	}
	for time.Since(began) < target.OthersFollowWithin || slices.ContainsFunc(members(), stopsNodes) {
		if !pause.For(ctx, time.Second) {
			return false
		}
	}
	return true
}

func (d *Daemon) gossipShutdown(phase vitals.Shutdown) {
	d.node.SetVitals(func(v *vitals.Vitals) { v.Shutdown = phase })
}

// hostsShuttingDown returns the ids of the hosts whose shutdown is under way.
func (d *Daemon) hostsShuttingDown() []string {
	var ids []string
	for _, m := range d.node.Members() {
		if m.Status != cluster.StatusDead && m.Vitals.Shutdown != "" {
			ids = append(ids, m.HostID)
		}
	}
	return ids
}
