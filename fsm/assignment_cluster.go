package fsm

import (
	"slices"
	"strings"

	"vcn/api"
	"vcn/fsm/model"
)

func (w *work) cluster(r *model.Reservation) {
	m, _ := w.Meta()
	c := model.ClusterWork{
		ID: r.ID, Name: r.Name, Project: r.Project, Subnet: r.Subnet,
		Nodes: seedNodes(r.Nodes), Users: r.Users, Rolls: r.Rolls, Packages: r.Spec.Packages, Secrets: r.Secrets,
		Expose: r.Spec.Expose, KeepPaths: r.Spec.KeptPaths(), HomeQuota: int64(r.Spec.HomeQuota), MinWorkers: r.Spec.MinWorkers,
		Imported: r.Spec.Image != "", UserData: r.Spec.UserData, Opening: r.Opens != "", FileAccess: r.IsFileAccess(),
		Closed: w.Perimeter(r.Project, &r.Spec), Shares: r.Spec.Shares,
	}
	c.Secrets = w.secrets(c)
	for i := range c.Nodes {
		c.Nodes[i].StripPlacement()
	}
	if !c.Imported {
		c.PatchWithin, c.ProjectGroup = m.Policy.PatchWithin, r.ProjectGroup()
	}
	w.hardware(r, &c)
	w.elastic(r, &c)
	if r.Spec.HasNoWorkers() {
		c.EmptyGroup = new(r.Spec.Workers[slices.IndexFunc(r.Spec.Workers, api.WorkerGroup.RunsJobs)])
	}
	c.PublicBits, c.PublicGateway = m.Pools.publicNetwork(r.Nodes[0].PublicIP)
	if c.BehindNAT = m.Pools.BehindNAT(r.Nodes[0].PublicIP); c.BehindNAT && w.a.OffLimits == nil && carriesFrontend(w.self, r) {
		w.a.OffLimits = w.offLimits(m.Pools)
	}
	for _, m := range w.mounted(r) {
		stage := r.StageOf(m.VolumeMount)
		if m.Name == r.HomeVolume {
			m.Name = homesName
		}
		if m.data != nil && (stage == "" || stage == model.PlugMounting || stage == model.PlugUnmounting) {
			c.Mounts = append(c.Mounts, model.MountWork{Volume: m.data.ID, Name: m.Name, Path: m.Mount, FrontendOnly: stage != "", SizeBytes: m.data.ServedBytes, ReadOnly: m.ReadOnly})
		}
	}
	if slices.Contains(noticeHosts(r), w.self) {
		c.Notices = Notices(r)
	}
	if carriesFrontend(w.self, r) {
		c.End, c.AbsentUIDs = r.End, w.absentUIDs(r) // for the frontend's seed
	}
	if r.Nodes[0].Host == w.self {
		w.run(r)
		c.Downtimes = w.Downtimes(r)
		for i := range r.Nodes {
			switch n := &r.Nodes[i]; {
			case n.Leaving && r.Relieved(n):
				c.Drain = append(c.Drain, model.DrainWork{Node: n.Name, Reason: "leaves the cluster"})
			case n.Renews() && (i > 0 || n.Renewal != nil && r.Running()):
				c.Drain = append(c.Drain, model.DrainWork{Node: n.Name, Reason: "gets a new disk"})
			case i > 0 && r.Patching.Turn(n) != nil:
				c.Drain = append(c.Drain, model.DrainWork{Node: n.Name, Reason: "gets a new disk"})
			case i > 0 && w.drainsToMove(n):
				c.Drain = append(c.Drain, model.DrainWork{Node: n.Name, Reason: "moves to another host"})
			}
		}
	}
	w.a.Clusters[r.ID] = c
}

// carriesFrontend reports whether a cluster's frontend is on a host, or migrates there.
func carriesFrontend(host string, r *model.Reservation) bool {
	return r.Nodes[0].Host == host || r.Nodes[0].Destination() == host
}

// drainsToMove reports whether a worker is to get no jobs, because it will restart on another host. An evicted worker
// stays ready only as long as it may migrate; see advanceEvictions.
func (w *work) drainsToMove(n *model.Node) bool {
	if !n.Evict || n.Migration != nil {
		return false
	}
	return n.State != model.NodeReady
}

// seedNodes returns the nodes as seeds know them, without the workers that have been stopped to leave.
func seedNodes(nodes []model.Node) []model.Node {
	out := slices.DeleteFunc(slices.Clone(nodes), func(n model.Node) bool { return n.LeftIndex != 0 })
	for i := range out {
		if out[i].StripForSeed(); out[i].Extra() {
			out[i].Until = Forever // see ClusterWork.Ends
		}
	}
	return out
}

// secrets returns the secrets that this host needs for its nodes of a cluster. An added roll may ask for those of any node.
func (w *work) secrets(c model.ClusterWork) map[string][]byte {
	var mine []string
	for i := range w.a.Nodes {
		if n := &w.a.Nodes[i]; n.Reservation == c.ID {
			if rolls, _ := n.Software(c); slices.ContainsFunc(rolls, w.isAdded) {
				return c.Secrets
			}
			mine = append(mine, n.Node)
		}
	}
	return c.SecretsFor(mine...)
}

func (w *work) isAdded(roll string) bool {
	name, version, _ := strings.Cut(roll, "@")
	_, ok := first[model.AddedRoll](w.reader, tabAddedRolls, "id", key(name, version))
	return ok
}
