package event

import (
	"vcn/api"
)

var _ = register(
	NodeDiskFull{}, NodeWritesLost{}, ReinstallRequested{}, NodeReinstalling{},
	NodeDiskRecreated{}, NodeReinstalled{}, NodeReinstallFailed{}, FrontendDiskAbandoned{},
	WorkerDisksAbandoned{}, ClusterRestartsForVolume{},
)

// NodeDiskFull says that a disk of a node is nearly full, or has free space again.
type NodeDiskFull struct {
	Cluster, Node string
	Report        api.Stored // empty if the disks have free space again
	OthersFull    bool       // another worker has this warning
}

func (e NodeDiskFull) Text() api.Text {
	if e.Report == "" {
		return api.Textf("%s has free disk space again.", nodeOfCluster(e.Node, e.Cluster))
	}
	return sentences(api.Textf("%s is running out of disk space.", nodeOfCluster(e.Node, e.Cluster)), labelled("Details", e.Report.Text()))
}

// Kind is that of a reservation's event only for the first worker. Workers fill up together, and owners need one mail.
func (e NodeDiskFull) Kind() string {
	kind := "reservation.disk_full"
	if e.OthersFull {
		kind = "node.disk_full"
	}
	if e.Report == "" {
		kind += ".cleared"
	}
	return kind
}

// NodeWritesLost says that nodes boot again, because their storage host has crashed.
type NodeWritesLost struct {
	Cluster string
	Nodes   NodeSet
	Stores  Names
}

func (NodeWritesLost) Kind() string { return "node.writes_lost" }

func (e NodeWritesLost) Text() api.Text {
	return api.Textf("vcn restarts %s of cluster %s, because the storage host %s has crashed and may have lost the latest writes. "+
		"As after a power failure, programs and jobs on a restarted node have ended. Data that programs had synced is safe.", e.Nodes.Text(), e.Cluster, e.Stores.Text())
}

// ReinstallRequested says that somebody has asked for new disks for nodes.
type ReinstallRequested struct {
	Cluster string
	Nodes   NodeSet
	By      Actor
}

func (ReinstallRequested) Kind() string { return "node.reinstall" }

func (e ReinstallRequested) Text() api.Text {
	return api.Textf("A reinstallation of %s of cluster %s was requested%s.", e.Nodes.Text(), e.Cluster, e.By)
}

// NodeReinstalling says that a drained node gets its new disk.
type NodeReinstalling struct {
	Cluster, Node string
	Reason        StopReason
}

func (NodeReinstalling) Kind() string { return "node.reinstalling" }

func (e NodeReinstalling) Text() api.Text {
	return api.Textf("%s gets a new disk. That happens now because %s.", nodeOfCluster(e.Node, e.Cluster), e.Reason.Text())
}

// NewDiskCause is the reason why a node cannot go on with its disk.
type NewDiskCause string

// The causes of a NodeDiskRecreated.
const (
	NewDiskHostGone    NewDiskCause = "host_gone"
	NewDiskStoreSilent NewDiskCause = "store_silent"
	NewDiskWasLocal    NewDiskCause = "was_local"
)

// NodeDiskRecreated says that a node gets a new disk, because it cannot use its old one.
type NodeDiskRecreated struct {
	Cluster, Node string
	Store         string // of the new disk
	Cause         NewDiskCause
	Former        string // the silent store, or the host of the local disk
}

func (NodeDiskRecreated) Kind() string { return "node.reinstalling" }

func (e NodeDiskRecreated) Text() api.Text {
	why := "the host of the old one is gone for good"
	switch e.Cause {
	case NewDiskStoreSilent:
		why = "the store " + e.Former + " does not answer"
	case NewDiskWasLocal:
		why = "it leaves host " + e.Former + ", and its disk was local"
	}
	return api.Textf("%s gets a new disk on host %s, because %s.", nodeOfCluster(e.Node, e.Cluster), e.Store, why)
}

// NodeReinstalled says that a node is ready with its new disk.
type NodeReinstalled struct {
	Cluster, Node string
	ForUpdates    bool
}

func (e NodeReinstalled) Text() api.Text {
	return api.Textf("%s is back, with a new disk.", nodeOfCluster(e.Node, e.Cluster))
}

// Kind differs for automatic updates, so that owners get no mail for each worker.
func (e NodeReinstalled) Kind() string {
	if e.ForUpdates {
		return "node.patched"
	}
	return "node.reinstalled"
}

// NodeReinstallFailed says that a frontend does not get the new disk that was requested.
type NodeReinstallFailed struct {
	Cluster, Node string
	Reason        api.Stored
}

func (NodeReinstallFailed) Kind() string { return "node.reinstall_failed" }

func (e NodeReinstallFailed) Text() api.Text {
	return sentences(api.Textf("%s keeps its disk, and is not reinstalled.", nodeOfCluster(e.Node, e.Cluster)), labelled("Reason", e.Reason.Text()))
}

// FrontendDiskAbandoned says that a frontend gives up its disk on a store that does not answer.
type FrontendDiskAbandoned struct {
	Cluster, Node, Store string
	By                   Actor
}

func (FrontendDiskAbandoned) Kind() string { return "node.disk_replaced" }

func (e FrontendDiskAbandoned) Text() api.Text {
	return api.Textf("A new disk for node %s of cluster %s was requested%s, because the store %s does not answer. "+
		"The state of its services is lost, such as the queue of jobs. Homes and data volumes are not touched.", e.Node, e.Cluster, e.By, e.Store)
}

// WorkerDisksAbandoned says that workers give up their disks on stores that do not answer.
type WorkerDisksAbandoned struct {
	Cluster string
	Nodes   NodeSet
	Stores  Names
	Kept    bool // the old disks become deleted volumes
}

func (WorkerDisksAbandoned) Kind() string { return "node.disk_replaced" }

func (e WorkerDisksAbandoned) Text() api.Text {
	files := api.Words("The files on their own disks are lost.")
	if e.Kept {
		files = api.Textf("Their old disks can be taken back when that store answers again%s.", api.Hint("vcnctl volume list --deleted"))
	}
	return api.Textf("Cluster %s gets new disks for %s, because the store %s does not answer. Jobs on these workers have ended. %s "+
		"Homes and data volumes are not touched.", e.Cluster, e.Nodes.Text(), e.Stores.Text(), files)
}

// ClusterRestartsForVolume says that all nodes restart, because the content of a volume was replaced.
type ClusterRestartsForVolume struct {
	Cluster string
	Volume  string // empty for the cluster's own homes
}

func (ClusterRestartsForVolume) Kind() string { return "reservation.restarted" }

func (e ClusterRestartsForVolume) Text() api.Text {
	what := "the disk of the homes"
	if e.Volume != "" {
		what = "data volume " + e.Volume
	}
	return api.Textf("The nodes of cluster %s restart, because %s has new content. That ends their jobs.", e.Cluster, what)
}
