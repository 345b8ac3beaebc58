package event

import (
	"time"

	"vcn/api"
)

// The events of this file are about the recovery after a restore of the control state.
var _ = register(
	RecoveryAllowed{}, RecoveryEnded{}, ReplacedHostRenamed{}, NodeRestartedByRecovery{}, ClusterChangedByRecovery{},
	BookingMayBeStale{}, BookingLostByRestore{}, VolumeChangedByRecovery{}, DiskOperationAbandoned{}, VolumeFoundLarger{},
	SnapshotFoundUnscheduled{}, DiskFoundElsewhere{}, VolumeLeftUnknown{},
)

// RecoveryAllowed says that an operator has allowed the merge.
type RecoveryAllowed struct {
	Without Names // hosts that have not answered
	By      Actor
}

func (RecoveryAllowed) Kind() string { return "recovery.allowed" }

func (e RecoveryAllowed) Text() api.Text {
	return api.Textf("The merge of the restored control state was allowed%s%s.", e.By, when(len(e.Without.First) > 0, api.Textf(", without %v", e.Without)))
}

// RecoveryEnded says that the site works as usual again.
type RecoveryEnded struct{}

func (RecoveryEnded) Kind() string { return "recovery.ended" }

func (RecoveryEnded) Text() api.Text {
	return api.Words("The recovery has ended. vcn has merged the restored control state with what the hosts knew, and accepts changes again.")
}

// ReplacedHostRenamed says that a dead host has given up its name to its successor.
type ReplacedHostRenamed struct {
	From, To string
}

func (ReplacedHostRenamed) Kind() string { return "host.renamed" }

func (e ReplacedHostRenamed) Text() api.Text {
	return api.Textf("Host %s was renamed to %s, because a newer host has its name. Forget the old host after the recovery%s.",
		e.From, e.To, api.Hint("vcnctl host forget %s", e.To))
}

// NodeRestartedByRecovery says that a node restarts, because the restored state is older than its disk.
type NodeRestartedByRecovery struct {
	Cluster, Node string
}

func (e NodeRestartedByRecovery) Kind() string { return "node.restarting" }

func (e NodeRestartedByRecovery) Text() api.Text {
	return api.Textf("Node %s of cluster %s restarts, because its disk was used in the time that the restored control state has missed.", e.Node, e.Cluster)
}

// ClusterChangedByRecovery says what the merge does to a cluster.
type ClusterChangedByRecovery struct {
	Cluster string
	Actions api.Stored // as in the report of the recovery
}

func (ClusterChangedByRecovery) Kind() string { return "reservation.recovered" }

func (e ClusterChangedByRecovery) Text() api.Text {
	return sentences(api.Textf("Cluster %s is affected by a restore of the control state.", e.Cluster), labelled("Effect", e.Actions.Text()))
}

// BookingMayBeStale warns that a restore may have undone changes of a booking.
type BookingMayBeStale struct {
	Cluster string
	Series  bool
	Since   time.Time
}

func (BookingMayBeStale) Kind() string { return "reservation.recovered" }

func (e BookingMayBeStale) Text() api.Text {
	what := "this booking"
	if e.Series {
		what = "future occurrences of its series"
	}
	return api.Textf("Booking %s may have lost recent changes, because the control state was restored. If you have changed or cancelled %s since %s, do that again.",
		e.Cluster, what, e.Since)
}

// BookingLostByRestore says that the restored state is older than a booking.
type BookingLostByRestore struct {
	Cluster            string
	Booked, Start, End time.Time
	Count              int // of the reservations that were booked together
}

func (BookingLostByRestore) Kind() string { return "reservation.lost" }

func (e BookingLostByRestore) Text() api.Text {
	what := api.Words("It will not start.")
	if e.Count > 1 {
		what = api.Textf("Of its %s reservations, those that do not run now will not start.", api.Number(e.Count))
	}
	return api.Textf("Booking %s is lost, because the control state was restored from before that booking. It was booked on %s, for %s to %s. %s "+
		"Book again if you still need it.", e.Cluster, e.Booked, e.Start, e.End, what)
}

// VolumeChangedByRecovery says what the merge does to a data volume.
type VolumeChangedByRecovery struct {
	Volume  string
	Actions api.Stored // as in the report of the recovery
}

func (VolumeChangedByRecovery) Kind() string { return "volume.recovered" }

func (e VolumeChangedByRecovery) Text() api.Text {
	return sentences(api.Textf("Data volume %s is affected by a restore of the control state.", e.Volume), labelled("Effect", e.Actions.Text()))
}

// DiskOperationAbandoned says that a restore has interrupted a move or a backup.
type DiskOperationAbandoned struct {
	Volume    string
	Operation DiskOperation
}

func (e DiskOperationAbandoned) Kind() string { return "volume." + string(e.Operation) + "_failed" }

func (e DiskOperationAbandoned) Text() api.Text {
	return api.Textf("Data volume %s could not be %s, because the control state was restored. Ask for the %s again.", e.Volume, e.Operation.participle(), e.Operation)
}

// VolumeFoundLarger says that a data volume has grown in the time that the restored state has missed.
type VolumeFoundLarger struct {
	Volume   string
	From, To Size
}

func (VolumeFoundLarger) Kind() string { return "volume.resized" }

func (e VolumeFoundLarger) Text() api.Text {
	return api.Textf("Data volume %s has %v. The restored control state had its earlier size, %v.", e.Volume, e.To, e.From)
}

// SnapshotFoundUnscheduled says that a snapshot has left its schedule in the time that the restored state has missed.
type SnapshotFoundUnscheduled struct {
	Volume string
}

func (SnapshotFoundUnscheduled) Kind() string { return "volume.kept" }

func (e SnapshotFoundUnscheduled) Text() api.Text {
	return api.Textf("Data volume %s will not be deleted by a schedule. It was changed or mounted for writing in the time that the restored control state has missed.", e.Volume)
}

// DiskFoundElsewhere says that a disk has moved in the time that the restored state has missed.
type DiskFoundElsewhere struct {
	Disk           Disk
	Host, Expected string
}

func (DiskFoundElsewhere) Kind() string { return "volume.found" }

func (e DiskFoundElsewhere) Text() api.Text {
	return api.Textf("%s was found on host %s. The restored control state had it on host %s.", e.Disk, e.Host, e.Expected)
}

// VolumeLeftUnknown says that a host keeps a data volume which the restored state had deleted.
type VolumeLeftUnknown struct {
	Volume, Host string
}

func (VolumeLeftUnknown) Kind() string { return "volume.kept" }

func (e VolumeLeftUnknown) Text() api.Text {
	return api.Textf("Data volume %s stays on host %s as an unknown volume, because the control state was restored. An operator can adopt it%s.",
		e.Volume, e.Host, api.Hint("vcnctl volume adopt"))
}
