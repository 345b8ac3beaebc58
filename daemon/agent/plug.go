package agent

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"vcn/fsm/model"
	"vcn/hostops"
)

// The data disks of a running frontend follow its assignment in the step that brings its live files. Disks
// come and grow before the files. They go after them, and only if the node has taken the files: that is the
// guest's word that it has unmounted what it shall not have. fsm/disk_hotplug.go has the order of the whole cluster.

// diskChanges returns the data disks that a node's machine lacks, and the serial numbers of those that it shall not have.
func diskChanges(n model.NodeWork, s seen) (come []model.DiskWork, gone []string) {
	has := s.domains[nodeKey(n.Reservation, n.Node)].Data
	come = slices.DeleteFunc(slices.Clone(n.Data), func(d model.DiskWork) bool { return slices.Contains(has, d.Volume) })
	gone = slices.DeleteFunc(slices.Clone(has), func(serial string) bool {
		return slices.ContainsFunc(n.Data, func(d model.DiskWork) bool { return d.Volume == serial })
	})
	return come, gone
}

// disksDiffer reports whether a node's machine has other data disks than its assignment.
func disksDiffer(n model.NodeWork, s seen) bool {
	come, gone := diskChanges(n, s)
	return len(come)+len(gone) > 0
}

// sizesSum names the sizes of a node's data disks. It is empty without any.
func sizesSum(n model.NodeWork, c model.ClusterWork) string {
	sizes := map[string]int64{}
	for _, m := range c.Mounts {
		if n.Frontend && m.SizeBytes > 0 {
			sizes[m.Volume] = m.SizeBytes
		}
	}
	if len(sizes) == 0 {
		return ""
	}
	return digest(sizes)
}

// updateNode brings the disks and the live files of a running node up to date. A disk that fails holds up no file:
// the files may take access away.
func updateNode(n model.NodeWork, c model.ClusterWork, s seen, have liveState, sum string) runFunc {
	return func(ctx context.Context, a *Agent, progress func(string)) error {
		failed := a.plugDisks(ctx, n, s)
		if sizes := sizesSum(n, c); sizes != have.Sizes {
			if failed = errors.Join(failed, a.growDisks(ctx, n, c, s)); failed == nil {
				have.Sizes = sizes
			}
		}
		if have.Cluster == sum {
			dir, _ := a.nodeFiles(n.Reservation, n.Node)
			failed = errors.Join(failed, writeLive(a.cfg.Files, dir, have))
		} else if err := pushLive(n, c, s.images[n.ImageDigest], have)(ctx, a, progress); err != nil {
			return errors.Join(failed, err)
		}
		return errors.Join(failed, a.unplugDisks(ctx, n, s))
	}
}

// matchDisks gives a node the disks of its assignment before it migrates, because its new host opens exactly these.
// The state takes a disk from that list only after the node has unmounted it.
func matchDisks(n model.NodeWork, s seen) runFunc {
	return func(ctx context.Context, a *Agent, _ func(string)) error {
		return errors.Join(a.plugDisks(ctx, n, s), a.unplugDisks(ctx, n, s))
	}
}

func (a *Agent) plugDisks(ctx context.Context, n model.NodeWork, s seen) (failed error) {
	if !disksDiffer(n, s) {
		return nil
	}
	if a.cfg.Initiators != nil {
		if err := a.listDisks(n, s); err != nil {
			return err
		}
	}
	come, _ := diskChanges(n, s)
	for _, w := range come {
		d, err := a.diskToOpen(ctx, w, s)
		if err == nil && d.ISCSI != nil && a.cfg.Initiators != nil {
			d.Path, err = a.cfg.Initiators.Attach(ctx, *d.ISCSI)
			d.ISCSI = nil
		}
		if err == nil {
			err = a.cfg.Domains.Plug(ctx, n.Reservation, n.Node, n.Generation, hostops.DataDisk{Serial: w.Volume, Disk: d, ReadOnly: w.ReadOnly})
		}
		if err != nil {
			failed = errors.Join(failed, fmt.Errorf("attach data volume %s: %w", w.Volume, err))
		}
	}
	return failed
}

func (a *Agent) growDisks(ctx context.Context, n model.NodeWork, c model.ClusterWork, s seen) (failed error) {
	for _, m := range c.Mounts {
		i := slices.IndexFunc(n.Data, func(d model.DiskWork) bool { return d.Volume == m.Volume })
		if i < 0 || m.SizeBytes == 0 || m.ReadOnly {
			continue
		}
		if err := a.growDisk(ctx, n, n.Data[i], m.SizeBytes, s); err != nil {
			failed = errors.Join(failed, fmt.Errorf("grow volume %s: %w", m.Name, err))
		}
	}
	return failed
}

func (a *Agent) growDisk(ctx context.Context, n model.NodeWork, w model.DiskWork, sizeBytes int64, s seen) error {
	d, err := a.diskOf(w, s)
	if err == nil && d.ISCSI != nil && s.attached[d.ISCSI.IQN].Path != "" { // a disk that has moved is not attached
		_, err = a.cfg.Initiators.Attach(ctx, *d.ISCSI) // the kernel reads the size again
	}
	// A session in use is busy after its storage host has got another address. That matters only if this disk must grow.
	if err != nil && !errors.Is(err, hostops.ErrBusy) {
		return err
	}
	if grow := a.cfg.Domains.Grow(ctx, n.Reservation, n.Node, n.Generation, w.Volume, sizeBytes); grow != nil {
		return errors.Join(err, grow)
	}
	return nil
}

func (a *Agent) unplugDisks(ctx context.Context, n model.NodeWork, s seen) (failed error) {
	_, gone := diskChanges(n, s)
	for _, serial := range gone {
		err := a.cfg.Domains.Unplug(ctx, n.Reservation, n.Node, n.Generation, serial)
		if err == nil && a.cfg.Initiators != nil {
			err = a.cfg.Initiators.Detach(ctx, hostops.TargetIQN(serial))
		}
		if err != nil {
			failed = errors.Join(failed, fmt.Errorf("detach data volume %s: %w", serial, err))
		}
	}
	return failed
}
