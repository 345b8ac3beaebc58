package fsm

import "vcn/fsm/model"

// DataRecords returns all data volumes by id: also the homes of clusters, deleted ones, and those that hosts have yet to remove.
func (v *View) DataRecords() []model.DataVolume {
	return list(scan[model.DataVolume](v.reader, tabDataVolumes, "id", ""))
}

// BackupRemains reports whether a backup may still be saved, or have its temporary copy. After a failure, that
// holds until its host has reported.
func (v *View) BackupRemains(x *model.Transfer) bool {
	if x.Stage != model.StageFailed {
		return true
	}
	if v.forgotten(x.To) {
		return false
	}
	_, saves := v.object(x.To, model.KindBackup, x.Into)
	_, hasCopy := v.object(x.To, model.KindVolume, x.Into)
	report, reported := first[reportRow](v.reader, tabReports, "id", key(x.To))
	return saves || hasCopy || !reported || report.Applied < x.Index
}
