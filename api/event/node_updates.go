package event

import (
	"time"

	"vcn/api"
)

var _ = register(
	PatchAnnounced{}, PatchCalledOff{}, PatchMoved{}, PatchDrops{},
	PatchWarning{}, NodePatching{}, RolloutProgress{}, RolloutDone{},
)

// PatchAnnounced announces the restart of nodes with logins for updates.
type PatchAnnounced struct {
	Cluster     string
	Nodes       NodeSet
	At, Latest  time.Time
	Replaces    time.Time  // the restart that was announced before, if any
	Reason      api.Stored // for the other time
	NewSoftware bool       // the frontend lacks rolls or packages
	Drops       bool       // the new disks drop what people have added
}

func (PatchAnnounced) Kind() string { return "reservation.patch.announced" }

func (e PatchAnnounced) Text() api.Text {
	text := sentences(api.Textf("vcn restarts %s of cluster %s for updates on %s, with a new disk.", e.Nodes.Text(), e.Cluster, e.At),
		when(!e.Replaces.IsZero(), sentences(api.Textf("That replaces the restart on %s.", e.Replaces), labelled("Reason", e.Reason.Text()))),
		api.Words("Logins and all that runs there end. Batch jobs and the homes stay."),
		when(e.NewSoftware, api.Words("The frontend also gets the rolls and packages that it still lacks.")),
		api.Textf("You can choose another time, up to %s, on the cluster's page%s.", e.Latest, api.Hint("vcnctl patch %s --at TIME", e.Cluster)))
	return api.JoinTexts("\n\n", text, when(e.Drops, patchDropsAdvice(e.Cluster)))
}

// patchDropsAdvice stands for the list of what is dropped. Viewers read events too, and must not see that list.
func patchDropsAdvice(cluster string) api.Text {
	return api.Textf("New disks drop what people have added to the nodes. The cluster's page lists it%s.", api.Hint("vcnctl patch %s", cluster))
}

// PatchCalledOff says that an announced restart does not take place.
type PatchCalledOff struct {
	Cluster string
	Nodes   NodeSet
	Reason  api.Stored
}

func (PatchCalledOff) Kind() string { return "reservation.patch.called_off" }

func (e PatchCalledOff) Text() api.Text {
	return sentences(api.Textf("The restart of %s of cluster %s for updates is called off.", e.Nodes.Text(), e.Cluster), labelled("Reason", e.Reason.Text()))
}

// PatchMoved says that somebody has chosen another time for an announced restart.
type PatchMoved struct {
	Cluster string
	Nodes   NodeSet
	At      time.Time
	By      Actor
}

func (PatchMoved) Kind() string { return "reservation.patch.moved" }

func (e PatchMoved) Text() api.Text {
	return api.Textf("The restart of %s of cluster %s for updates was moved to %s%s.", e.Nodes.Text(), e.Cluster, e.At, e.By)
}

// PatchDrops announces new disks for nodes to which people have added something.
type PatchDrops struct {
	Cluster string
	Nodes   NodeSet
	From    time.Time
}

func (PatchDrops) Kind() string { return "reservation.patch.drops" }

func (e PatchDrops) Text() api.Text {
	return api.Textf("vcn reinstalls %s of cluster %s for updates, not before %s. %s", e.Nodes.Text(), e.Cluster, e.From, patchDropsAdvice(e.Cluster))
}

// PatchWarning says that something holds up the updates of a cluster.
type PatchWarning struct {
	Cluster string
	Cause   api.PatchCause
	Status  api.Stored
}

func (e PatchWarning) Text() api.Text {
	return sentences(api.Textf("The updates of cluster %s need attention.", e.Cluster), labelled("Details", e.Status.Text()))
}

// Kind sets apart the warnings of which operators are notified.
func (e PatchWarning) Kind() string {
	switch e.Cause {
	case api.PatchNotBack:
		return "reservation.patch.stopped"
	case api.PatchOverdue:
		return "reservation.patch.overdue"
	}
	return "reservation.patch.warning"
}

// NodePatching says that vcn begins to replace a node that lacks updates.
type NodePatching struct {
	Cluster, Node string
}

func (NodePatching) Kind() string { return "node.patching" }

func (e NodePatching) Text() api.Text {
	return api.Textf("%s lacks updates, so vcn replaces it now.", nodeOfCluster(e.Node, e.Cluster))
}

// RolloutProgress says that the rollout of new rolls or packages has entered another state.
type RolloutProgress struct {
	Cluster string
	State   string // such as api.RolloutBuilding
	Status  api.Stored
}

func (e RolloutProgress) Kind() string { return "reservation.rollout." + e.State }

func (e RolloutProgress) Text() api.Text {
	news := "is " + e.State
	switch e.State {
	case api.RolloutBuilding:
		news = "waits for its images"
	case api.RolloutRenewing:
		news = "is under way"
	case api.RolloutFailed:
		news = "has failed"
	}
	return sentences(api.Textf("The software change of cluster %s %s.", e.Cluster, news), labelled("Details", e.Status.Text()))
}

// RolloutDone says that a rollout is complete.
type RolloutDone struct {
	Cluster string
}

func (RolloutDone) Kind() string { return "reservation.rollout.done" }

func (e RolloutDone) Text() api.Text {
	return api.Textf("All nodes of cluster %s now have its rolls and packages.", e.Cluster)
}
