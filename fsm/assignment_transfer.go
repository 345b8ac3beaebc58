package fsm

import (
	"vcn/api"
	"vcn/fsm/model"
)

// transfers adds the tries in which this host has a part.
func (w *work) transfers() {
	for x := range scan[model.Transfer](w.reader, tabTransfers, "id", "") {
		if x.Try.Index == 0 || w.self != x.From && w.self != x.To && w.self != x.Try.User.Host {
			continue
		}
		out := model.TransferWork{Kind: x.Kind, Way: x.Try.Way, Stage: x.Stage, Try: x.Try.Index, From: x.From, To: x.To, Rate: x.Rate,
			User: x.Try.User, Backup: x.Backup, Save: x.Try.Save, Freeze: x.Try.Freeze, Copied: x.Copied}
		if x.Stage == model.StageSaving {
			out.DamagedPacks = w.RepositoryCheck().Damage.DamagedPacks()
		}
		for _, d := range x.Try.AllDisks() {
			out.Copies = append(out.Copies, w.copyWork(x, d))
		}
		w.a.Transfers = append(w.a.Transfers, out)
	}
}

// copyWork serves the copy of a mirror under the original's credentials. So the hypervisor's session goes on after
// a switch.
func (w *work) copyWork(x *model.Transfer, d model.TryDisk) model.CopyWork {
	out := model.CopyWork{Source: d.ID, Target: model.VolumeWork{ID: x.CopyID(d), SizeBytes: max(d.Bytes, d.SizeBytes), Generation: d.Generation}}
	if x.Into != "" {
		out.Target.Generation = 1
	}
	if x.Try.Way != model.WayMirror || x.Stage != model.StageOpening && x.Stage != model.StageCopying {
		return out
	}
	row := &model.Volume{Disk: w.disk(d.ID)}
	if _, isData := w.DataVolume(d.ID); isData {
		out.Serial = d.ID
	}
	row.ID, row.SizeBytes, row.Generation, row.Made, row.Moves = out.Target.ID, out.Target.SizeBytes, out.Target.Generation, false, 0
	row.Locate(model.LocationOn(x.To))
	user := &model.Node{Host: x.Try.User.Host}
	if w.self == x.To {
		out.Target = w.serve(row, user)
	}
	if w.self == user.Host {
		out.Open = w.open(row, user)
	}
	return out
}

// describeTry notes what hosts are told of a data volume that is copied, so that their work depends on the try alone.
func (r reader) describeTry(x *model.Transfer, try *model.Try) {
	d, ok := first[model.DataVolume](r, tabDataVolumes, "id", key(x.Volume))
	if !ok || x.Kind == model.TransferMove {
		return
	}
	if res, err := r.reservation(try.User.Reservation); err == nil {
		for _, m := range r.mounted(res) {
			if m.data != nil && m.data.ID == d.ID && !m.ReadOnly {
				try.Freeze = m.Mount
			}
		}
	}
	if x.Kind == model.TransferBackup {
		if try.Save = (model.SaveWork{Project: d.Project, Volume: r.DataName(d), Retention: x.Retention}); x.Automatic {
			try.Save.Keep = d.Backups.Keep
		}
	}
}

// DataName returns the name of a data volume. The homes of a cluster have one that is made of the cluster's.
func (r reader) DataName(d *model.DataVolume) string {
	if res, err := r.reservation(d.Of); err == nil {
		return api.HomesName(res.Name)
	}
	return d.Name
}

// ShowTransfer returns a transfer as people see it.
func (v *View) ShowTransfer(x *model.Transfer) *api.Transfer {
	to, _ := v.Host(x.To)
	return &api.Transfer{Kind: x.Purpose(), To: to.Name, Began: x.Began, Failed: x.Failed != "", Message: v.TransferProgress(x), Automatic: x.Automatic}
}
