package event

import (
	"time"

	"vcn/api"
)

var _ = register(
	NodesEvicted{}, NodeMeetsMaintenance{}, NodeMigrates{}, NodeMoved{},
	NodeMigrationPaused{}, NodeMigrationAborted{}, NodeCannotMigrate{}, FrontendBorrowsCapacity{},
	NodeCapacityReturned{},
)

// NodesEvicted announces how the nodes of a cluster will leave a host that is being drained.
type NodesEvicted struct {
	Cluster, Host string
	Reason        string
	Maintenance   MaintenanceTime
	LiveOrStay    NodeSet // migrate, or else stay
	Live          NodeSet // migrate, or else restart
	Restart       NodeSet
	Reinstall     NodeSet // have local disks
}

func (NodesEvicted) Kind() string { return "reservation.maintenance" }

func (e NodesEvicted) Text() api.Text {
	advice := api.Words("Nothing stops now, and you need not do anything yet.")
	if e.Live.Count+e.Restart.Count+e.Reinstall.Count > 0 {
		advice = api.Words("A restart ends all programs on a node, so save your work there.")
	}
	return sentences(api.Textf("Cluster %s has nodes that must leave host %s.", e.Cluster, e.Host), labelled("Reason", e.Maintenance.with(e.Reason)),
		evictedNodes("These nodes move to other hosts while they run, if they can, and none restarts without further notice", e.LiveOrStay),
		evictedNodes("These nodes move to other hosts while they run, if capacity is free", e.Live),
		when(e.Live.Count > 0, api.Words("If that fails they restart, workers when no job runs on them.")),
		evictedNodes("These nodes restart on other hosts, workers when no job runs on them", e.Restart),
		evictedNodes("These workers lose their local disks, and start on other hosts when no job runs on them", e.Reinstall),
		when(!e.Maintenance.End.IsZero(), api.Words("Whatever cannot move stops while the host is off.")), advice)
}

func evictedNodes(label string, nodes NodeSet) api.Text {
	return labelled(label, api.Words(nodes.Names))
}

// NodeMeetsMaintenance says that a node moves to a host whose maintenance is still to come.
type NodeMeetsMaintenance struct {
	Cluster, Host string
	Start, End    time.Time
	Reason        string
}

func (NodeMeetsMaintenance) Kind() string { return "reservation.maintenance" }

func (e NodeMeetsMaintenance) Text() api.Text {
	return sentences(api.Textf("Cluster %s gets a node on host %s, which is under maintenance from %s to %s.", e.Cluster, e.Host, e.Start, e.End),
		labelled("Reason", api.Words(e.Reason)))
}

// MoveCause is the reason why a node gets another host.
type MoveCause string

// The causes of a MoveReason.
const (
	MovePlanned  MoveCause = "planned" // the Detail says why
	MoveHostLost MoveCause = "host_lost"
	MoveMigrated MoveCause = "migrated"
	MoveLender   MoveCause = "lender"
	MoveBorrower MoveCause = "borrower"
)

// MoveReason says why a node gets another host.
type MoveReason struct {
	Cause  MoveCause
	Detail api.Stored
}

// Text returns the reason as a sentence.
func (r MoveReason) Text() api.Text {
	switch r.Cause {
	case MoveHostLost:
		return api.Words("Its former host is lost.")
	case MoveMigrated:
		return api.Words("It goes on there from its memory, without a restart.")
	case MoveLender:
		return api.Words("The frontend uses its capacity on the former host.")
	case MoveBorrower:
		return api.Words("That returns the capacity that it has borrowed from workers.")
	}
	return labelled("Reason", r.Detail.Text())
}

// NodeMigrates says that the live migration of a node begins.
type NodeMigrates struct {
	Cluster, Node string
	From, To      string
	Reason        MoveReason
}

func (NodeMigrates) Kind() string { return "node.migration" }

func (e NodeMigrates) Text() api.Text {
	return sentences(api.Textf("%s migrates from host %s to %s.", nodeOfCluster(e.Node, e.Cluster), e.From, e.To), e.Reason.Text())
}

// NodeMoved says that a node and its disk now belong to another host.
type NodeMoved struct {
	Cluster, Node string
	From, To      string
	Reason        MoveReason
}

func (NodeMoved) Kind() string { return "node.moved" }

func (e NodeMoved) Text() api.Text {
	return sentences(api.Textf("%s moves from host %s to %s, with its disk.", nodeOfCluster(e.Node, e.Cluster), e.From, e.To), e.Reason.Text())
}

// NodeMigrationPaused says that a migration has paused a node for a noticeable time.
type NodeMigrationPaused struct {
	Node, Host string
	Report     api.Stored // how long and when, such as "for 3s from 10:00:00 UTC"
}

func (NodeMigrationPaused) Kind() string { return "node.migration.paused" }

func (e NodeMigrationPaused) Text() api.Text {
	return api.Textf("A migration paused node %s %s. It was resumed on host %s.", e.Node, e.Report, e.Host)
}

// AbortCause is the reason why a migration is given up.
type AbortCause string

// The causes of a MigrationObstacle.
const (
	AbortReported     AbortCause = "reported" // the Detail says why
	AbortClusterEnds  AbortCause = "cluster_ends"
	AbortSiteShutDown AbortCause = "site_shut_down"
	AbortNotNeeded    AbortCause = "not_needed"
	AbortNotReady     AbortCause = "not_ready" // the Detail is the node's state
	AbortWritesLost   AbortCause = "writes_lost"
)

// MigrationObstacle says why a migration cannot go on. The zero value means that it can.
type MigrationObstacle struct {
	Cause  AbortCause
	Detail api.Stored
}

// Text returns the obstacle as a clause.
func (o MigrationObstacle) Text() api.Text {
	switch o.Cause {
	case AbortClusterEnds:
		return api.Words("its cluster ends")
	case AbortSiteShutDown:
		return api.Words("the site is shut down")
	case AbortNotNeeded:
		return api.Words("it need not move any more")
	case AbortNotReady:
		return api.Textf("it is %s", o.Detail)
	case AbortWritesLost:
		return api.Words("its disk has lost writes")
	}
	return o.Detail.Text()
}

// NodeMigrationAborted says that a migration was given up after it had begun.
type NodeMigrationAborted struct {
	Cluster, Node, To string
	Obstacle          MigrationObstacle
	Stays             bool // no other move is tried
	Restarts          bool // on another host
}

func (NodeMigrationAborted) Kind() string { return "node.migration.aborted" }

func (e NodeMigrationAborted) Text() api.Text {
	return sentences(api.Textf("%s does not migrate to host %s.", nodeOfCluster(e.Node, e.Cluster), e.To), labelled("Reason", e.Obstacle.Text()),
		when(e.Stays, api.Words("It stays on its host.")), when(e.Restarts, api.Words("It restarts on another host instead.")))
}

// NodeCannotMigrate says that no migration was begun for a node that has to leave its host.
type NodeCannotMigrate struct {
	Cluster, Node string
	Reason        api.Stored
	Restarts      bool
}

func (e NodeCannotMigrate) Text() api.Text {
	if e.Restarts {
		return api.Textf("%s restarts on another host, because %s.", nodeOfCluster(e.Node, e.Cluster), e.Reason)
	}
	return api.Textf("%s does not migrate, because %s.", nodeOfCluster(e.Node, e.Cluster), e.Reason)
}

// Kind is that of a maintenance if the node restarts, so that its owner is notified.
func (e NodeCannotMigrate) Kind() string {
	if e.Restarts {
		return "reservation.maintenance"
	}
	return "node.migration.aborted"
}

// FrontendBorrowsCapacity says that a frontend fails over into the capacity of its own workers.
type FrontendBorrowsCapacity struct {
	Cluster  string
	From, To string
	Lenders  NodeSet
	Running  NodeSet // the lenders that were not off
}

func (FrontendBorrowsCapacity) Kind() string { return "node.room_lent" }

func (e FrontendBorrowsCapacity) Text() api.Text {
	cost := api.Words("No job ends for that.")
	if e.Running.Count > 0 {
		cost = api.Textf("vcn powers off %s for that, which ends any jobs there.", e.Running.Text())
	}
	return api.Textf("The frontend of cluster %s starts on host %s, in place of %s. Its own host %s is lost, and no other host has free capacity. %s "+
		"vcn gives the capacity back as soon as it can.", e.Cluster, e.To, e.Lenders.Text(), e.From, cost)
}

// NodeCapacityReturned says that a worker no longer lends its capacity to the frontend.
type NodeCapacityReturned struct {
	Cluster, Node, Host string
}

func (NodeCapacityReturned) Kind() string { return "node.room_returned" }

func (e NodeCapacityReturned) Text() api.Text {
	return api.Textf("%s has its capacity back, on host %s.", nodeOfCluster(e.Node, e.Cluster), e.Host)
}
