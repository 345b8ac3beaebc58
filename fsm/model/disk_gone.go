package model

import "time"

// LastBackupKept is how long the last backup of a volume's content stays after that content was deleted or given up.
const LastBackupKept = 30 * 24 * time.Hour

// GoneVolume records that a data volume with backups or scheduled snapshots was deleted. See fsm/disk_gone.go.
type GoneVolume struct {
	// ID is one of the ids that the volume has had, and LastID the last of them.
	ID, LastID, Project string
	// Removed is when the volume could no longer be undeleted. It is zero while a purged volume waits for a copy.
	Removed time.Time `json:",omitzero"`
	// Purged says that somebody has asked to delete it for good, which restricts access to its copies.
	Purged bool `json:",omitzero"`
	// Lost says that its content was lost with a host, so its backups do not expire.
	Lost bool `json:",omitzero"`
	// BackedUp says that the repository may have backups of it.
	BackedUp bool `json:",omitzero"`
	// Emptied is DataVolume.Emptied.
	Emptied []time.Time `json:",omitempty"`
}
