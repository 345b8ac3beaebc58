package agent

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"vcn/fsm/model"
	"vcn/hostops"
)

// volumeFile, among a node's files, names the volumes whose units are attached for it, a
// line each: what removes the node, perhaps after a restart, detaches them.
const volumeFile = "volume"

// readDisks returns the IQNs of the disks that a node was given.
func readDisks(files Files, dir string) (iqns []string, err error) {
	b, err := files.Read(filepath.Join(dir, volumeFile))
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read volumes of node: %w", err)
	}
	for _, volume := range strings.Fields(string(b)) {
		if hostops.CheckVolumeID(volume) == nil { // else nothing of ours; a node's removal must not fail on it for ever
			iqns = append(iqns, hostops.TargetIQN(volume))
		}
	}
	return iqns, nil
}

// listDisks writes volumeFile. A volume that has left it, and that is still attached, is found by diffDisks.
func (a *Agent) listDisks(n model.NodeWork, s seen) error {
	var volumes strings.Builder
	for _, d := range n.Disks() {
		if !d.Local() && d.Shared == 0 {
			volumes.WriteString(d.Volume + "\n")
		}
	}
	if volumes.Len() == 0 && len(s.disks[nodeKey(n.Reservation, n.Node)]) == 0 {
		return nil
	}
	dir, _ := a.nodeFiles(n.Reservation, n.Node)
	return a.cfg.Files.Write(filepath.Join(dir, volumeFile), []byte(volumes.String()))
}

// diskOf returns the volume itself where that is on this host, else its export.
func (a *Agent) diskOf(w model.DiskWork, s seen) (hostops.Disk, error) {
	if w.Shared != 0 && a.cfg.Shared == nil {
		return hostops.Disk{}, fmt.Errorf("volume %s is in Ceph, and the vcnd.yaml of this host has no section ceph", w.Volume)
	} else if w.Shared != 0 {
		return a.cfg.Shared.Disk(w.Volume, w.Shared, w.User, w.Secret), nil
	}
	if w.Local() {
		return hostops.Disk{Path: s.volumes[w.Volume].Path, Base: s.volumes[w.Volume].Base}, nil
	}
	portal, err := netip.ParseAddrPort(w.Portal)
	if err != nil {
		return hostops.Disk{}, fmt.Errorf("read portal of volume %s: %w", w.Volume, err)
	}
	return hostops.Disk{ISCSI: &hostops.ISCSIDisk{
		Portal: portal, IQN: hostops.TargetIQN(w.Volume), LUN: 1,
		Initiator: hostops.InitiatorIQN(a.cfg.HostID), User: w.User, Secret: w.Secret,
	}}, nil
}

// diskToOpen is diskOf for a disk that the hypervisor has yet to open. It refuses one that could not be fenced.
func (a *Agent) diskToOpen(ctx context.Context, w model.DiskWork, s seen) (hostops.Disk, error) {
	d, err := a.diskOf(w, s)
	if err != nil || w.Shared == 0 {
		return d, err
	}
	if err := a.cfg.Shared.CheckFence(ctx, d); err != nil {
		return hostops.Disk{}, fmt.Errorf("this host does not open volume %s: %w", w.Volume, err)
	}
	return d, nil
}

// nodeDisks returns a node's own disk and its data volumes.
func (a *Agent) nodeDisks(ctx context.Context, n model.NodeWork, s seen) (own hostops.Disk, data []hostops.DataDisk, err error) {
	if own, err = a.diskToOpen(ctx, n.DiskWork, s); err != nil {
		return own, nil, err
	}
	for _, w := range n.Data {
		d, err := a.diskToOpen(ctx, w, s)
		if err != nil {
			return own, nil, err
		}
		data = append(data, hostops.DataDisk{Serial: w.Volume, Disk: d, ReadOnly: w.ReadOnly})
	}
	return own, data, nil
}

// attachDisks attaches those of a node's disks that are on other hosts, and puts their
// devices in their place. A domain that holds another session's device, of an older
// generation or of a session that has ended, is stopped first: it can do nothing with it any
// more, and while it runs the session cannot be replaced.
func (a *Agent) attachDisks(ctx context.Context, s seen, spec *hostops.DomainSpec, progress func(string)) error {
	remote := []*hostops.Disk{&spec.Disk}
	for i := range spec.Data {
		remote = append(remote, &spec.Data[i].Disk)
	}
	dom, have := s.domains[nodeKey(spec.Reservation, spec.Node)]
	if dom.State == hostops.DomainPaused { // a move may have ended during the look
		all, err := a.cfg.Domains.List(ctx)
		if err != nil {
			return err
		}
		if i := slices.IndexFunc(all, func(d hostops.Domain) bool { return d.Reservation == spec.Reservation && d.Node == spec.Node }); i >= 0 {
			dom = all[i]
		}
	}
	remote = slices.DeleteFunc(remote, func(d *hostops.Disk) bool { // the hypervisor has its own session with a disk that has moved
		return d.ISCSI == nil || dom.Generation == spec.Generation && dom.Targets[d.ISCSI.IQN].IsValid()
	})
	if len(remote) == 0 {
		return nil
	}
	progress("attaching its disk")
	defer progress("starting")
	ended := slices.ContainsFunc(remote, func(d *hostops.Disk) bool { return s.attached[d.ISCSI.IQN].Path == "" })
	var stopped error
	if have && (dom.Generation < spec.Generation || ended && dom.State == hostops.DomainPaused) {
		stopped = a.cfg.Domains.Stop(ctx, spec.Reservation, spec.Node)
	}
	for _, d := range remote {
		// A killed hypervisor may wait for I/O that only the end of its session ends:
		// attaching decides, not the stop.
		path, err := a.cfg.Initiators.Attach(ctx, *d.ISCSI)
		if err != nil {
			return errors.Join(err, stopped)
		}
		*d = hostops.Disk{Path: path}
	}
	return nil
}

// removeDomain removes a node's domain and then detaches the disks that this host
// attached for it.
func (a *Agent) removeDomain(ctx context.Context, reservation, node, dir string) error {
	removed := a.cfg.Domains.Remove(ctx, reservation, node)
	if a.cfg.Initiators == nil {
		return removed
	}
	iqns, err := readDisks(a.cfg.Files, dir)
	if err != nil || len(iqns) == 0 {
		return errors.Join(removed, err)
	}
	// Also after a failure: a killed hypervisor may wait for I/O that only the
	// end of its session ends. One that lives keeps its disks: that is ErrBusy.
	var errs []error
	for _, iqn := range iqns {
		if err := a.cfg.Initiators.Detach(ctx, iqn); err != nil {
			errs = append(errs, fmt.Errorf("detach its disk: %w", err))
		}
	}
	if len(errs) > 0 {
		return errors.Join(append([]error{removed}, errs...)...)
	}
	if removed != nil {
		return a.cfg.Domains.Remove(ctx, reservation, node)
	}
	return nil
}

func detachDisk(iqn string) runFunc {
	return func(ctx context.Context, a *Agent, _ func(string)) error {
		if err := a.cfg.Initiators.Detach(ctx, iqn); err != nil {
			return fmt.Errorf("detach a disk that no node has: %w", err)
		}
		return nil
	}
}

// diffDisks finds what is attached and belongs neither to an assigned node nor
// to one that is being removed. It is reported as the volume it is, unless this
// host carves a volume of that name itself.
func diffDisks(in diffInput) []action {
	if !in.attaches {
		return nil
	}
	kept := map[string]bool{}
	assigned := map[string]bool{}
	for _, n := range in.assign.Nodes {
		assigned[nodeKey(n.Reservation, n.Node)] = true
		for _, d := range n.Disks() {
			if !d.Local() && d.Shared == 0 {
				kept[hostops.TargetIQN(d.Volume)] = true
			}
		}
	}
	for key, iqns := range in.seen.disks {
		for _, iqn := range iqns {
			if !assigned[key] {
				kept[iqn] = true // the step that removes the node detaches it
			}
		}
	}
	for _, d := range in.seen.domains {
		for _, serial := range d.Data {
			kept[hostops.TargetIQN(serial)] = true // until it is unplugged
		}
	}
	carved := map[string]bool{}
	for _, v := range in.assign.Volumes {
		carved[v.ID] = true
	}
	var acts []action
	for iqn := range in.seen.attached {
		if kept[iqn] {
			continue
		}
		act := action{key: "disk/" + iqn, removes: true}
		id := strings.TrimPrefix(iqn, hostops.TargetIQN(""))
		if _, here := in.seen.volumes[id]; !here && !carved[id] {
			act.object = model.Object{Kind: model.KindVolume, ID: id, State: model.ObjStopping}
		}
		if in.live {
			act.what, act.run = "detach disk", detachDisk(iqn)
		}
		acts = append(acts, act)
	}
	return acts
}
