package event

import (
	"cmp"
	"strings"

	"vcn/api"
)

// The events of this file are about the owners and co-owners of clusters and data volumes.
var _ = register(ClusterHandedOver{}, ClusterCoOwnersChanged{}, VolumeCoOwnersChanged{}, ClusterLostVolume{})

// ClusterHandedOver says that a cluster or a series belongs to another person, or to its project.
type ClusterHandedOver struct {
	Cluster string // or the name of its series
	Series  bool
	To      string // empty for the project
	By      Actor
}

func (ClusterHandedOver) Kind() string { return "reservation.handed_over" }

func (e ClusterHandedOver) Text() api.Text {
	what := "Cluster"
	if e.Series {
		what = "Series"
	}
	return api.Textf("%s %s was handed over to %s%s.", what, e.Cluster, cmp.Or(e.To, "its project"), e.By)
}

// CoOwnerChange has the names of the co-owners who were added and removed.
type CoOwnerChange struct {
	Added, Removed []string
	By             Actor
}

func (c CoOwnerChange) text(object, name string) api.Text {
	var parts []string
	if len(c.Added) > 0 {
		parts = append(parts, "added "+strings.Join(c.Added, ", "))
	}
	if len(c.Removed) > 0 {
		parts = append(parts, "removed "+strings.Join(c.Removed, ", "))
	}
	return api.Textf("The co-owners of %s %s were changed%s: %s.", object, name, c.By, strings.Join(parts, "; "))
}

// ClusterCoOwnersChanged says that a cluster or a series has gained or lost co-owners.
type ClusterCoOwnersChanged struct {
	Cluster string // or the name of its series
	Series  bool
	Change  CoOwnerChange
}

func (ClusterCoOwnersChanged) Kind() string { return "reservation.co_owners_changed" }

func (e ClusterCoOwnersChanged) Text() api.Text {
	if e.Series {
		return e.Change.text("series", e.Cluster)
	}
	return e.Change.text("cluster", e.Cluster)
}

// VolumeCoOwnersChanged says that a data volume has gained or lost co-owners.
type VolumeCoOwnersChanged struct {
	Volume string
	Change CoOwnerChange
}

func (VolumeCoOwnersChanged) Kind() string { return "volume.co_owners_changed" }

func (e VolumeCoOwnersChanged) Text() api.Text { return e.Change.text("data volume", e.Volume) }

// ClusterLostVolume says that a booking will start without a data volume.
type ClusterLostVolume struct{ Cluster, Volume string }

func (ClusterLostVolume) Kind() string { return "reservation.volume_removed" }

func (e ClusterLostVolume) Text() api.Text {
	return api.Textf("Cluster %s will start without the data volume %s, because the cluster's owner may no longer mount it.", e.Cluster, e.Volume)
}
