package agent

import (
	"errors"
	"slices"

	"vcn/fsm/model"
)

// Abandon stops all nodes of a host that is no member any more, and removes its networks: others may
// have their addresses by now. Disks stay, and are served to nobody.
func (a *Agent) Abandon() error {
	a.mu.Lock()
	as := a.assign
	a.mu.Unlock()
	if as.Host != a.cfg.HostID {
		return errors.New("abandon host: what it held is not known")
	}
	as.Nodes, as.Networks, as.Clusters = nil, nil, map[string]model.ClusterWork{}
	as.Volumes = slices.Clone(as.Volumes)
	for i := range as.Volumes {
		as.Volumes[i].Access = nil
	}
	return a.take(as)
}
