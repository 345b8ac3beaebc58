package agent

import (
	"bytes"
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"sync"

	"vcn/fsm/model"
	"vcn/rolls"
)

// clusterMemos keeps what is computed from each cluster of the assignment. A cluster of a thousand nodes is
// most of a megabyte, and most versions of an assignment leave it as it is.
type clusterMemos struct {
	mu   sync.Mutex
	byID map[string]*clusterMemo
}

type clusterMemo struct {
	work    model.ClusterWork
	sum     func() string
	data    func() (rolls.Cluster, error)
	encoded func() ([]byte, error)
}

// of returns the kept memo of a cluster, or a new one if the cluster is another now.
func (m *clusterMemos) of(c model.ClusterWork, site rolls.Site) *clusterMemo {
	m.mu.Lock()
	have := m.byID[c.ID]
	m.mu.Unlock()
	if have != nil && sameCluster(have.work, c) {
		return have
	}
	return &clusterMemo{work: c,
		sum: sync.OnceValue(func() string { return clusterSum(c, site) }),
		data: sync.OnceValues(func() (rolls.Cluster, error) {
			data, err := clusterData(c, site)
			data.Common = &rolls.Common{}
			return data, err
		}),
		encoded: sync.OnceValues(func() ([]byte, error) { return json.Marshal(c) })}
}

// sameCluster compares the large parts without reflection, which would take as long as to encode them.
func sameCluster(a, b model.ClusterWork) bool {
	same := slices.Equal(a.Nodes, b.Nodes) && maps.EqualFunc(a.Secrets, b.Secrets, bytes.Equal)
	a.Nodes, a.Secrets, b.Nodes, b.Secrets = nil, nil, nil, nil
	return same && reflect.DeepEqual(a, b)
}

// keep replaces the memos by those of an assignment, and returns them with their sums.
func (m *clusterMemos) keep(as model.Assignment, site rolls.Site) (byID map[string]*clusterMemo, sums map[string]string) {
	byID, sums = map[string]*clusterMemo{}, map[string]string{}
	for id, c := range as.Clusters {
		byID[id] = m.of(c, site)
		sums[id] = byID[id].sum()
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.byID = byID
	return byID, sums
}
