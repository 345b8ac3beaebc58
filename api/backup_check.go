package api

import "time"

// PathBackupCheck is the check of the repository of backups, for operators: GET BackupCheck; POST BackupCheckRequest.
const PathBackupCheck = PathBackups + "/check"

// BackupCheckRequest asks for a check of the repository of backups now.
type BackupCheckRequest struct {
	All bool `json:"all,omitempty" doc:"read all data, and not only the next part"`
}

// BackupCheck is what the checks of the repository of backups have found.
type BackupCheck struct {
	Asked   *time.Time    `json:"asked,omitempty" doc:"when an operator asked for a check that has not ended yet"`
	Tried   *time.Time    `json:"tried,omitempty" doc:"when the last check ended"`
	Failure string        `json:"failure,omitempty" doc:"why the last check came to no result"`
	Read    *time.Time    `json:"read,omitempty" doc:"when a check last read a part of the data"`
	Part    int           `json:"part,omitempty" doc:"the part that it read, from 1"`
	Parts   int           `json:"parts,omitempty" doc:"how many parts the data was divided into"`
	Damage  *BackupDamage `json:"damage,omitempty" doc:"none: no damage is known"`
}

// BackupDamage is damage in the repository of backups.
type BackupDamage struct {
	Summary string   `json:"summary" doc:"which backups are hit, for people"`
	Cause   string   `json:"cause" doc:"what restic says"`
	Packs   []string `json:"packs,omitempty" doc:"ids of the damaged or missing files"`
	Backups []string `json:"backups,omitempty" doc:"short ids of restic's snapshots that need damaged data"`
	Volumes []string `json:"volumes,omitempty" doc:"PROJECT/NAME of their volumes"`
}
