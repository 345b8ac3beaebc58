package event

import (
	"time"

	"vcn/api"
)

// The events of this file are about the creation, use and change of data volumes.
var _ = register(
	VolumeCreated{}, VolumeCreatedForHomes{}, VolumeReady{}, VolumeAttached{}, VolumeDetached{},
	SnapshotMadeWritable{}, VolumeResized{}, VolumeRenamed{}, VolumeHandedOver{}, VolumeShared{},
	VolumeUnshared{}, VolumeAdopted{}, UnknownVolumeDiscarded{}, DiskDamaged{}, DiskFailed{},
	NetworkFailedOnHost{},
)

// Disk names a data volume, the homes of a cluster, or the disk of a node.
type Disk struct {
	Volume  string // empty for the disk of a node
	Cluster string // set for the homes of a cluster, and for the disk of a node
	Node    string
}

// Text returns the disk as the subject of a sentence.
func (d Disk) Text() api.Text {
	switch {
	case d.Volume == "":
		return api.Textf("The disk of node %s of cluster %s", d.Node, d.Cluster)
	case d.Cluster != "":
		return api.Textf("Data volume %s (the homes of cluster %s)", d.Volume, d.Cluster)
	}
	return api.Textf("Data volume %s", d.Volume)
}

// ReportedDisk names a disk in the report of a host.
type ReportedDisk struct {
	Volume   string // the name of a data volume, or else empty
	ID, Host string
}

// Text returns the disk as the subject of a sentence.
func (d ReportedDisk) Text() api.Text {
	if d.Volume == "" {
		return api.Textf("Disk %s on host %s", d.ID, d.Host)
	}
	return api.Textf("Data volume %s on host %s", d.Volume, d.Host)
}

// volumeKeptUntil completes "It is kept". A volume without an expiry has the zero time.
func volumeKeptUntil(expires time.Time) api.Text {
	if expires.IsZero() {
		return api.Words("until it is deleted")
	}
	return api.Textf("until %s", expires)
}

// VolumeCreated says that somebody has created a data volume.
type VolumeCreated struct {
	Volume, Host string
	Size         Size
	Expires      time.Time
	By           Actor
}

func (VolumeCreated) Kind() string { return "volume.created" }

func (e VolumeCreated) Text() api.Text {
	return api.Textf("Data volume %s was created%s, with %v on host %s. It is kept %s.", e.Volume, e.By, e.Size, e.Host, volumeKeptUntil(e.Expires))
}

// VolumeCreatedForHomes says that the homes of a cluster have become a data volume.
type VolumeCreatedForHomes struct {
	Volume, Cluster, Host string
	Size                  Size
	Expires               time.Time
}

func (VolumeCreatedForHomes) Kind() string { return "volume.created" }

func (e VolumeCreatedForHomes) Text() api.Text {
	return api.Textf("Data volume %s was created for the homes of cluster %s, with %v on host %s. It is kept %s.",
		e.Volume, e.Cluster, e.Size, e.Host, volumeKeptUntil(e.Expires))
}

// VolumeReady says that a new data volume can be used.
type VolumeReady struct {
	Volume, Host string
	Unfrozen     api.Stored // why its content may be inconsistent
}

func (VolumeReady) Kind() string { return "volume.ready" }

func (e VolumeReady) Text() api.Text {
	return sentences(api.Textf("Data volume %s is ready on host %s.", e.Volume, e.Host), labelled("Warning", e.Unfrozen.Text()))
}

// VolumeAttached says that a cluster has begun to use a data volume.
type VolumeAttached struct {
	Volume, Cluster, Mount string
}

func (VolumeAttached) Kind() string { return "volume.attached" }

func (e VolumeAttached) Text() api.Text {
	return api.Textf("Data volume %s is attached to cluster %s, at %s.", e.Volume, e.Cluster, e.Mount)
}

// VolumeDetached says that a cluster has stopped using a data volume.
type VolumeDetached struct {
	Volume, Cluster string
}

func (VolumeDetached) Kind() string { return "volume.detached" }

func (e VolumeDetached) Text() api.Text {
	return api.Textf("Data volume %s was detached from cluster %s.", e.Volume, e.Cluster)
}

// SnapshotMadeWritable says that a snapshot has become an ordinary data volume.
type SnapshotMadeWritable struct {
	Volume, Cluster string
}

func (SnapshotMadeWritable) Kind() string { return "volume.writable" }

func (e SnapshotMadeWritable) Text() api.Text {
	return api.Textf("Data volume %s is no longer a snapshot, because cluster %s may write to it. No schedule will delete it.", e.Volume, e.Cluster)
}

// VolumeResized says that somebody has enlarged a data volume.
type VolumeResized struct {
	Volume   string
	From, To Size
	By       Actor
}

func (VolumeResized) Kind() string { return "volume.resized" }

func (e VolumeResized) Text() api.Text {
	return api.Textf("Data volume %s was resized%s from %v to %v.", e.Volume, e.By, e.From, e.To)
}

// VolumeRenamed says that a data volume has a new name.
type VolumeRenamed struct {
	From, To string
}

func (VolumeRenamed) Kind() string { return "volume.renamed" }

func (e VolumeRenamed) Text() api.Text {
	return api.Textf("Data volume %s was renamed to %s.", e.From, e.To)
}

// VolumeHandedOver says that a data volume belongs to another person, or to its project.
type VolumeHandedOver struct {
	Volume string
	To     string // empty for the project
	By     Actor
}

func (VolumeHandedOver) Kind() string { return "volume.handed_over" }

func (e VolumeHandedOver) Text() api.Text {
	if e.To == "" {
		return api.Textf("Data volume %s was handed over to its project%s.", e.Volume, e.By)
	}
	return api.Textf("Data volume %s was handed over to %s%s.", e.Volume, e.To, e.By)
}

// VolumeShared says that the members of a project may mount and copy a data volume.
type VolumeShared struct {
	Volume string
	By     Actor
}

func (VolumeShared) Kind() string { return "volume.shared" }

func (e VolumeShared) Text() api.Text {
	return api.Textf("Data volume %s was shared with the members of its project%s.", e.Volume, e.By)
}

// VolumeUnshared says that a data volume is private again.
type VolumeUnshared struct {
	Volume string
	By     Actor
}

func (VolumeUnshared) Kind() string { return "volume.unshared" }

func (e VolumeUnshared) Text() api.Text {
	return api.Textf("Data volume %s was made private%s.", e.Volume, e.By)
}

// VolumeAdopted says that an operator has made a data volume of an unknown one.
type VolumeAdopted struct {
	Volume, Host string
	Size         Size
	By           Actor
}

func (VolumeAdopted) Kind() string { return "volume.adopted" }

func (e VolumeAdopted) Text() api.Text {
	return api.Textf("Data volume %s was adopted%s. It has %v on host %s.", e.Volume, e.By, e.Size, e.Host)
}

// UnknownVolumeDiscarded says that an operator has deleted an unknown volume.
type UnknownVolumeDiscarded struct {
	ID, Project, Name, Host string
	By                      Actor
}

func (UnknownVolumeDiscarded) Kind() string { return "volume.discarded" }

func (e UnknownVolumeDiscarded) Text() api.Text {
	return api.Textf("The unknown volume %s (%s/%s) on host %s was deleted%s.", e.ID, e.Project, e.Name, e.Host, e.By)
}

// DiskDamaged says that a host has found a fault in a disk that it still serves.
type DiskDamaged struct {
	Disk   ReportedDisk
	Report api.Stored
}

func (DiskDamaged) Kind() string { return "volume.damaged" }

func (e DiskDamaged) Text() api.Text {
	return sentences(api.Textf("%s may be damaged.", e.Disk), labelled("The host reports", e.Report.Text()))
}

// DiskFailed says that a host cannot create or serve a disk.
type DiskFailed struct {
	Disk   ReportedDisk
	Report api.Stored
}

func (DiskFailed) Kind() string { return "volume.failed" }

func (e DiskFailed) Text() api.Text {
	return sentences(api.Textf("%s has failed.", e.Disk), labelled("The host reports", e.Report.Text()))
}

// NetworkFailedOnHost says that a host cannot set up a cluster's network.
type NetworkFailedOnHost struct {
	ID, Host string
	Report   api.Stored
}

func (NetworkFailedOnHost) Kind() string { return "network.failed" }

func (e NetworkFailedOnHost) Text() api.Text {
	return sentences(api.Textf("Network %s on host %s has failed.", e.ID, e.Host), labelled("The host reports", e.Report.Text()))
}
