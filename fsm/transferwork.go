package fsm

import (
	"time"

	"vcn/api"
)

// TransferWork is a try of a transfer, for each host that has a part in it. Hosts keep the disks that it names.
type TransferWork struct {
	Kind, Way, Stage string
	Try              uint64
	From, To         string // host IDs
	Rate             int64  `json:",omitzero"`
	Copies           []CopyWork
	User             DiskUser `json:",omitzero"`
	// Freeze is where the node has mounted the disk, unless it is moved.
	Freeze string `json:",omitempty"`
	// Backup is the one that a restore reads. Save describes the one that is made.
	Backup string    `json:",omitempty"`
	Save   SaveWork  `json:",omitzero"`
	Copied time.Time `json:",omitzero"`
}

// CopyWork is one disk of a transfer.
type CopyWork struct {
	Source string     // the original's ID
	Serial string     `json:",omitempty"` // by which the node knows it; empty for its own disk
	Target VolumeWork // as the target keeps it
	Open   DiskWork   `json:",omitzero"` // how the node's host reaches the target, for a mirror
}

// SaveWork describes a backup to the repository.
type SaveWork struct {
	Project, Volume string
	Keep            int `json:",omitempty"` // backups by schedule that stay; 0: somebody has asked for this one
}

// transfers adds the tries in which this host has a part.
func (w *work) transfers() {
	for x := range scan[Transfer](w.reader, tabTransfers, "id", "") {
		if x.Try.Index == 0 || w.self != x.From && w.self != x.To && w.self != x.Try.User.Host {
			continue
		}
		out := TransferWork{Kind: x.Kind, Way: x.Try.Way, Stage: x.Stage, Try: x.Try.Index, From: x.From, To: x.To, Rate: x.Rate,
			User: x.Try.User, Backup: x.Backup, Save: x.Try.Save, Freeze: x.Try.Freeze, Copied: x.Copied}
		for _, d := range x.Try.disks() {
			out.Copies = append(out.Copies, w.copyWork(x, d))
		}
		w.a.Transfers = append(w.a.Transfers, out)
	}
}

// copyWork serves the copy of a mirror under the original's credentials. So the hypervisor's session goes on after
// a switch.
func (w *work) copyWork(x *Transfer, d TryDisk) CopyWork {
	out := CopyWork{Source: d.ID, Target: VolumeWork{ID: x.copyID(d), SizeBytes: max(d.Bytes, d.SizeBytes), Generation: d.Generation}}
	if x.Into != "" {
		out.Target.Generation = 1
	}
	if x.Try.Way != WayMirror || x.Stage != StageOpening && x.Stage != StageCopying {
		return out
	}
	row := &Volume{Disk: w.disk(d.ID)}
	if _, isData := w.DataVolume(d.ID); isData {
		out.Serial = d.ID
	}
	row.ID, row.SizeBytes, row.Generation, row.Made, row.Moves = out.Target.ID, out.Target.SizeBytes, out.Target.Generation, false, 0
	row.locate(Location{x.To})
	user := &Node{Host: x.Try.User.Host}
	if w.self == x.To {
		out.Target = w.serve(row, user)
	}
	if w.self == user.Host {
		out.Open = w.open(row, user)
	}
	return out
}

// describeTry notes what hosts are told of a data volume that is copied, so that their work depends on the try alone.
func (r reader) describeTry(x *Transfer, try *Try) {
	d, ok := first[DataVolume](r, tabDataVolumes, "id", key(x.Volume))
	if !ok || x.Kind == TransferMove {
		return
	}
	if res, err := r.reservation(try.User.Reservation); err == nil {
		for _, m := range r.mounted(res) {
			if m.data != nil && m.data.ID == d.ID && !m.ReadOnly {
				try.Freeze = m.Mount
			}
		}
	}
	if x.Kind == TransferBackup {
		if try.Save = (SaveWork{Project: d.Project, Volume: r.dataName(d)}); x.Automatic {
			try.Save.Keep = d.Backups.Keep
		}
	}
}

// DataName returns the name of a data volume. The homes of a cluster have one that is made of the cluster's.
func (v *View) DataName(d *DataVolume) string { return v.dataName(d) }

func (r reader) dataName(d *DataVolume) string {
	if res, err := r.reservation(d.Of); err == nil {
		return api.HomesName(res.Name)
	}
	return d.Name
}

// ShowTransfer returns a transfer as people see it.
func (v *View) ShowTransfer(x *Transfer) *api.Transfer {
	to, _ := v.Host(x.To)
	return &api.Transfer{Kind: x.Purpose(), To: to.Name, Began: x.Began, Failed: x.Failed != "", Message: v.TransferProgress(x), Automatic: x.Automatic}
}
