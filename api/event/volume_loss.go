package event

import (
	"time"

	"vcn/api"
)

// The events of this file are about lost disks and their restore.
var _ = register(
	VolumeLostWithHost{}, VolumeMissingOnHost{}, VolumeContentLost{}, ClusterDiskLost{}, VolumeRestoring{},
	VolumeRestored{}, LostVolumeRestored{}, LostVolumeEmptied{}, HomesRestoreAbandoned{}, BackupUnreadable{},
)

// LastBackup is a backup of a lost volume. ID is empty if there is none, and Time is zero if only the id is known.
type LastBackup struct {
	ID   string
	Time time.Time
	Age  time.Duration // at the time of the loss
}

// Text returns a phrase such as "its backup of TIME, made 2h before the loss".
func (b LastBackup) Text() api.Text {
	switch {
	case b.Time.IsZero():
		return api.Textf("backup %.8s", b.ID)
	case b.Age < time.Minute:
		return api.Textf("its backup of %s, made less than a minute before the loss", b.Time)
	}
	return api.Textf("its backup of %s, made %s before the loss", b.Time, b.Age.Round(time.Minute))
}

// LossStep is what happens next to a lost volume.
type LossStep string

// The next steps for a lost volume.
const (
	LossChoose    LossStep = "choose"    // its owner has to choose
	LossRestore   LossStep = "restore"   // vcn will restore its backup
	LossRestoring LossStep = "restoring" // a restore is under way
	LossRecreate  LossStep = "recreate"  // vcn will create it again, because it had nothing to lose
)

// LossDeadline says how long a running cluster waits for the choice about a lost volume.
type LossDeadline struct {
	Cluster string    // empty if none waits
	At      time.Time // zero if its slot ends first
}

func (d LossDeadline) sentences(hasBackup bool) api.Text {
	var then api.Text
	switch {
	case d.Cluster == "":
		return nil
	case d.At.IsZero():
		then = api.Textf("cluster %s waits until its slot ends", d.Cluster)
	case hasBackup:
		then = api.Textf("vcn restores it on %s", d.At)
	default:
		then = api.Textf("vcn makes it empty on %s", d.At)
	}
	return api.Textf("You can also release cluster %s%s. Without a choice %s.", d.Cluster, api.Hint("vcnctl release %s", d.Cluster), then)
}

// VolumeLostWithHost says that the host of a data volume was forgotten, and what happens next.
type VolumeLostWithHost struct {
	Disk       Disk
	Host       string
	Again      bool // the owners have heard of the loss before
	Step       LossStep
	Backup     LastBackup
	Unreadable bool       // a restore has failed on a backup
	Waits      api.Stored // why vcn cannot go on
	Deadline   LossDeadline
}

func (e VolumeLostWithHost) Kind() string {
	if e.Again {
		return "volume.still_lost"
	}
	return "volume.lost"
}

func (e VolumeLostWithHost) Text() api.Text {
	var next api.Text
	switch e.Step {
	case LossRestoring:
		next = api.Words("It is being restored.")
	case LossRecreate:
		next = api.Words("vcn creates it again, empty.")
	case LossRestore:
		next = api.Textf("vcn restores %s.", e.Backup)
	case LossChoose:
		next = sentences(e.choices(), e.Deadline.sentences(e.Backup.ID != ""))
	}
	return sentences(api.Textf("%s is %slost, because host %s is gone for good.", e.Disk, when(e.Again, api.Words("still ")), e.Host),
		next, labelled("That has to wait", e.Waits.Text()))
}

// choices returns the sentences that say how the owner can give the volume new content.
func (e VolumeLostWithHost) choices() api.Text {
	name := e.Disk.Volume
	var restore api.Text
	switch {
	case e.Backup.ID == "" && e.Unreadable:
		restore = api.Textf("No backup of it could be read. You can try again%s.", api.Hint("vcnctl volume restore %s", name))
	case e.Backup.ID == "":
		restore = api.Words("It has no backup.")
	case e.Unreadable:
		restore = api.Textf("You can restore %s%s.", e.Backup, api.Hint("vcnctl volume restore %.8s %s", e.Backup.ID, name))
	default:
		restore = api.Textf("You can restore %s%s.", e.Backup, api.Hint("vcnctl volume restore %s", name))
	}
	return api.Textf("%s You can start again with an empty volume%s.", restore, api.Hint("vcnctl volume restore %s --empty", name))
}

// VolumeMissingOnHost says that a running host has lost a data volume.
type VolumeMissingOnHost struct {
	Disk   Disk
	Host   string
	Backup LastBackup
}

func (VolumeMissingOnHost) Kind() string { return "volume.lost" }

func (e VolumeMissingOnHost) Text() api.Text {
	left := api.Textf("You can restore %s%s.", e.Backup, api.Hint("vcnctl volume restore %s", e.Disk.Volume))
	switch {
	case e.Backup.ID == "":
		left = api.Words("It has no backup.")
	case e.Disk.Cluster != "": // homes can be restored in place only when their host is forgotten
		left = api.Textf("You can restore %s, as a new volume%s.", e.Backup, api.Hint("vcnctl volume restore %s NEW-NAME", e.Disk.Volume))
	}
	return api.Textf("%s is lost, because host %s does not find it in its storage any more. %s", e.Disk, e.Host, left)
}

// VolumeContentLost is the loss of a data volume in the log formats that did not name its backups.
type VolumeContentLost struct {
	Volume string
	Cause  api.Stored
}

func (VolumeContentLost) Kind() string { return "volume.lost" }

func (e VolumeContentLost) Text() api.Text {
	return sentences(api.Textf("Data volume %s is lost, with all that was on it.", e.Volume), labelled("Cause", e.Cause.Text()))
}

// ClusterDiskLost says that a disk of a cluster is lost.
type ClusterDiskLost struct {
	Disk     Disk
	Host     string
	Missing  bool // the host still runs
	Replaced bool
}

func (e ClusterDiskLost) Kind() string { return "node.disk_lost" }

func (e ClusterDiskLost) Text() api.Text {
	cause := api.Textf("It was on host %s, which is gone for good.", e.Host)
	if e.Missing {
		cause = api.Textf("Host %s does not find it in its storage any more.", e.Host)
	}
	return sentences(api.Textf("%s is lost, with all that was on it.", e.Disk), cause, when(e.Replaced, api.Words("The node gets a new disk.")))
}

// VolumeRestoring says that the restore of a data volume has begun.
type VolumeRestoring struct {
	Disk Disk
	By   Actor
}

func (VolumeRestoring) Kind() string { return "volume.restoring" }

func (e VolumeRestoring) Text() api.Text {
	return api.Textf("%s is being restored%s.", e.Disk, e.By)
}

// VolumeRestored says that a restore has replaced the content of a data volume.
type VolumeRestored struct {
	Volume, Host string
	NeedsRestart bool
}

func (VolumeRestored) Kind() string { return "volume.restored" }

func (e VolumeRestored) Text() api.Text {
	return sentences(api.Textf("Data volume %s is restored on host %s.", e.Volume, e.Host),
		when(e.NeedsRestart, api.Textf("If a frontend was running with the lost disk, restart it%s.", api.Hint("vcnctl node restart"))))
}

// LostVolumeRestored says that a lost data volume has content again.
type LostVolumeRestored struct {
	Disk     Disk
	Original string // the volume that was copied, or else empty
	Backup   LastBackup
}

func (LostVolumeRestored) Kind() string { return "volume.recovered" }

func (e LostVolumeRestored) Text() api.Text {
	source := e.Backup.Text()
	if e.Original != "" {
		source = api.Textf("volume %s", e.Original)
	}
	return api.Textf("%s is restored from %s. What was written after that is lost.", e.Disk, source)
}

// LostVolumeEmptied says that a lost data volume was created again without content.
type LostVolumeEmptied struct {
	Disk Disk
	By   Actor
}

func (LostVolumeEmptied) Kind() string { return "volume.recovered" }

func (e LostVolumeEmptied) Text() api.Text {
	return api.Textf("%s starts empty after its loss, as was chosen%s.", e.Disk, e.By)
}

// HomesRestoreAbandoned says that a cluster has ended during the restore of its homes.
type HomesRestoreAbandoned struct {
	Volume string
}

func (HomesRestoreAbandoned) Kind() string { return "volume.restore_failed" }

func (e HomesRestoreAbandoned) Text() api.Text {
	return api.Textf("Data volume %s was not restored, because its cluster has ended. Its backups stay%s.", e.Volume, api.Hint("vcnctl volume backups %s", e.Volume))
}

// BackupUnreadable tells operators that the restore of a lost volume has failed on its backup.
type BackupUnreadable struct {
	Project, Volume, Backup string
	Cause                   api.Stored
}

func (BackupUnreadable) Kind() string { return "repository.backup_unreadable" }

func (e BackupUnreadable) Text() api.Text {
	return sentences(api.Textf("Data volume %s/%s is still lost, because its backup %.8s cannot be read.", e.Project, e.Volume, e.Backup), labelled("Cause", e.Cause.Text()))
}
