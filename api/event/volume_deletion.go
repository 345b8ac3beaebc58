package event

import (
	"time"

	"vcn/api"
)

// The events of this file are about the expiry and the deletion of data.
var _ = register(
	VolumeExpiryChanged{}, VolumeKeptForHomes{}, SnapshotUnscheduled{}, SnapshotOrphaned{}, VolumeExpiresSoon{},
	VolumeOverdueInUse{}, VolumeOverdueInCopy{}, VolumeDeleted{}, VolumeDeletedAfterCopy{}, DeletedVolumeKept{},
	VolumeUndeleted{}, VolumePurged{}, VolumeRemoved{}, HomesDeletedWithFrontend{}, OldDiskKept{},
	ExpiriesPostponed{}, ClusterDisksKeptLonger{},
)

// UndeletePeriod is the time in which a deleted volume can be undeleted.
type UndeletePeriod struct {
	Until time.Time
	// Unbooked is true before log format 10, when a deleted volume had no booking.
	Unbooked bool
}

// advice returns the sentence that offers to undelete a volume, or nothing if there is no such period.
func (p UndeletePeriod) advice(volume string) api.Text {
	return when(!p.Until.IsZero(), api.Textf("You can undelete it until %s%s%s.",
		p.Until, when(p.Unbooked, api.Words(", unless its storage host needs the space")), api.Hint("vcnctl volume undelete %s", volume)))
}

// UndeleteExtension is the reason why a deleted volume is kept longer.
type UndeleteExtension string

// The reasons why a deleted volume is kept longer.
const (
	UndeleteCopyFailed  UndeleteExtension = "copy_failed"
	UndeleteStoreSilent UndeleteExtension = "store_silent"
	UndeleteSiteOutage  UndeleteExtension = "site_outage"
)

// RunOnVolume is the run whose results are on a data volume.
type RunOnVolume struct{ ID, Name, State string }

// Text returns the sentences about the results, or nothing if there is no run.
func (r RunOnVolume) Text() api.Text {
	return when(r.ID != "", api.Textf("It has the results of the run %s (%s). You can still fetch them%s.",
		r.Name, r.State, api.Hint("vcnctl run --attach %s", r.ID)))
}

// postponementCause completes "because" for a postponed expiry. An empty cause is an outage of the whole site.
func postponementCause(cause api.Stored) api.Text {
	if cause == "" {
		return api.Words("the site was out of service")
	}
	return cause.Text()
}

// VolumeExpiryChanged says that somebody has changed the expiry of a data volume.
type VolumeExpiryChanged struct {
	Volume  string
	Expires time.Time
	By      Actor
}

func (VolumeExpiryChanged) Kind() string { return "volume.kept" }

func (e VolumeExpiryChanged) Text() api.Text {
	return api.Textf("Data volume %s is now kept %s.%s", e.Volume, volumeKeptUntil(e.Expires), when(e.By != "", api.Textf(" The expiry was changed%s.", e.By)))
}

// VolumeKeptForHomes says that a data volume expires later, because a cluster needs its homes.
type VolumeKeptForHomes struct {
	Volume, Cluster string
	Expires         time.Time
}

func (VolumeKeptForHomes) Kind() string { return "volume.kept" }

func (e VolumeKeptForHomes) Text() api.Text {
	return api.Textf("Data volume %s is now kept until %s, because it has the homes of cluster %s.", e.Volume, e.Expires, e.Cluster)
}

// SnapshotUnscheduled says that somebody has taken a snapshot from its schedule.
type SnapshotUnscheduled struct {
	Volume string
	By     Actor
}

func (SnapshotUnscheduled) Kind() string { return "volume.kept" }

func (e SnapshotUnscheduled) Text() api.Text {
	return api.Textf("Data volume %s was changed%s, so its schedule will not delete it.", e.Volume, e.By)
}

// SnapshotOrphaned says that a snapshot has got an expiry, because its original is deleted.
type SnapshotOrphaned struct {
	Volume  string
	Expires time.Time
}

func (SnapshotOrphaned) Kind() string { return "volume.kept" }

func (e SnapshotOrphaned) Text() api.Text {
	return api.Textf("Data volume %s is kept until %s, because it is a snapshot of a volume that was deleted.", e.Volume, e.Expires)
}

// VolumeExpiresSoon warns that a data volume will be deleted.
type VolumeExpiresSoon struct {
	Volume    string
	Expires   time.Time
	Left      time.Duration
	Postponed bool
	Cause     api.Stored // of the postponement. It is empty if the whole site was out of service
	Results   RunOnVolume
}

func (VolumeExpiresSoon) Kind() string { return "volume.expires_soon" }

func (e VolumeExpiresSoon) Text() api.Text {
	var postponed api.Text
	if e.Postponed {
		postponed = sentences(api.Textf("Its expiry was postponed, because %s.", postponementCause(e.Cause)),
			when(e.Cause != "", api.Words("vcn keeps postponing it while nobody can reach the volume.")))
	}
	return sentences(
		api.Textf("Data volume %s will be deleted in %s, on %s, with all its files.", e.Volume, e.Left, e.Expires),
		postponed,
		api.Textf("You can keep it longer%s.", api.Hint("vcnctl volume keep %s --for 30d", e.Volume)),
		e.Results.Text())
}

// VolumeOverdueInUse says that an expired data volume stays for a reservation.
type VolumeOverdueInUse struct {
	Volume, Cluster string
}

func (VolumeOverdueInUse) Kind() string { return "volume.overdue" }

func (e VolumeOverdueInUse) Text() api.Text {
	return api.Textf("Data volume %s has expired. vcn deletes it as soon as cluster %s no longer needs it.", e.Volume, e.Cluster)
}

// VolumeOverdueInCopy says that an expired data volume stays for a copy.
type VolumeOverdueInCopy struct {
	Volume, Copy string
}

func (VolumeOverdueInCopy) Kind() string { return "volume.overdue" }

func (e VolumeOverdueInCopy) Text() api.Text {
	return api.Textf("Data volume %s has expired. vcn deletes it as soon as it has been copied to %s.", e.Volume, e.Copy)
}

// VolumeDeleted says that a data volume was deleted.
type VolumeDeleted struct {
	Volume   string
	Reason   api.Stored
	Undelete UndeletePeriod // zero if the deletion is final
	Purged   bool           // it is final because somebody has asked for that
}

func (VolumeDeleted) Kind() string { return "volume.deleting" }

func (e VolumeDeleted) Text() api.Text {
	return sentences(api.Textf("Data volume %s was deleted%s.", e.Volume, when(e.Purged, api.Words(" and purged"))), labelled("Reason", e.Reason.Text()),
		e.Undelete.advice(e.Volume), when(e.Undelete.Until.IsZero(), api.Words("This is final: it cannot be undeleted.")))
}

// VolumeDeletedAfterCopy says that the deletion of a data volume waits for a copy.
type VolumeDeletedAfterCopy struct {
	Volume string
	Reason api.Stored
}

func (VolumeDeletedAfterCopy) Kind() string { return "volume.deleting" }

func (e VolumeDeletedAfterCopy) Text() api.Text {
	return sentences(api.Textf("Data volume %s will be deleted once its snapshot or backup is complete.", e.Volume), labelled("Reason", e.Reason.Text()),
		api.Words("That is final: it cannot be undeleted afterwards."))
}

// DeletedVolumeKept says that a deleted data volume can be undeleted for longer.
type DeletedVolumeKept struct {
	Volume   string
	Cause    UndeleteExtension
	Undelete UndeletePeriod
}

func (DeletedVolumeKept) Kind() string { return "volume.kept" }

func (e DeletedVolumeKept) Text() api.Text {
	var cause api.Text
	switch e.Cause {
	case UndeleteCopyFailed:
		cause = api.Words("its snapshot or backup has failed")
	case UndeleteStoreSilent:
		cause = api.Words("its storage host did not answer")
	case UndeleteSiteOutage:
		cause = postponementCause("")
	}
	return sentences(api.Textf("The deleted data volume %s is kept longer, because %s.", e.Volume, cause), e.Undelete.advice(e.Volume))
}

// VolumeUndeleted says that somebody has taken a deletion back.
type VolumeUndeleted struct {
	Volume  string
	Former  string // its name while it was deleted
	Expires time.Time
	By      Actor
}

func (VolumeUndeleted) Kind() string { return "volume.undeleted" }

func (e VolumeUndeleted) Text() api.Text {
	return api.Textf("Data volume %s was undeleted%s%s. It is kept %s.",
		e.Former, e.By, when(e.Volume != e.Former, api.Textf(", and is now named %s", e.Volume)), volumeKeptUntil(e.Expires))
}

// VolumePurged says that the deletion of a data volume has become final.
type VolumePurged struct {
	Volume string
	Reason api.Stored
}

func (VolumePurged) Kind() string { return "volume.purged" }

func (e VolumePurged) Text() api.Text {
	return sentences(api.Textf("Data volume %s was purged. This is final: it can no longer be undeleted.", e.Volume), labelled("Reason for the deletion", e.Reason.Text()))
}

// VolumeRemoved says that a host no longer stores a deleted data volume.
type VolumeRemoved struct {
	Volume, Host string
}

func (VolumeRemoved) Kind() string { return "volume.deleted" }

func (e VolumeRemoved) Text() api.Text {
	return api.Textf("Data volume %s was removed from host %s.", e.Volume, e.Host)
}

// HomesDeletedWithFrontend says that homes on a frontend's own disk were deleted.
type HomesDeletedWithFrontend struct {
	Cluster string
	Cause   api.DeletionCause
}

func (HomesDeletedWithFrontend) Kind() string { return "volume.deleting" }

func (e HomesDeletedWithFrontend) Text() api.Text {
	return api.Textf("The homes of cluster %s were deleted with the disk of its frontend (cause: %s).", e.Cluster, e.Cause)
}

// OldDiskKept says that the replaced disk of a node can be undeleted.
type OldDiskKept struct {
	Cluster, Node, Volume string
	Until                 time.Time
}

func (e OldDiskKept) Kind() string { return "node.disk_kept" }

func (e OldDiskKept) Text() api.Text {
	return api.Textf("The old disk of node %s of cluster %s is kept until %s. To read its files, undelete the volume %s%s and mount it in a cluster.",
		e.Node, e.Cluster, e.Until, e.Volume, api.Hint("vcnctl volume undelete %s", e.Volume))
}

// ExpiriesPostponed says that no data expires for some time after an outage of the site.
type ExpiriesPostponed struct {
	Until time.Time
}

func (e ExpiriesPostponed) Kind() string { return "site.expiries_postponed" }

func (e ExpiriesPostponed) Text() api.Text {
	return api.Textf("No data that exists now expires before %s, because %s.", e.Until, postponementCause(""))
}

// ClusterDisksKeptLonger says that the deletion of the disks of a cluster is postponed.
type ClusterDisksKeptLonger struct {
	Cluster string
	Until   time.Time
	Cause   api.Stored // empty if the whole site was out of service
	Parks   bool
}

func (ClusterDisksKeptLonger) Kind() string { return "reservation.reprieved" }

func (e ClusterDisksKeptLonger) Text() api.Text {
	return sentences(api.Textf("Cluster %s keeps its disks at least until %s, because %s.", e.Cluster, e.Until, postponementCause(e.Cause)),
		when(e.Parks, api.Words("vcn parks it at the end of its slot.")))
}
