package fsm

import (
	"fmt"
	"time"

	"vcn/api/event"
	"vcn/fsm/model"
)

// BackupsNote records what the leader has found in the repository about the backups of one data volume.
type BackupsNote struct {
	Volume string
	// Surplus are the backups that the leader is about to forget, because the schedule keeps only Keep.
	Surplus []string `json:",omitempty"`
	Keep    int      `json:",omitempty"`
	// Missing is the latest backup, if the repository lacks it or has it damaged. Saved and SavedAs are the latest sound one.
	Missing, SavedAs string    `json:",omitempty"`
	Saved            time.Time `json:",omitzero"`
}

var _ = register[BackupsNote](TypeBackupsNote)

func (c BackupsNote) apply(t *tx) error {
	d, ok := get[model.DataVolume](t.reader, tabDataVolumes, key(c.Volume))
	switch {
	case !ok || !d.Present() || c.Missing != "" && c.Missing != d.SavedAs:
		return fmt.Errorf("backups of data volume %q: %w", c.Volume, ErrChanged)
	case c.Missing == "":
		return t.deleteSurplusBackups(&d, c.Surplus, c.Keep)
	}
	missing := event.BackupMissing{Disk: t.eventDisk(&d), Backup: c.Missing, Damaged: t.RepositoryCheck().Damage.Hits(c.Missing)}
	if c.SavedAs != "" {
		missing.Latest = c.Saved.UTC()
	}
	d.Saved, d.SavedAs, d.BackupMissing = c.Saved.UTC(), clip(c.SavedAs), c.Missing
	t.putData(d)
	t.transferTrouble(&model.Transfer{Volume: d.ID}, missing)
	return nil
}
