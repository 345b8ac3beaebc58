package api

import (
	"fmt"
	"slices"
	"time"
)

// Node is one virtual machine of a cluster.
type Node struct {
	Name        string    `json:"name"`
	Role        Role      `json:"role" enum:"frontend,worker"`
	Host        string    `json:"host" doc:"name of the host that carries it"`
	Storage     string    `json:"storage" doc:"name of the host that carries its volume"`
	PrivateIP   string    `json:"privateIP"`
	PublicIP    string    `json:"publicIP,omitempty"`
	MAC         string    `json:"mac"`
	HostKey     string    `json:"hostKey,omitempty" doc:"ssh public host key, to pin"`
	CPUs        int       `json:"cpus"`
	Memory      Quantity  `json:"memory"`
	Disk        Quantity  `json:"disk"`
	MemoryBytes int64     `json:"memoryBytes"`
	DiskBytes   int64     `json:"diskBytes"`
	Generation  uint64    `json:"generation"`
	State       string    `json:"state" enum:"waiting,volume,starting,booting,ready,draining,stopping,gone,lost"`
	Stopped     bool      `json:"stopped,omitempty" doc:"the node was stopped and is off until it is started; its state is stopping"`
	Renewing    bool      `json:"renewing,omitempty" doc:"the node is getting a new disk: it is drained, and then starts anew"`
	Since       time.Time `json:"since"`
	Message     string    `json:"message,omitempty"`

	Config        string `json:"config,omitempty" enum:"current,updating,failed,deferred" doc:"whether the node has the latest change of its cluster. failed: its host tries again. deferred: it cannot be reached, and gets the change when it is ready. Absent while the cluster does not run, and while a host has an older version"`
	ConfigMessage string `json:"configMessage,omitempty" doc:"why it lacks the latest change"`
	DiskWarning   string `json:"diskWarning,omitempty" doc:"which of its file systems are nearly full, or full"`
	TakesNoJobs   string `json:"takesNoJobs,omitempty" doc:"why a node that is ready takes no jobs, as Slurm has said a minute or two ago: it is drained or down there. A frontend takes none if Slurm does not answer"`
	Outdated      bool   `json:"outdated,omitempty" doc:"its disk has other rolls or packages than its cluster; see rollout"`
	NotRenewed    string `json:"notRenewed,omitempty" doc:"why the frontend has kept its disk when it was last to get a new one"`

	KeepsOldDisk bool `json:"keepsOldDisk,omitempty" doc:"if it gets a new disk, its present one becomes the deleted volume CLUSTER.NODE"`
	OnlyScratch  bool `json:"onlyScratch,omitempty" doc:"it has files of /scratch that no other node could take over, so a new disk needs allowDataLoss"`

	NextCPUs   int      `json:"nextCpus,omitempty" doc:"only of a running frontend whose size was changed: its cores from its next restart on"`
	NextMemory Quantity `json:"nextMemory,omitempty" doc:"its memory from that restart on"`

	Devices   Devices    `json:"devices,omitempty" doc:"by pool"`
	Dedicated bool       `json:"dedicated,omitempty" doc:"it has whole cores to itself"`
	Limits    NodeLimits `json:"limits,omitzero"`
	Copies    int        `json:"copies,omitempty" doc:"how many copies of its disk the store keeps. No backup has that disk"`
	Until     time.Time  `json:"until,omitzero" doc:"only of an extra worker, which follows the queue: its promised end. It goes earlier only when it is idle"`
}

// Actions of a PowerRequest.
const (
	PowerRestart = "restart"
	PowerStop    = "stop"
	PowerStart   = "start"
)

// Limits of requests about nodes.
const (
	ConsoleLinesMax     = 10_000
	ConsoleLinesDefault = 100

	powerNodesMax = WorkersMax + 1 // a whole cluster
	wantPower     = "restart, stop or start"
)

// PowerRequest restarts, stops or starts nodes of a running cluster. The server acts on
// all named nodes, or on none.
type PowerRequest struct {
	Action string   `json:"action" enum:"restart,stop,start" doc:"restart: power off, then start with the same disk; stop: power off, until it is started; start: start what was stopped"`
	Nodes  []string `json:"nodes" doc:"names of nodes, each once, such as compute-1"`
	Now    bool     `json:"now,omitempty" doc:"with restart and stop: cut the power, without asking the guest; what it has not written is lost"`
}

// Validate checks the request. It cannot know whether the nodes exist.
func (r PowerRequest) Validate() []FieldError {
	var c checker
	if !slices.Contains([]string{PowerRestart, PowerStop, PowerStart}, r.Action) {
		c.bad("action", r.Action, wantPower)
	}
	if r.Action == PowerStart && r.Now {
		c.bad("now", "true", "nothing with start: it is for what powers off")
	}
	c.nodes(r.Nodes)
	return c.errs
}

// ReinstallRequest gives nodes of a running cluster new disks. The server acts on all named
// nodes, or on none.
type ReinstallRequest struct {
	Nodes         []string `json:"nodes" doc:"names of nodes, each once, such as compute-1 or frontend"`
	Deadline      string   `json:"deadline,omitempty" doc:"a worker gets its disk after this long even if jobs run on it; never if that is unknown; default: wait for ever"`
	AtOnce        int      `json:"atOnce,omitempty" minimum:"0" doc:"how many of the cluster's workers may be away at the same time; the others wait for their turn, and the deadline counts from there; default: all"`
	AllowDataLoss string   `json:"allowDataLoss,omitempty" doc:"the reservation's name: go on even if files of /scratch are lost, if an old disk cannot be kept, or if the frontend is not ready and so loses its queue, accounting and keepPaths"`
}

// MissesHandover reports whether the node is a frontend that would lose the state of its services if it were
// reinstalled now. Such a reinstall needs [ReinstallRequest.AllowDataLoss].
func (n Node) MissesHandover() bool {
	return n.Role == RoleFrontend && n.State != "ready" && !n.Renewing
}

// Validate checks the request. It cannot know whether the nodes exist.
func (r ReinstallRequest) Validate() []FieldError {
	var c checker
	c.nodes(r.Nodes)
	if r.Deadline != "" {
		c.length("deadline", r.Deadline, 0, DeadlineMax, wantDeadline)
	}
	if r.AllowDataLoss != "" && !nameShape.MatchString(r.AllowDataLoss) {
		c.bad("allowDataLoss", r.AllowDataLoss, "the name of the cluster")
	}
	if r.AtOnce < 0 {
		c.bad("atOnce", fmt.Sprint(r.AtOnce), "1 or more, or nothing for all at once")
	}
	return c.errs
}

// nodes checks the node names in a request. A repeated name is reported once.
func (c *checker) nodes(names []string) {
	if len(names) == 0 || len(names) > powerNodesMax {
		c.bad("nodes", fmt.Sprintf("%d nodes", len(names)), fmt.Sprintf("1 to %d names of nodes, such as compute-1", powerNodesMax))
		return
	}
	times := make(map[string]int, len(names))
	for i, n := range names {
		times[n]++
		if times[n] == 2 {
			c.bad(fmt.Sprintf("nodes[%d]", i), n, "each node once")
		}
	}
}

// Console is a part of the text that a node wrote to its serial console. The text is as
// the guest wrote it, control sequences included.
type Console struct {
	Text     string `json:"text"`
	Position string `json:"position" doc:"where the text ends: give it as after to get what follows"`
}
