package event

import (
	"time"

	"vcn/api"
)

var _ = register(
	ShutdownPlanned{}, ShutdownAffectsCluster{}, ShutdownCancelled{}, ShutdownBegun{}, ShutdownOff{},
	ShutdownExtended{}, ShutdownOver{}, ShutdownEnded{},
)

// ShutdownPlanned announces a shutdown of the site.
type ShutdownPlanned struct {
	Start, End time.Time
	Reason     string
	By         Actor
}

func (ShutdownPlanned) Kind() string { return "site.shutdown.planned" }

func (e ShutdownPlanned) Text() api.Text {
	return sentences(api.Textf("A shutdown of the site from %s to %s was planned%s.", e.Start, e.End, e.By), labelled("Reason", api.Words(e.Reason)))
}

// ShutdownAffectsCluster tells an owner what a shutdown does to her cluster.
type ShutdownAffectsCluster struct {
	Cluster    string
	Start, End time.Time
	Reason     string
	Effect     ShutdownEffect
}

func (ShutdownAffectsCluster) Kind() string { return "reservation.maintenance" }

func (e ShutdownAffectsCluster) Text() api.Text {
	effect := "Its nodes are off for that time, which is not charged. Save your work before then."
	switch e.Effect {
	case ShutdownDelaysStart:
		effect = "The cluster starts after the shutdown."
	case ShutdownTakesSlot:
		effect = "The cluster loses its whole slot, so book another one."
	}
	return sentences(api.Textf("Cluster %s is unavailable while the site is shut down from %s to %s.", e.Cluster, e.Start, e.End),
		labelled("Reason", api.Words(e.Reason)), api.Words(effect))
}

// ShutdownCancelled says that a planned shutdown does not take place. Cluster is set in the event for its owner.
type ShutdownCancelled struct {
	Cluster    string
	Start, End time.Time
	ByRestore  bool
	By         Actor
}

func (e ShutdownCancelled) Kind() string {
	if e.Cluster != "" {
		return "reservation.maintenance"
	}
	return "site.shutdown.cancelled"
}

func (e ShutdownCancelled) Text() api.Text {
	return sentences(api.Textf("The shutdown of the site from %s to %s is cancelled%s.", e.Start, e.End, e.cause()),
		when(e.Cluster != "", api.Textf("It no longer interrupts cluster %s.", e.Cluster)))
}

func (e ShutdownCancelled) cause() api.Text {
	if e.ByRestore {
		return api.Words(", because the control state was restored")
	}
	return e.By.Text()
}

// ShutdownBegun says that the clusters are being stopped.
type ShutdownBegun struct {
	Start, End time.Time
	Reason     string
}

func (ShutdownBegun) Kind() string { return "site.shutdown.stopping" }

func (e ShutdownBegun) Text() api.Text {
	return sentences(api.Textf("The clusters stop, because the site is shut down from %s to %s.", e.Start, e.End), labelled("Reason", api.Words(e.Reason)))
}

// ShutdownOff says that no node runs any more.
type ShutdownOff struct{ End time.Time }

func (ShutdownOff) Kind() string { return "site.shutdown.off" }

func (e ShutdownOff) Text() api.Text {
	return api.Textf("All clusters have stopped. The power may be off until %s.", e.End)
}

// ShutdownExtended says that the shutdown under way ends later.
type ShutdownExtended struct {
	End    time.Time
	Reason string
	By     Actor
}

func (ShutdownExtended) Kind() string { return "site.shutdown.extended" }

func (e ShutdownExtended) Text() api.Text {
	return sentences(api.Textf("The shutdown of the site was extended until %s%s.", e.End, e.By), labelled("Reason", api.Words(e.Reason)))
}

// ShutdownOver says that the site waits for its hosts.
type ShutdownOver struct {
	Early bool
	By    Actor
}

func (ShutdownOver) Kind() string { return "site.shutdown.starting" }

func (e ShutdownOver) Text() api.Text {
	how := api.Words("is over")
	if e.Early {
		how = api.Textf("was ended early%s", e.By)
	}
	return api.Textf("The shutdown of the site %s. The clusters start again when the hosts are back.", how)
}

// ShutdownEnded says that the clusters start again.
type ShutdownEnded struct {
	ByRestore    bool
	StillAwaited Names // what the site has waited for in vain
}

func (ShutdownEnded) Kind() string { return "site.shutdown.ended" }

func (e ShutdownEnded) Text() api.Text {
	switch {
	case e.ByRestore:
		return api.Words("The clusters start again, because a restore of the control state ends a shutdown of the site.")
	case len(e.StillAwaited.First) > 0:
		return api.Textf("The clusters start again. They wait no longer, although %s.", e.StillAwaited)
	}
	return api.Words("The clusters start again, because the hosts are back.")
}

// ShutdownEffect says what a shutdown does to a cluster.
type ShutdownEffect string

// The effects of a shutdown.
const (
	ShutdownStopsNodes  ShutdownEffect = "stops"
	ShutdownDelaysStart ShutdownEffect = "delays"
	ShutdownTakesSlot   ShutdownEffect = "takes_slot"
)
