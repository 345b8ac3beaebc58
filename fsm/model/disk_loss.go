package model

import (
	"fmt"
	"time"

	"vcn/api"
)

// Loss is what is known of a data volume whose content has gone with a forgotten host. The leader keeps all but
// Host and Since up to date; see fsm/disk_loss.go.
type Loss struct {
	Host  string    // id
	Since time.Time // when that host stopped answering
	// Backup is the latest one that has not failed, and Saved the instant that it shows. It is empty if there is none.
	Backup string    `json:",omitempty"`
	Saved  time.Time `json:",omitzero"`
	// Failed has the backups that could not be read.
	Failed []string `json:",omitempty"`
	// Restore says that the leader restores Backup unasked. Waits says why it cannot go on.
	Restore bool   `json:",omitempty"`
	Waits   string `json:",omitempty"`
	// ChooseBy is set while a cluster waits for its owner's choice. Warned says that this time is near.
	ChooseBy time.Time `json:",omitzero"`
	Warned   bool      `json:",omitempty"`
}

// Lost reports whether the volume waits for new content, because its host was forgotten.
func (v *DataVolume) Lost() bool { return v.Loss != nil && v.Present() }

// BackupText names the backup, and says how old it is.
func (l *Loss) BackupText() string {
	age := "less than a minute"
	if d := l.Since.Sub(l.Saved); d >= time.Minute {
		age = api.FormatDuration(d.Round(time.Minute))
	}
	return fmt.Sprintf("its backup of %s, %s before the loss", l.Saved.UTC().Format(time.RFC3339), age)
}
