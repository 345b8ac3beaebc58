package event

import (
	"time"

	"vcn/api"
)

var _ = register(UndeletePeriodReminder{})

// UndeletePeriodReminder corrects an end warning that has promised a longer undelete period. It is not stored.
type UndeletePeriodReminder struct {
	Cluster  string
	End      time.Time
	Undelete time.Duration // the present period
}

func (UndeletePeriodReminder) Kind() string { return "reservation.ends_soon" }

func (e UndeletePeriodReminder) Text() api.Text {
	fate := api.Textf("The homes of cluster %s will be deleted for good when it ends on %s.", e.Cluster, e.End)
	if e.Undelete > 0 {
		fate = api.Textf("The homes of cluster %s can be taken back for only %s after it ends on %s.", e.Cluster, e.Undelete, e.End)
	}
	return api.Textf("%s An operator has shortened the time for which deleted data is kept, so the earlier warning no longer holds. "+
		"Copy the files that you need before the end, or extend the cluster%s.", fate, api.Hint("vcnctl change %s --extend 1d", e.Cluster))
}
