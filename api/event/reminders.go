package event

import (
	"time"

	"vcn/api"
)

// The events of this file are not stored. The leader derives them from the state as time passes.
var _ = register(VolumeExpiryReminder{}, ClusterEndReminder{}, ParkingEndReminder{}, ShortageReminder{}, OutageReminder{}, NotReadyReminder{})

// VolumeExpiryReminder is the early warning of a data volume's expiry.
type VolumeExpiryReminder struct {
	Volume  string
	Expires time.Time
}

func (VolumeExpiryReminder) Kind() string { return "volume.expires_soon" }

func (e VolumeExpiryReminder) Text() api.Text {
	return api.Textf("Data volume %s expires on %s. vcn then deletes it with all its files. You can keep it longer%s.",
		e.Volume, e.Expires, api.Hint("vcnctl volume keep %s --for 1y", e.Volume))
}

// ClusterEndReminder is the early warning of a long slot's end.
type ClusterEndReminder struct {
	Cluster string
	End     time.Time
	Parks   bool
	Fate    string // what a release does to its data
}

func (ClusterEndReminder) Kind() string { return "reservation.ends_soon" }

func (e ClusterEndReminder) Text() api.Text {
	then := api.Textf("vcn then releases it: %s.", e.Fate)
	if e.Parks {
		then = api.Words("vcn then parks it, and keeps its disks.")
	}
	return api.Textf("Cluster %s ends on %s. %s You can extend it%s.", e.Cluster, e.End, then, api.Hint("vcnctl change %s --extend 30d", e.Cluster))
}

// ParkingEndReminder warns that the disks of a parked cluster will be deleted.
type ParkingEndReminder struct {
	Cluster string
	Until   time.Time
}

func (ParkingEndReminder) Kind() string { return "reservation.parking_ends_soon" }

func (e ParkingEndReminder) Text() api.Text {
	return api.Textf("Cluster %s stays parked until %s. vcn then deletes its disks. To keep them, resume the cluster or park it longer%s.",
		e.Cluster, e.Until, api.Hint("vcnctl change %s --park-for LENGTH", e.Cluster))
}

// ShortageReminder says that vcn has not found other hosts for a booking in time.
type ShortageReminder struct {
	Cluster string
	Missing api.Stored
}

func (ShortageReminder) Kind() string { return "reservation.missing_resources" }

func (e ShortageReminder) Text() api.Text {
	return sentences(api.Textf("Cluster %s may not be able to start, because it lacks capacity.", e.Cluster), labelled("Cause", e.Missing.Text()),
		api.Words("vcn keeps looking for other hosts. You can also move the booking or make it smaller."))
}

// OutageReminder says that a cluster which was degraded already has lost a host.
type OutageReminder struct {
	Cluster, Host string
	Status        api.Stored // of the cluster's condition
}

func (OutageReminder) Kind() string { return "reservation.degraded" }

func (e OutageReminder) Text() api.Text {
	return sentences(api.Textf("Cluster %s is degraded further, because host %s is down.", e.Cluster, e.Host), labelled("Its condition", e.Status.Text()),
		api.Words("Nodes on that host start on other hosts if they can. Nodes with a disk there wait until the host is back. Check your jobs."))
}

// NotReadyReminder says that a cluster is charged although it has not become ready.
type NotReadyReminder struct {
	Cluster, Project string
	Nodes            NodeSet       // that are not ready
	Refunded         time.Duration // the most of a node's boot
	Cores            int           // of all nodes
	End              time.Time
}

func (NotReadyReminder) Kind() string { return "reservation.not_ready" }

func (e NotReadyReminder) Text() api.Text {
	return sentences(api.Textf("Cluster %s is still not ready. It waits for %s.", e.Cluster, e.Nodes.Text()),
		api.Textf("vcn refunds at most %s of a node's boot, so project %s pays for the rest of the slot even if the cluster never becomes ready.", e.Refunded, e.Project),
		api.Textf("The cluster has %s, and its slot ends on %s.", count(e.Cores, "core"), e.End),
		api.Textf("Read the console of a node to find the cause%s, or release the cluster%s.",
			api.Hint("vcnctl node console %s NODE", e.Cluster), api.Hint("vcnctl release %s", e.Cluster)))
}
