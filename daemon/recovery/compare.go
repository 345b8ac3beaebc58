package recovery

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/api/wording"
	"vcn/fsm/model"
	"vcn/internal/plaintext"
)

// compare lists how the merged rows differ from the restored ones. Owners get an event only for what the merge
// itself does to their cluster or volume.
func (m *merger) compare() {
	for _, c := range m.clusters {
		m.compareCluster(c)
	}
	for _, v := range m.volumes {
		if v.Of == "" { // homes are a part of their cluster
			m.compareVolume(v)
		}
	}
	for _, h := range m.hosts {
		m.describeUnknownClusters(h)
		m.describeTransfers(h)
	}
	m.warnOfLostChanges()
	slices.SortFunc(m.out.Differences, func(a, b api.Difference) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Project, b.Project), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Found, b.Found))
	})
	m.out.Differences = slices.Compact(m.out.Differences)
}

func (m *merger) addDifference(kind, project, name, found, action string) {
	m.out.Differences = append(m.out.Differences, api.Difference{Kind: kind, Project: project, Name: name, Found: found, Action: action})
}

// changes collects the texts of the fields that differ.
type changes []string

func (c *changes) addIf(differs bool, format string, args ...any) {
	if differs {
		*c = append(*c, fmt.Sprintf(format, args...))
	}
}

func (c changes) or(none string) string { return cmp.Or(strings.Join(c, "; "), none) }

// forEvent returns the changes, cut to the size of a message.
func (c changes) forEvent() api.Stored {
	return api.Stored(plaintext.Clip(c.or(""), model.MessageBytesMax, ""))
}

const (
	takeOver  = "the state takes that over"
	mayDiffer = "a host may know more of it than its last record"
)

func (m *merger) compareCluster(c *cluster) {
	r := &c.Reservation
	old, known := m.state.Reservation(r.ID)
	if c.ended != "" {
		m.addDifference("cluster", r.Project, cmp.Or(old.Name, r.Name), c.ended, "its reservation is closed; homes that a store still has stay")
		return
	}
	found := changes{"it has begun since, and is " + string(r.State)}
	if known {
		found = clusterChanges(&old, r)
	}
	done := changes(c.notes)
	done.addIf(c.parked != "", "it is parked: %s", c.parked)
	done.addIf(c.hasNodes() && len(c.restarts) > 0, "it restarts %s (%.200s), with the same disks", wording.Count(len(c.restarts), "node"), strings.Join(c.restarts, ", "))
	for _, roll := range r.Rolls {
		done.addIf(!m.hasRoll(roll), "no node can start until the roll %s is added again", roll)
	}
	if len(found)+len(done) > 0 {
		m.addDifference("cluster", r.Project, r.Name, found.or(mayDiffer), done.or(takeOver))
	}
	if len(done) > 0 {
		m.out.Events = append(m.out.Events, model.Event{Reservation: r.ID}.With(event.ClusterChangedByRecovery{Cluster: r.Name, Actions: done.forEvent()}))
	}
}

func (m *merger) hasRoll(id string) bool {
	registered := slices.ContainsFunc(m.state.Rolls(), func(r model.Roll) bool { return r.Name+"@"+r.Version == id })
	return registered || slices.ContainsFunc(m.out.Rolls, func(r model.AddedRoll) bool { return r.ID() == id })
}

func clusterChanges(old, r *model.Reservation) (c changes) {
	c.addIf(r.Name != old.Name, "it was named %s", old.Name)
	c.addIf(r.State != old.State, "it is %s, not %s", r.State, old.State)
	c.addIf(!r.End.Equal(old.End), "it ends at %s, not at %s", utc(r.End), utc(old.End))
	c.addIf(r.State == api.StateParked && !r.ParkedUntil.Equal(old.ParkedUntil), "it is parked until %s", utc(r.ParkedUntil))
	c.addIf(!slices.EqualFunc(r.Users, old.Users, model.SameUser), "its accounts have changed")
	c.addIf(!slices.Equal(r.Spec.Reach, old.Spec.Reach) || !slices.Equal(r.Spec.ReachFrom, old.Spec.ReachFrom), "its firewall rules have changed")
	c.addIf(len(r.Nodes) != len(old.Nodes), "it has %s, not %d", wording.Count(len(r.Nodes), "node"), len(old.Nodes))
	if len(c) > 0 {
		return c
	}
	c.addIf(!slices.EqualFunc(r.Nodes, old.Nodes, sameNode), "nodes or their disks were moved, stopped or reinstalled")
	c.addIf(!sameSpec(&r.Spec, &old.Spec), "its specification has changed")
	return c
}

func sameNode(a, b model.Node) bool {
	return a.Seat() == b.Seat() && a.Volume == b.Volume && a.Power.Off == b.Power.Off
}

// sameSpec compares by JSON, in which a record has travelled.
func sameSpec(a, b *api.Spec) bool {
	x, _ := json.Marshal(a)
	y, _ := json.Marshal(b)
	return bytes.Equal(x, y)
}

func (m *merger) compareVolume(v *volume) {
	old, known := m.state.DataVolume(v.ID)
	if v.gone || v.GoneIndex != 0 {
		if known && old.GoneIndex == 0 && old.Of == "" {
			m.addDifference("volume", v.Project, v.Name, "its store was told to remove it", "the state forgets it")
		}
		return
	}
	found := changes{"it was made since"}
	if known {
		found = m.volumeChanges(&old, &v.DataVolume)
	}
	done := changes(v.notes)
	if len(done) > 0 {
		m.out.Events = append(m.out.Events, model.Event{Project: v.Project}.With(event.VolumeChangedByRecovery{Volume: v.Name, Actions: done.forEvent()}))
	}
	found.addIf(v.Filling, "it is a copy that is not whole")
	done.addIf(v.Filling, "the copy is given up")
	if len(found)+len(done) > 0 {
		m.addDifference("volume", v.Project, v.Name, found.or(mayDiffer), done.or(takeOver))
	}
}

func (m *merger) volumeChanges(old, v *model.DataVolume) (c changes) {
	if v.Deleted != nil {
		c.addIf(old.Deleted == nil, "it was deleted, and can be taken back")
		return c
	}
	c.addIf(old.Deleted != nil, "its deletion was taken back")
	c.addIf(v.Name != old.Name, "it was named %s", m.state.DataName(old))
	c.addIf(!v.VolumeOwner().Equal(old.VolumeOwner()), "its owners or its sharing have changed")
	c.addIf(v.SizeBytes != old.SizeBytes, "it has %s, not %s", api.Quantity(v.SizeBytes).Short(), api.Quantity(old.SizeBytes).Short())
	c.addIf(v.Location() != old.Location(), "it has moved to %s", m.hostName(v.Location().Server()))
	c.addIf(!v.Expires.Equal(old.Expires), "its expiry has changed")
	c.addIf(v.Snapshots.String() != old.Snapshots.String() || v.Backups.String() != old.Backups.String(), "its schedules have changed")
	return c
}

// describeUnknownClusters lists the clusters of which a host runs nodes, and nobody has a record.
func (m *merger) describeUnknownClusters(h *host) {
	if h.index <= m.state.RestoredIndex() {
		return
	}
	for _, id := range slices.Sorted(maps.Keys(h.Assignment.Clusters)) {
		if !slices.ContainsFunc(m.clusters, func(c *cluster) bool { return c.Reservation.ID == id && c.Reservation.Bound }) {
			work := h.Assignment.Clusters[id]
			m.addDifference("cluster", work.Project, work.Name, "a host has nodes of it, and no host has a record of that run", "these nodes are removed; its homes stay on their store")
		}
	}
}

func (m *merger) describeUnknownDisk(h *host, d model.StoredDisk) {
	action := "it stays until the next vcnctl doctor --fix"
	if model.HoldsData(d.ID, d.Label) {
		action = "it stays, for vcnctl volume adopt or vcnctl volume discard"
	}
	m.addDifference("disk", d.Label.Project, cmp.Or(d.Label.Name, d.ID), "it is on "+m.hostName(h.Host)+", and no record names it", action)
}

// describeTransfers lists the moves and backups to a host that were under way.
func (m *merger) describeTransfers(h *host) {
	for _, x := range h.Assignment.Transfers {
		underWay := x.Kind == model.TransferBackup || x.Kind == model.TransferMove && x.Copied.IsZero()
		if x.To != h.Host || !underWay {
			continue
		}
		project, name := "", x.Copies[0].Source
		if v := m.volume(func(v *volume) bool { return v.ID == name }); v != nil {
			project, name = v.Project, cmp.Or(m.state.DataName(&v.DataVolume), name)
			abandoned := event.DiskOperationAbandoned{Volume: name, Operation: event.DiskOperation(x.Kind)}
			m.out.Events = append(m.out.Events, model.Event{Project: project, Reservation: v.Reservation}.With(abandoned))
		}
		m.addDifference("disk", project, name, "its "+x.Kind+" is under way", "that is given up, and must be asked for again")
	}
}

func (m *merger) hostName(id string) string {
	h, _ := m.state.Host(id)
	return cmp.Or(h.Name, id)
}

func utc(t time.Time) string { return t.UTC().Format(time.RFC3339) }
