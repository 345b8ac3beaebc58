package recovery

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/rolls"
)

// Result is a merge, and what people are told of it.
type Result struct {
	model.Merge
	Differences []api.Difference
	// Confirmed has the hosts whose nodes all go on as they are.
	Confirmed []string
}

// cluster is the newest record of a live reservation.
type cluster struct {
	model.ClusterRecord
	index    uint64 // at which the record was true
	ended    string // why it is over
	parked   string // why it has to give up its slot
	restarts []string
	notes    []string // what else the merge does to it
}

// volume is the newest record of a data volume.
type volume struct {
	model.DataVolume
	index uint64
	gone  bool
	notes []string
}

// merger is one merge being worked out.
type merger struct {
	state *fsm.View
	now   time.Time
	// hosts are those that have answered, the oldest assignment first.
	hosts []*host
	byID  map[string]*host
	// clusters and volumes have the newest record first.
	clusters []*cluster
	volumes  []*volume
	out      Result
}

// Merge works out the state that follows from a restored one and the answers of hosts. It changes neither.
func Merge(state *fsm.View, held []model.Holdings, now time.Time) *Result {
	m := &merger{state: state, now: now, byID: map[string]*host{}}
	for i := range held {
		h := newHost(&held[i])
		m.hosts, m.byID[h.Host] = append(m.hosts, h), h
	}
	slices.SortFunc(m.hosts, func(a, b *host) int { return cmp.Or(cmp.Compare(a.index, b.index), cmp.Compare(a.Host, b.Host)) })

	m.chooseRecords()
	m.locateDisks()
	m.resolveConflicts()
	m.fenceNodes()
	m.writeRows()
	m.writeHosts()
	m.compare()
	return &m.out
}

// chooseRecords takes the newest record of each cluster and data volume.
func (m *merger) chooseRecords() {
	clusters, volumes := map[string]*cluster{}, map[string]*volume{}
	take := func(records model.Records, index uint64) {
		for _, c := range records.Clusters {
			clusters[c.Reservation.ID] = &cluster{ClusterRecord: c, index: index}
		}
		for _, v := range records.DataVolumes {
			volumes[v.ID] = &volume{DataVolume: v, index: index}
		}
	}
	take(m.state.Records(), m.state.RestoredIndex())
	for _, h := range m.newerThan(m.state.RestoredIndex()) {
		take(h.Assignment.Records, h.index)
	}
	m.clusters = slices.SortedFunc(maps.Values(clusters), func(a, b *cluster) int {
		return cmp.Or(cmp.Compare(b.index, a.index), cmp.Compare(a.Reservation.ID, b.Reservation.ID))
	})
	m.volumes = slices.SortedFunc(maps.Values(volumes), func(a, b *volume) int {
		return cmp.Or(cmp.Compare(b.index, a.index), cmp.Compare(a.ID, b.ID))
	})
	for _, c := range m.clusters {
		c.Reservation.Nodes, c.Volumes = slices.Clone(c.Reservation.Nodes), slices.Clone(c.Volumes)
		m.keepLaterEnd(c)
		m.keepNarrowerReach(c)
	}
}

// newerThan returns the hosts whose assignments are newer than an index, the oldest first.
func (m *merger) newerThan(index uint64) []*host {
	i, _ := slices.BinarySearchFunc(m.hosts, index+1, func(h *host, index uint64) int { return cmp.Compare(h.index, index) })
	return m.hosts[i:]
}

// keepLaterEnd takes an extension from an assignment of release 0.4, which has no records.
func (m *merger) keepLaterEnd(c *cluster) {
	r := &c.Reservation
	for _, h := range m.newerThan(c.index) {
		if end := h.Assignment.Clusters[r.ID].End; r.Running() && end.After(r.End) {
			r.End = end
		}
	}
}

// keepNarrowerReach allows a cluster only what both its record and the restored state allow.
func (m *merger) keepNarrowerReach(c *cluster) {
	restored, _ := m.state.Reservation(c.Reservation.ID)
	spec, old := &c.Reservation.Spec, &restored.Spec
	var open *api.Perimeter
	newer := open.Narrow(spec.Reach, spec.ReachFrom)
	reach, from := newer.Texts()
	bothReach, bothFrom := newer.Narrow(old.Reach, old.ReachFrom).Texts()
	if !slices.Equal(reach, bothReach) || !slices.Equal(from, bothFrom) {
		spec.Reach, spec.ReachFrom = bothReach, bothFrom
		c.notes = append(c.notes, "its firewall gets the narrower rules of the restored state back")
	}
}

// writeRows puts the rows that are left into the result, with those that they name and the state lacks.
func (m *merger) writeRows() {
	out := &m.out
	out.Ended, out.Parked = map[string]string{}, map[string]string{}
	for _, c := range m.clusters {
		if c.ended != "" {
			out.Ended[c.Reservation.ID] = c.ended
			continue
		}
		if c.parked != "" {
			out.Parked[c.Reservation.ID] = c.parked
		}
		out.Clusters = append(out.Clusters, c.ClusterRecord)
	}
	for _, v := range m.volumes {
		if !v.gone {
			out.DataVolumes = append(out.DataVolumes, v.DataVolume)
		}
	}
	for _, h := range slices.Backward(m.newerThan(m.state.RestoredIndex())) {
		out.Projects = append(out.Projects, h.Assignment.Records.Projects...)
		m.addSeries(h.Assignment.Records.Series)
		m.addImages(h.Assignment.Records.Images)
		m.addRolls(h)
		m.addLastUIDs(h.Assignment.Records.LastUIDs)
	}
}

func (m *merger) addLastUIDs(last map[string]int) {
	for project, uid := range last {
		if m.out.LastUIDs == nil {
			m.out.LastUIDs = map[string]int{}
		}
		m.out.LastUIDs[project] = max(m.out.LastUIDs[project], uid)
	}
}

func (m *merger) addSeries(series []model.Series) {
	for _, s := range series {
		_, known := m.state.Series(s.ID)
		added := slices.ContainsFunc(m.out.Series, func(o model.Series) bool { return o.ID == s.ID })
		needed := slices.ContainsFunc(m.out.Clusters, func(c model.ClusterRecord) bool { return c.Reservation.Series == s.ID })
		if needed && !known && !added {
			m.out.Series = append(m.out.Series, s)
		}
	}
}

func (m *merger) addImages(images []model.Image) {
	for _, img := range images {
		old, known := m.state.Image(img.Recipe)
		added := slices.ContainsFunc(m.out.Images, func(o model.Image) bool { return o.Recipe == img.Recipe })
		same := known && old.Digest == img.Digest && old.Retired == img.Retired
		if !same && !added {
			m.out.Images = append(m.out.Images, img)
		}
	}
}

// addRolls takes the rolls that were added since from a host's cache.
func (m *merger) addRolls(h *host) {
	for _, work := range h.Assignment.Rolls {
		same := func(r model.AddedRoll) bool { return r.ID() == work.ID }
		if slices.ContainsFunc(m.state.AddedRolls(), same) || slices.ContainsFunc(m.out.Rolls, same) {
			continue
		}
		archive := h.Rolls[work.Digest]
		if roll, err := rolls.OpenArchive(archive); err == nil && roll.Digest() == work.Digest {
			m.out.Rolls = append(m.out.Rolls, model.AddedRoll{Name: roll.Name, Version: roll.Version, Digest: work.Digest,
				Requires: roll.Requires, Archive: archive, Added: m.now, Project: work.Project})
		}
	}
}
