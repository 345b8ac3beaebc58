package fsm

import (
	"fmt"

	"vcn/fsm/model"
)

// VolumeBackup backs up a data volume, or the homes of a cluster. Host makes a copy, and saves that. See disk_transfer.go.
type VolumeBackup struct {
	ID        string // of the transfer and of the copy
	Volume    string
	Host      string
	Scheduled bool `json:",omitempty"`
	By        string
}

var _ = register[VolumeBackup](TypeVolumeBackup)

func (c VolumeBackup) apply(t *tx) error {
	v := &View{reader: t.reader}
	d, ok := v.DataVolume(c.Volume)
	if !ok || !readable(&d, c.Scheduled) {
		return fmt.Errorf("data volume %q: %w", c.Volume, ErrNotFound)
	}
	if !validDataID(c.ID) || v.disk(c.ID).ID != "" {
		return invalid("copy %q: want a new id of a data volume", c.ID)
	}
	if err := t.makeWay(v.TransferOf(&d)); err != nil {
		return err
	}
	x := model.Transfer{ID: c.ID, Kind: model.TransferBackup, Project: d.Project, Volume: d.ID, Into: c.ID, From: d.Location().Server(), To: c.Host,
		HeldBytes: d.SizeBytes, Until: t.now.Add(model.BackupHeld), Automatic: c.Scheduled, By: c.By}
	if c.Scheduled {
		x.Retention = t.retention(d.Backups)
	}
	if c.Scheduled && d.Backups.Site {
		x.Spare, x.HeldBytes = true, 0
	}
	return t.beginTransfer(x)
}
