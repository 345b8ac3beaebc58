package fsm

import (
	"slices"
	"time"

	"vcn/api"
)

// ClusterWork is what the seeds of a cluster's nodes are rendered from.
type ClusterWork struct {
	ID, Name, Project string
	Subnet            string
	PublicBits        int
	PublicGateway     string
	Nodes             []Node
	Users             []User
	Rolls             []string
	Packages          []string `json:",omitempty"` // beside those of the rolls
	Secrets           map[string][]byte
	Mounts            []MountWork `json:",omitempty"`
	Expose            []string    `json:",omitempty"` // ports of the frontend that are open to the public
	HomeQuota         int64       `json:",omitzero"`  // of each account, in bytes
	MinWorkers        int         `json:",omitzero"`
	// Cards are the pools whose devices are network cards. Topologies has the dedicated nodes, by name.
	Cards      []string            `json:",omitempty"`
	Topologies map[string]Topology `json:",omitempty"`
	// Imported says that the seeds are for cloud-init, with UserData.
	Imported bool   `json:",omitempty"`
	UserData string `json:",omitempty"`
	// Elastic are the groups that follow the queue.
	Elastic []api.WorkerGroup `json:",omitempty"`
	// End, Ends and Drain are for the frontend's host alone; zero elsewhere.
	End   time.Time            // of the slot
	Ends  map[string]time.Time `json:",omitempty"` // of extra workers
	Drain []DrainWork
	// Notices are for the hosts of the frontend and of login nodes.
	Notices []NoticeWork
	// Same is set only in the result of Assignment.Since.
	Same *SameWork `json:",omitempty"`
}

func (w *work) cluster(r *Reservation) {
	m, _ := w.Meta()
	c := ClusterWork{
		ID: r.ID, Name: r.Name, Project: r.Project, Subnet: r.Subnet,
		Nodes: bare(r.Nodes), Users: r.Users, Rolls: r.Rolls, Packages: r.Spec.Packages, Secrets: r.Secrets,
		Expose: r.Spec.Expose, HomeQuota: int64(r.Spec.HomeQuota), MinWorkers: r.Spec.MinWorkers,
		Imported: r.Spec.Image != "", UserData: r.Spec.UserData,
	}
	w.hardware(r, &c)
	w.elastic(r, &c)
	c.PublicBits, c.PublicGateway = m.Pools.publicNetwork(r.Nodes[0].PublicIP)
	for _, m := range w.mounted(r) {
		stage := r.stageOf(m.VolumeMount)
		if m.Name == r.HomeVolume {
			m.Name = homesName
		}
		if m.data != nil && (stage == "" || stage == plugMounting || stage == plugUnmounting) {
			c.Mounts = append(c.Mounts, MountWork{Volume: m.data.ID, Name: m.Name, Path: m.Mount, FrontendOnly: stage != "", SizeBytes: m.data.ServedBytes, ReadOnly: m.ReadOnly})
		}
	}
	if slices.Contains(r.noticeHosts(), w.self) {
		c.Notices = r.Notices
	}
	if r.Nodes[0].Destination() == w.self {
		c.End = r.End // for its seed
	}
	if r.Nodes[0].Host == w.self {
		c.End = r.End
		for i := range r.Nodes {
			switch n := &r.Nodes[i]; {
			case n.Leaving && r.relieved(n):
				c.Drain = append(c.Drain, DrainWork{Node: n.Name, Reason: "leaves the cluster"})
			case n.Renews() && (i > 0 || n.Renewal != nil && r.Running()):
				c.Drain = append(c.Drain, DrainWork{Node: n.Name, Reason: "gets a new disk"})
			case n.Evict && n.Migration == nil && i > 0:
				c.Drain = append(c.Drain, DrainWork{Node: n.Name, Reason: "moves to another host"})
			}
		}
	}
	w.a.Clusters[r.ID] = c
}

// bare leaves out what changes while a cluster lives and no seed is made of, and
// the workers that have been stopped to leave it.
func bare(nodes []Node) []Node {
	out := slices.DeleteFunc(slices.Clone(nodes), func(n Node) bool { return n.LeftIndex != 0 })
	for i := range out {
		n := &out[i]
		n.State, n.Message, n.Since = "", "", time.Time{}
		n.Leaving, n.LeaveBy, n.LeaveDue, n.LeaveIndex, n.Joining = false, time.Time{}, false, 0, false
		n.Power, n.Renewal, n.Renewed, n.Evict = Power{}, nil, false, false
		n.Migration, n.Cold, n.Queued, n.Unrenewed, n.Stalls = nil, false, nil, "", 0
		n.Rehosted, n.Stays, n.Lag, n.Full, n.Owed = [RehostedMax]time.Time{}, "", Lag{}, "", time.Time{}
		if n.ToEnd, n.Quiet = false, false; n.Extra() {
			n.Until = Forever // see Ends
		}
	}
	return out
}
