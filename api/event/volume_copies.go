package event

import (
	"time"

	"vcn/api"
)

// The events of this file are about moves, snapshots, backups and the repository of backups.
var _ = register(
	DiskMoving{}, DiskMoved{}, DiskOperationFailed{}, VolumeBackedUp{}, VolumeSchedulesChanged{},
	ScheduledCopyMissed{}, SnapshotDeletedEarly{}, BackupPruned{}, BackupExpired{}, BackupMissing{},
	RepositoryCheckAsked{}, RepositoryChecked{}, RepositoryCheckFailed{}, RepositoryDamaged{}, RepositoryRepaired{},
)

// DiskOperation is a way to copy a disk.
type DiskOperation string

// The ways to copy a disk. Their values are the kinds of transfers in the state.
const (
	DiskMove     DiskOperation = "move"
	DiskSnapshot DiskOperation = "snapshot"
	DiskBackup   DiskOperation = "backup"
	DiskRestore  DiskOperation = "restore"
)

// participle completes "could not be".
func (o DiskOperation) participle() string {
	switch o {
	case DiskMove:
		return "moved"
	case DiskSnapshot:
		return "copied to a snapshot or clone"
	case DiskBackup:
		return "backed up"
	case DiskRestore:
		return "restored"
	}
	return "copied"
}

// CopySchedule is a schedule of snapshots or of backups. Every is 0 if there is none.
type CopySchedule struct {
	Every time.Duration
	Keep  int
}

func (s CopySchedule) sentence(thing string) api.Text {
	if s.Every == 0 {
		return api.Textf("vcn makes no scheduled %ss.", thing)
	}
	return api.Textf("vcn makes a %s every %s, and keeps the latest %s.", thing, s.Every, api.Number(s.Keep))
}

// DiskMoving says that the move of a disk has begun.
type DiskMoving struct {
	Disk     Disk
	From, To string
	By       Actor
}

func (DiskMoving) Kind() string { return "volume.moving" }

func (e DiskMoving) Text() api.Text {
	return api.Textf("%s is being moved%s from host %s to host %s.", e.Disk, e.By, e.From, e.To)
}

// DiskMoved says that a disk has arrived on another host.
type DiskMoved struct {
	Disk Disk
	Host string
	Took time.Duration
}

func (DiskMoved) Kind() string { return "volume.moved" }

func (e DiskMoved) Text() api.Text {
	return api.Textf("%s was moved to host %s. The move took %s.", e.Disk, e.Host, e.Took)
}

// DiskOperationFailed says that a move, a snapshot, a backup or a restore was given up.
type DiskOperationFailed struct {
	Disk      Disk
	Operation DiskOperation
	Cause     api.Stored
}

func (e DiskOperationFailed) Kind() string { return "volume." + string(e.Operation) + "_failed" }

func (e DiskOperationFailed) Text() api.Text {
	return sentences(api.Textf("%s could not be %s.", e.Disk, e.Operation.participle()), labelled("Cause", e.Cause.Text()))
}

// VolumeBackedUp says that the repository has a new backup.
type VolumeBackedUp struct {
	Disk     Disk
	Backup   string
	Added    Size
	Unfrozen api.Stored // why its content may be inconsistent
}

func (VolumeBackedUp) Kind() string { return "volume.saved" }

func (e VolumeBackedUp) Text() api.Text {
	return sentences(api.Textf("%s was backed up as %.8s. The repository has grown by %v.", e.Disk, e.Backup, e.Added), labelled("Warning", e.Unfrozen.Text()))
}

// VolumeSchedulesChanged says how often a data volume is copied from now on.
type VolumeSchedulesChanged struct {
	Disk               Disk
	Snapshots, Backups CopySchedule
	By                 Actor
}

func (VolumeSchedulesChanged) Kind() string { return "volume.scheduled" }

func (e VolumeSchedulesChanged) Text() api.Text {
	return api.Textf("%s was given new schedules%s. %s %s", e.Disk, e.By, e.Snapshots.sentence("snapshot"), e.Backups.sentence("backup"))
}

// ScheduledCopyMissed says that a schedule could not make a snapshot or a backup.
type ScheduledCopyMissed struct {
	Disk      Disk
	Operation DiskOperation
	Last      bool // it was the last copy of a deleted volume
	Cause     api.Stored
}

func (ScheduledCopyMissed) Kind() string { return "volume.schedule_missed" }

func (e ScheduledCopyMissed) Text() api.Text {
	return sentences(api.Textf("%s did not get its %sscheduled %s.", e.Disk, when(e.Last, api.Words("last ")), e.Operation), labelled("Cause", e.Cause.Text()))
}

// SnapshotDeletedEarly says that a scheduled snapshot was deleted before the end of its retention.
type SnapshotDeletedEarly struct {
	Disk           Disk
	Snapshot, Host string
}

func (SnapshotDeletedEarly) Kind() string { return "volume.schedule_missed" }

func (e SnapshotDeletedEarly) Text() api.Text {
	return api.Textf("%s has lost its snapshot %s. vcn deleted it early, because the storage on host %s is full.", e.Disk, e.Snapshot, e.Host)
}

// BackupPruned says that a schedule has deleted an old backup.
type BackupPruned struct {
	Disk   Disk
	Backup string
	Keep   int // 0 if the schedule has ended
}

func (BackupPruned) Kind() string { return "volume.backup_deleted" }

func (e BackupPruned) Text() api.Text {
	why := api.Textf("its schedule keeps the latest %s", api.Number(e.Keep))
	if e.Keep == 0 {
		why = api.Words("its retention is over and its schedule has ended")
	}
	return api.Textf("%s no longer has the backup %.8s. vcn deleted that backup, because %s.", e.Disk, e.Backup, why)
}

// BackupExpired says that a backup of a deleted volume was deleted.
type BackupExpired struct {
	Volume, Backup string
}

func (BackupExpired) Kind() string { return "volume.backup_deleted" }

func (e BackupExpired) Text() api.Text {
	return api.Textf("Backup %.8s of the deleted volume %s was deleted, because its retention is over.", e.Backup, e.Volume)
}

// BackupMissing says that the latest backup of a data volume cannot be restored.
type BackupMissing struct {
	Disk    Disk
	Backup  string
	Damaged bool
	Latest  time.Time // of the latest backup that is left
}

func (BackupMissing) Kind() string { return "volume.backup_missing" }

func (e BackupMissing) Text() api.Text {
	fault, left := "is not in the repository any more", api.Words("The volume has no other backup.")
	if e.Damaged {
		fault = "needs damaged data of the repository"
	}
	if !e.Latest.IsZero() {
		left = api.Textf("The latest backup is now that of %s.", e.Latest)
	}
	return api.Textf("%s has lost a backup. Backup %.8s %s. %s", e.Disk, e.Backup, fault, left)
}

// RepositoryCheckAsked says that the repository of backups will be checked.
type RepositoryCheckAsked struct {
	By Actor
}

func (RepositoryCheckAsked) Kind() string { return "repository.check_asked" }

func (e RepositoryCheckAsked) Text() api.Text {
	return api.Textf("A check of the repository of backups was requested%s.", e.By)
}

// RepositoryChecked says that a check has found no damage.
type RepositoryChecked struct {
	Part, Parts int
}

func (RepositoryChecked) Kind() string { return "repository.checked" }

func (e RepositoryChecked) Text() api.Text {
	return api.Textf("Part %d of %d of the repository of backups was checked, and has no damage.", e.Part, e.Parts)
}

// RepositoryCheckFailed says that a check has had no result.
type RepositoryCheckFailed struct {
	Cause api.Stored
}

func (RepositoryCheckFailed) Kind() string { return "repository.check_failed" }

func (e RepositoryCheckFailed) Text() api.Text {
	return sentences(api.Words("The repository of backups cannot be checked."), labelled("Cause", e.Cause.Text()))
}

// RepositoryDamaged says which backups need damaged data.
type RepositoryDamaged struct {
	Volumes Names
	States  bool // backups of the control state are affected
	Partial bool // further backups may be affected
}

func (RepositoryDamaged) Kind() string { return "repository.damaged" }

func (e RepositoryDamaged) Text() api.Text {
	affected := sentences(
		when(len(e.Volumes.First) > 0, api.Textf("Backups of these volumes need the damaged data: %v.", e.Volumes)),
		when(e.States, api.Words("Backups of the control state need the damaged data.")))
	switch {
	case len(affected) == 0 && e.Partial:
		affected = api.Words("It is not known which backups need the damaged data.")
	case len(affected) == 0:
		affected = api.Words("No backup of vcn needs the damaged data.")
	case e.Partial:
		affected = sentences(affected, api.Words("Other backups may need it too."))
	}
	return sentences(api.Words("The repository of backups is damaged."), affected)
}

// RepositoryRepaired says that known damage is gone.
type RepositoryRepaired struct{}

func (RepositoryRepaired) Kind() string { return "repository.repaired" }

func (RepositoryRepaired) Text() api.Text {
	return api.Words("The repository of backups is no longer damaged.")
}
