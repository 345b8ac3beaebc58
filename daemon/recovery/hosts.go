package recovery

import (
	"cmp"
	"maps"
	"slices"

	"vcn/fsm/model"
)

// host is the answer of one host, indexed.
type host struct {
	*model.Holdings
	index   uint64                       // of its assignment; 0 if it has none
	serves  map[string]*model.VolumeWork // by the disk's id
	stored  map[string]model.StoredDisk  // without those that wait for an operator
	nodes   map[nodeID]*model.NodeWork
	objects map[objectID]*model.Object
	// places says where its assignment has each disk that it serves, opens or has handed on.
	places map[string]place
}

type (
	nodeID   struct{ reservation, name string }
	objectID struct{ kind, id string }
)

// place is the store of a disk after a number of moves.
type place struct {
	store string
	moves int
}

func newHost(held *model.Holdings) *host {
	as := &held.Assignment
	h := &host{Holdings: held, index: as.Index, serves: map[string]*model.VolumeWork{}, stored: map[string]model.StoredDisk{},
		nodes: map[nodeID]*model.NodeWork{}, objects: map[objectID]*model.Object{}, places: map[string]place{}}
	for i, o := range held.Objects {
		h.objects[objectID{o.Kind, o.ID}] = &held.Objects[i]
	}
	for _, d := range held.Disks {
		if !h.reports(model.KindVolume, d.ID, model.ObjKept) {
			h.stored[d.ID] = d
		}
	}
	for _, d := range as.Records.Moved {
		h.places[d.ID] = place{d.To, d.Moves}
	}
	for i, v := range as.Volumes {
		h.serves[v.ID], h.places[v.ID] = &as.Volumes[i], place{h.Host, v.Label.Moves}
	}
	for i, n := range as.Nodes {
		h.nodes[nodeID{n.Reservation, n.Node}] = &as.Nodes[i]
		for _, d := range n.Disks() {
			h.places[d.Volume] = place{cmp.Or(d.Storage, h.Host), d.Moves}
		}
	}
	return h
}

func (h *host) reports(kind, id, state string) bool {
	o := h.objects[objectID{kind, id}]
	return o != nil && o.State == state
}

// receiving returns the transfer that makes a disk on this host, or nil.
func (h *host) receiving(disk string) *model.TransferWork {
	for i, x := range h.Assignment.Transfers {
		if x.To == h.Host && slices.ContainsFunc(x.Copies, func(c model.CopyWork) bool { return c.Target.ID == disk }) {
			return &h.Assignment.Transfers[i]
		}
	}
	return nil
}

// writeHosts adds the hosts' reports to the result, and names the hosts that have not answered.
func (m *merger) writeHosts() {
	out := &m.out
	disks := map[string]*model.Disk{}
	var named []string
	for i := range out.Clusters {
		c := &out.Clusters[i]
		for j := range c.Volumes {
			disks[c.Volumes[j].ID] = &c.Volumes[j].Disk
		}
		for j := range c.Reservation.Nodes {
			named = slices.AppendSeq(named, c.Reservation.Nodes[j].Seat().Hosts())
		}
		for _, v := range c.Reservation.Vacated {
			named = append(named, v.Host)
		}
		if held := c.Reservation.HeldNetwork; held != nil {
			named = append(named, held.Hosts...)
		}
		if former := c.Reservation.FormerRoom.Host; former != "" {
			named = append(named, former)
		}
	}
	for i := range out.DataVolumes {
		v := &out.DataVolumes[i]
		named = slices.AppendSeq(named, v.Location().Hosts())
		if v.GoneIndex == 0 && !v.Filling {
			disks[v.ID] = &v.Disk
		}
	}
	for _, h := range m.state.Hosts() {
		named = append(named, h.ID)
	}
	slices.Sort(named)
	for _, id := range slices.Compact(named) {
		if _, forgotten := m.state.ForgottenHost(id); !forgotten && m.byID[id] == nil {
			out.Absent = append(out.Absent, id)
		}
	}
	out.Discard = map[string][]string{}
	for _, h := range m.hosts {
		m.writeReport(h, disks)
	}
	m.writeBars()
	for _, id := range slices.Sorted(maps.Keys(disks)) {
		m.contestDisk(disks[id])
	}
}

// contestDisk holds a disk back that was moving to an absent store, if no host that has answered would know of the switch.
func (m *merger) contestDisk(d *model.Disk) {
	if source := m.byID[d.Location().Server()]; source != nil {
		for _, x := range source.Assignment.Transfers {
			moves := x.Kind == model.TransferMove && slices.ContainsFunc(x.Copies, func(c model.CopyWork) bool { return c.Source == d.ID })
			if moves && slices.Contains(m.out.Absent, x.To) && m.byID[x.User.Host] == nil {
				d.Awaits = x.To
			}
		}
	}
	if d.Awaits != "" {
		m.out.Contested = append(m.out.Contested, d.ID)
		m.addDifference("disk", "", d.ID, "it may have moved to "+m.hostName(d.Awaits), "no node starts with it until that host is back or is forgotten")
	}
}

// writeReport adds a host's report. Each disk that the merged state does not have there is kept, or discarded.
func (m *merger) writeReport(h *host, disks map[string]*model.Disk) {
	objects := slices.Clone(h.Objects)
	for _, d := range h.Disks {
		if known := disks[d.ID]; known != nil && known.Location().On(h.Host) {
			continue
		}
		// Of two objects with one id the later counts.
		objects = append(objects, model.Object{Kind: model.KindVolume, ID: d.ID, State: model.ObjKept, SizeBytes: d.SizeBytes, Generation: d.Generation, Label: d.Label})
		if m.isWaste(h, d.ID, disks[d.ID]) {
			m.out.Discard[h.Host] = append(m.out.Discard[h.Host], d.ID)
		} else if _, isNew := h.stored[d.ID]; isNew && disks[d.ID] == nil {
			m.describeUnknownDisk(h, d)
		}
	}
	m.out.Reports = append(m.out.Reports, model.HostReport{Host: h.Host, Applied: h.Assignment.Version, Objects: objects})
}

// isWaste reports whether a host may remove a disk that is not assigned to it. known is that disk on another store, or nil.
func (m *merger) isWaste(h *host, id string, known *model.Disk) bool {
	_, ordinary := h.stored[id]
	switch x := h.receiving(id); {
	case !ordinary || h.Unverified || h.serves[id] != nil:
		return false
	case x == nil:
		return h.reports(model.KindVolume, id, model.ObjStopping) // it was removing the disk already
	case x.Kind == model.TransferMove:
		// Only the host of a node can have written to the copy before the stores have heard of the switch.
		writerAbsent := x.User.Host != "" && m.byID[x.User.Host] == nil
		return known != nil && m.hasDisk(known) && !writerAbsent
	default:
		return x.Kind == model.TransferBackup
	}
}

// hasDisk reports whether a disk's store has answered, and has it.
func (m *merger) hasDisk(d *model.Disk) bool {
	store := m.byID[d.Location().Server()]
	return store != nil && store.stored[d.ID].ID != ""
}

// writeBars keeps hosts away from the shared store that it had barred, or that may run nodes of which nobody knows.
func (m *merger) writeBars() {
	for _, h := range m.state.Machines() {
		barred := slices.ContainsFunc(m.hosts, func(store *host) bool {
			return slices.Contains(store.Assignment.Clients, model.ClientWork{Addr: h.StoreAddr, Barred: true})
		})
		if h.StoreAddr != "" && (barred || m.byID[h.ID] == nil) {
			m.out.Barred = append(m.out.Barred, h.ID)
		}
	}
}
