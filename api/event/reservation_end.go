package event

import (
	"time"

	"vcn/api"
)

var _ = register(
	ClusterReleaseWarning{}, ClusterParkWarning{}, FileAccessCutShort{}, ClusterEndMoved{},
	ClusterIdle{}, IdleParkingCancelled{}, ClusterEnding{}, ClusterStopped{},
	ClusterParked{}, ClusterClosed{},
)

// ReleasedHomes is what the release of a cluster does to its homes.
type ReleasedHomes string

// The fates of homes.
const (
	ReleaseDeletesHomes ReleasedHomes = "deleted"
	ReleaseKeepsHomes   ReleasedHomes = "on_volume"
	ReleaseExpiresHomes ReleasedHomes = "volume_expired"
)

// clusterEndsIn returns the first sentence of a warning of a cluster's end.
func clusterEndsIn(cluster string, left time.Duration, end time.Time) api.Text {
	return api.Textf("Cluster %s ends in %s, on %s.", cluster, left, end)
}

// ClusterReleaseWarning warns that a cluster will soon be released.
type ClusterReleaseWarning struct {
	Cluster    string
	Left       time.Duration
	End        time.Time
	Homes      ReleasedHomes
	Volume     string        // of the homes, if it has an expiry
	Expires    time.Time     // of that volume
	HasVolumes bool          // the cluster mounts data volumes
	Undelete   time.Duration // how long deleted homes can be taken back
	Unbooked   bool          // no disk space is booked for deleted homes
}

func (ClusterReleaseWarning) Kind() string { return "reservation.ends_soon" }

func (e ClusterReleaseWarning) Text() api.Text {
	var fate api.Text
	switch e.Homes {
	case ReleaseKeepsHomes:
		fate = api.Textf("its disks are deleted. The homes stay on their data volume%s.", when(!e.Expires.IsZero(), api.Textf(" until %s", e.Expires)))
	case ReleaseExpiresHomes:
		fate = api.Textf("its disks are deleted with all homes, because their data volume has expired by then. To keep the homes, extend data volume %s%s.",
			e.Volume, api.Hint("vcnctl volume keep %s --for 30d", e.Volume))
	default:
		fate = sentences(api.Words("its disks are deleted with all homes."), when(e.HasVolumes, api.Words("Its data volumes stay.")),
			when(e.Undelete > 0, api.Textf("You can take the homes back for %s%s%s.", e.Undelete, unlessHomesArePurged(e.Unbooked), api.Hint("vcnctl volume undelete"))))
	}
	return api.Textf("%s Then it is released: %s", clusterEndsIn(e.Cluster, e.Left, e.End), fate)
}

func unlessHomesArePurged(unbooked bool) api.Text {
	return when(unbooked, api.Words(", unless their store needs the disk space"))
}

// ClusterParkWarning warns that a cluster will soon be parked.
type ClusterParkWarning struct {
	Cluster   string
	Left      time.Duration
	End       time.Time
	KeptUntil time.Time // set if vcn keeps the disks because of an outage
}

func (ClusterParkWarning) Kind() string { return "reservation.ends_soon" }

func (e ClusterParkWarning) Text() api.Text {
	return api.Textf("%s Then it is parked: its disks are kept%s.", clusterEndsIn(e.Cluster, e.Left, e.End),
		when(!e.KeptUntil.IsZero(), api.Textf(" until %s", e.KeptUntil)))
}

// FileAccessCutShort says that access to the files of a course ends earlier than booked.
type FileAccessCutShort struct {
	Cluster string
	End     time.Time
	Reason  api.Stored
}

func (FileAccessCutShort) Kind() string { return "reservation.ends_soon" }

func (e FileAccessCutShort) Text() api.Text {
	return api.Textf("File access %s ends on %s, because %s.", e.Cluster, e.End, e.Reason)
}

// ClusterEndMoved says that a slot has another end.
type ClusterEndMoved struct {
	Cluster  string
	From, To time.Time
}

func (ClusterEndMoved) Kind() string { return "reservation.end_moved" }

func (e ClusterEndMoved) Text() api.Text {
	return api.Textf("Cluster %s now ends on %s, not on %s.", e.Cluster, e.To, e.From)
}

// ClusterIdle warns that an idle cluster will be parked.
type ClusterIdle struct {
	Cluster string
	For     time.Duration
	ParkAt  time.Time
}

func (ClusterIdle) Kind() string { return "reservation.idle" }

func (e ClusterIdle) Text() api.Text {
	return api.Textf("Cluster %s has had no login, job or load for %s. vcn parks it on %s, and its disks are kept. To prevent that, use it, or press Keep on its page%s.",
		e.Cluster, e.For, e.ParkAt, api.Hint("vcnctl keep %s", e.Cluster))
}

// UnparkCause is the reason why an idle cluster is not parked after all.
type UnparkCause string

// The causes of an IdleParkingCancelled.
const (
	IdleInUse         UnparkCause = "in_use"
	IdleKept          UnparkCause = "kept"
	IdlePolicyChanged UnparkCause = "policy_changed"
	IdleSiteShutDown  UnparkCause = "site_shut_down"
	IdleSiteOutage    UnparkCause = "site_outage"
)

// IdleParkingCancelled withdraws the warning that an idle cluster will be parked.
type IdleParkingCancelled struct {
	Cluster string
	Cause   UnparkCause
	By      Actor // for IdleKept
}

func (IdleParkingCancelled) Kind() string { return "reservation.idle.cleared" }

func (e IdleParkingCancelled) Text() api.Text {
	why := api.Words("it is in use")
	switch e.Cause {
	case IdleKept:
		why = api.Textf("it is kept%s", e.By)
	case IdlePolicyChanged:
		why = api.Words("the operator has changed the policy")
	case IdleSiteShutDown:
		why = api.Words("the site is shut down")
	case IdleSiteOutage:
		why = api.Words("the site was out of service")
	}
	return api.Textf("Cluster %s will not be parked, because %s.", e.Cluster, why)
}

// ClusterEnding says that a cluster begins to end, or to be parked.
type ClusterEnding struct {
	Cluster string
	Reason  api.Stored
	Purge   bool // somebody has asked to purge its homes
}

func (ClusterEnding) Kind() string { return "reservation.ending" }

func (e ClusterEnding) Text() api.Text {
	return sentences(api.Textf("Cluster %s is ending.", e.Cluster), labelled("Reason", e.Reason.Text()),
		when(e.Purge, api.Words("A purge of its homes was requested.")))
}

// ClusterStopped says that the nodes of an ending cluster no longer run.
type ClusterStopped struct {
	Cluster   string
	Parks     bool
	DeadHosts bool // some hosts have not confirmed it
}

func (ClusterStopped) Kind() string { return "reservation.stopped" }

func (e ClusterStopped) Text() api.Text {
	but := when(e.DeadHosts, api.Words(", except those on dead hosts"))
	if e.Parks {
		return api.Textf("All nodes of cluster %s are off%s. Their disks are kept.", e.Cluster, but)
	}
	return api.Textf("All nodes of cluster %s are gone%s. vcn is removing its disks and networks.", e.Cluster, but)
}

// ClusterParked says that a cluster holds nothing but its disks.
type ClusterParked struct {
	Cluster string
	Again   bool // it was booked to resume
	Reason  api.Stored
	Until   time.Time
}

func (ClusterParked) Kind() string { return "reservation.parked" }

func (e ClusterParked) Text() api.Text {
	return sentences(api.Textf("Cluster %s is parked%s.", e.Cluster, when(e.Again, api.Words(" again"))), labelled("Reason", e.Reason.Text()),
		api.Textf("Its disks are kept until %s.", e.Until))
}

// HomesFate is what has become of the homes of a cluster that is over.
type HomesFate string

// The fates of homes after the end.
const (
	HomesRecoverable HomesFate = "recoverable" // deleted, and they can be undeleted
	HomesCopying     HomesFate = "copying"     // deleted, and kept only for a last copy
	HomesGone        HomesFate = "gone"        // deleted, without a time to undelete them
	HomesPurged      HomesFate = "purged"      // the same, because somebody has asked for that
	HomesOnVolume    HomesFate = "on_volume"   // on a data volume that stays
	HomesLost        HomesFate = "lost"        // on a data volume that was lost with its host
	HomesNeverMade   HomesFate = "never_made"  // the cluster has never started
)

// ClusterClosed says that a reservation is over for good, and what has become of its homes.
type ClusterClosed struct {
	Cluster  string
	Outcome  api.State
	Reason   api.Stored
	Fate     HomesFate
	Homes    string    // the volume with its homes, if that still exists
	Until    time.Time // when that volume expires, or is purged
	Unbooked bool      // it is deleted, and no disk space is booked for it
}

func (e ClusterClosed) Kind() string { return "reservation." + string(e.Outcome) }

func (e ClusterClosed) Text() api.Text {
	verb := "has"
	if e.Outcome == api.StateCancelled {
		verb = "was"
	}
	return sentences(api.Textf("Cluster %s %s %s.", e.Cluster, verb, e.Outcome), labelled("Reason", e.Reason.Text()), e.fateOfHomes())
}

func (e ClusterClosed) fateOfHomes() api.Text {
	switch e.Fate {
	case HomesRecoverable:
		return api.Textf("Its homes are deleted. You can take them back as data volume %s until %s%s%s.",
			e.Homes, e.Until, unlessHomesArePurged(e.Unbooked), api.Hint("vcnctl volume undelete %s", e.Homes))
	case HomesCopying:
		return api.Words("Its homes are deleted for good as soon as their last snapshot or backup is complete.")
	case HomesGone:
		return api.Words("Its homes are deleted. This is final: they cannot be undeleted.")
	case HomesPurged:
		return api.Words("Its homes were purged. This is final: they cannot be undeleted.")
	case HomesOnVolume:
		return api.Textf("Its homes stay on data volume %s%s.", e.Homes, when(!e.Until.IsZero(), api.Textf(" until %s", e.Until)))
	case HomesLost:
		return api.Textf("Its homes were on data volume %s, which is lost.", e.Homes)
	case HomesNeverMade:
		return api.Words("It has never started, so it had no homes.")
	}
	return nil
}
