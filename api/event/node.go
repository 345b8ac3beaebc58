package event

import (
	"time"

	"vcn/api"
)

var _ = register(
	NodeStateChanged{}, NodesPowered{}, BootStalled{}, NodeRepaired{},
	NodeCutOff{}, NodeShutsDown{}, NodeStopsForHost{}, NodeLeaves{},
	NodeLeft{}, NodeJoined{}, NodeResized{}, NodeResizeCancelled{},
)

// NodeSet names some nodes of a cluster.
type NodeSet struct {
	Names string // folded, such as compute-[0-3]
	Count int
}

// Text returns "node NAME" or "nodes NAMES".
func (s NodeSet) Text() api.Text {
	if s.Count == 1 {
		return api.Words("node " + s.Names)
	}
	return api.Words("nodes " + s.Names)
}

// NodeSize is the number of cores and the memory of a node.
type NodeSize struct {
	Cores  int
	Memory Size
}

// Text returns a size such as "2 cores and 4GiB of memory".
func (s NodeSize) Text() api.Text {
	return api.Textf("%s and %s of memory", count(s.Cores, "core"), s.Memory.Text())
}

// nodeOfCluster returns the subject of a sentence about a node.
func nodeOfCluster(node, cluster string) api.Text {
	return api.Textf("Node %s of cluster %s", node, cluster)
}

// NodeStateChanged says that nodes have entered another state.
type NodeStateChanged struct {
	Nodes    NodeSet
	Host     string // empty if the nodes are on several hosts
	From, To string
	Status   api.Stored
}

func (e NodeStateChanged) Kind() string { return "node." + e.To }

func (e NodeStateChanged) Text() api.Text {
	return api.Textf("The state of %s%s has changed: %s → %s%s.", e.Nodes.Text(), when(e.Host != "", api.Words(" on host "+e.Host)), e.From, e.To,
		when(e.Status != "", api.Textf(" (%s)", e.Status)))
}

// NodesPowered says that somebody has started, stopped or restarted nodes.
type NodesPowered struct {
	Cluster string
	Nodes   NodeSet
	Action  string // such as api.PowerStop
	Forced  bool   // the guests were not asked to shut down
	By      Actor
}

func (e NodesPowered) Kind() string { return "node." + e.Action }

func (e NodesPowered) Text() api.Text {
	done := "started"
	switch {
	case e.Action == api.PowerStop && e.Forced:
		done = "cut off"
	case e.Action == api.PowerStop:
		done = "stopped"
	case e.Action == api.PowerRestart && e.Forced:
		done = "cut off and restarted"
	case e.Action == api.PowerRestart:
		done = "restarted"
	}
	verb := "were"
	if e.Nodes.Count == 1 {
		verb = "was"
	}
	return api.Textf("In cluster %s, %s %s %s%s.", e.Cluster, e.Nodes.Text(), verb, done, e.By)
}

// StallRemedy is what vcn does about a boot that makes no progress.
type StallRemedy string

// The remedies, in the order in which vcn tries them. Each value is the end of the event's kind.
const (
	StallRestart StallRemedy = "restart"
	StallNewDisk StallRemedy = "reinstalling"
	StallGiveUp  StallRemedy = "stalled"
)

// BootStalled says that the boot of some nodes has made no progress.
type BootStalled struct {
	Cluster string
	Nodes   NodeSet
	For     time.Duration
	Action  StallRemedy
}

func (e BootStalled) Kind() string { return "node." + string(e.Action) }

func (e BootStalled) Text() api.Text {
	then := api.Textf("vcn gives up. The console of a node shows its last output%s.", api.Hint("vcnctl node console %s NODE", e.Cluster))
	switch e.Action {
	case StallRestart:
		then = api.Textf("vcn restarts %s.", e.Nodes.Text())
	case StallNewDisk:
		then = api.Textf("vcn reinstalls %s on a new disk.", e.Nodes.Text())
	}
	return api.Textf("The boot of %s of cluster %s has made no progress for %s. %s", e.Nodes.Text(), e.Cluster, e.For, then)
}

// NodeRepaired says that a host has repaired something of a running node.
type NodeRepaired struct {
	Node, Host string
	Report     api.Stored
}

func (NodeRepaired) Kind() string { return "node.repaired" }

func (e NodeRepaired) Text() api.Text {
	return sentences(api.Textf("Host %s has repaired node %s.", e.Host, e.Node), labelled("Details", e.Report.Text()))
}

// NodeCutOff says that a host has cut the power of a node that did not shut down.
type NodeCutOff struct {
	Node, Host string
	Report     api.Stored // when and why, such as "at 10:00:00 UTC: ..."
}

func (NodeCutOff) Kind() string { return "node.cut_off" }

func (e NodeCutOff) Text() api.Text {
	return api.Textf("Node %s on host %s was cut off %s. Files that it wrote last may be incomplete.", e.Node, e.Host, e.Report)
}

// StopCause is the reason why a node may be shut down, or lose its disk, now.
type StopCause string

// The causes of a StopReason.
const (
	StopIdle           StopCause = "idle"
	StopBookingOver    StopCause = "booking_over"
	StopDeadline       StopCause = "deadline"
	StopShutDown       StopCause = "shut_down"
	StopStopped        StopCause = "stopped"
	StopClusterStopped StopCause = "cluster_stopped"
	StopHostLost       StopCause = "host_lost"
	StopWorkersDone    StopCause = "workers_done"
	StopStateSaved     StopCause = "state_saved"
	StopDiskFailed     StopCause = "disk_failed"
	StopDiskLost       StopCause = "disk_lost"
	StopStoreSilent    StopCause = "store_silent"
	StopNoHandover     StopCause = "no_handover"
)

var stopClauses = map[StopCause]string{
	StopIdle:           "no job runs on it",
	StopBookingOver:    "the time for which it was booked is over",
	StopDeadline:       "its deadline is over",
	StopShutDown:       "it was shut down",
	StopStopped:        "it is stopped",
	StopClusterStopped: "it is stopped, and so is its frontend",
	StopHostLost:       "it was told to stop, and its host is lost",
	StopWorkersDone:    "no worker needs it any more",
	StopStateSaved:     "it has saved the state of its services",
	StopDiskFailed:     "it has not become ready with its last disk",
	StopDiskLost:       "its last disk is lost",
	StopNoHandover:     "it is not ready, and the loss of the state of its services was confirmed",
}

// StopReason says why a node may be shut down, or lose its disk, now. The zero value means that it may not.
type StopReason struct {
	Cause        StopCause
	Status       api.Stored // what the frontend reports of the node's jobs
	Store        string     // for StopStoreSilent
	LosesScratch bool
}

// IsZero reports whether there is no reason.
func (r StopReason) IsZero() bool { return r.Cause == "" }

// Text returns a clause that can follow "because".
func (r StopReason) Text() api.Text {
	clause := stopClauses[r.Cause]
	if r.Cause == StopStoreSilent {
		clause = "the store " + r.Store + " does not answer"
	}
	return api.Textf("%s%s%s", clause, when(r.Status != "", api.Textf(" (%s)", r.Status)),
		when(r.LosesScratch, api.Words(". Its share of the files in /scratch is lost")))
}

// NodeShutsDown says that a drained node shuts down, to leave its cluster or to get a new disk.
type NodeShutsDown struct {
	Cluster, Node string
	Reason        StopReason
}

func (NodeShutsDown) Kind() string { return "node.stop" }

func (e NodeShutsDown) Text() api.Text {
	return api.Textf("%s shuts down, because %s.", nodeOfCluster(e.Node, e.Cluster), e.Reason.Text())
}

// NodeStopsForHost says that a node shuts down because its host is being drained.
type NodeStopsForHost struct {
	Cluster, Node string
	Reboot        bool // the node waits for its host instead of moving
	Reason        StopReason
}

func (NodeStopsForHost) Kind() string { return "node.stop" }

func (e NodeStopsForHost) Text() api.Text {
	purpose := "to start on another host"
	if e.Reboot {
		purpose = "for the reboot of its host"
	}
	return api.Textf("%s is stopped %s. That happens now because %s.", nodeOfCluster(e.Node, e.Cluster), purpose, e.Reason.Text())
}

// NodeLeaves says that a drained worker is being removed.
type NodeLeaves struct {
	Cluster, Node string
	Reason        StopReason
}

func (NodeLeaves) Kind() string { return "node.stopping" }

func (e NodeLeaves) Text() api.Text {
	return api.Textf("Node %s leaves cluster %s, because %s.", e.Node, e.Cluster, e.Reason.Text())
}

// NodeLeft says that a worker has been removed.
type NodeLeft struct {
	Cluster, Node string
	Autoscaled    bool
}

func (e NodeLeft) Text() api.Text {
	return api.Textf("Node %s has left cluster %s.", e.Node, e.Cluster)
}

// Kind differs for autoscaled workers, so that owners get no mail for each of them.
func (e NodeLeft) Kind() string {
	if e.Autoscaled {
		return "node.given_back"
	}
	return "node.left"
}

// NodeJoined says that a worker of a running cluster is ready for the first time.
type NodeJoined struct {
	Cluster, Node string
}

func (NodeJoined) Kind() string { return "node.joined" }

func (e NodeJoined) Text() api.Text {
	return api.Textf("Node %s has joined cluster %s.", e.Node, e.Cluster)
}

// NodeResized says that a frontend has got the size that was booked for it.
type NodeResized struct {
	Cluster, Node string
	From, To      NodeSize
}

func (NodeResized) Kind() string { return "node.resized" }

func (e NodeResized) Text() api.Text {
	return api.Textf("%s gets %s instead of %s.", nodeOfCluster(e.Node, e.Cluster), e.To.Text(), e.From.Text())
}

// NodeResizeCancelled says that a frontend keeps its size, so that it can fail over.
type NodeResizeCancelled struct {
	Cluster, Node, Host string
	Size, Wanted        NodeSize
}

func (NodeResizeCancelled) Kind() string { return "node.resize_cancelled" }

func (e NodeResizeCancelled) Text() api.Text {
	return api.Textf("%s keeps %s. Its host %s is lost, and no other host has capacity for %s. Ask for that size again when capacity is free.",
		nodeOfCluster(e.Node, e.Cluster), e.Size.Text(), e.Host, e.Wanted.Text())
}
