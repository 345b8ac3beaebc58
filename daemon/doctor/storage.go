package doctor

import (
	"cmp"
	"fmt"
	"time"

	"vcn/api"
	"vcn/fsm"
)

// stores finds a shared store that is down, and hosts that cannot use it.
func (e *exam) stores() {
	for store := range e.View.SharedStores() {
		if store.Status == fsm.HostDead {
			e.alarm(api.Finding{Problem: "the store " + store.Name + " cannot be reached, so none of its disks is made, moved or handed over",
				Remedy: "see the leader's log, and ceph status"})
		}
		for _, h := range e.hosts {
			if h.StoreAddr == "" && store.Status == fsm.HostAlive {
				e.warn(api.Finding{Host: h.Name, Problem: "it cannot use the store " + store.Name, Remedy: "give its vcnd.yaml the section ceph, and restart vcnd"})
			}
		}
	}
}

// backups finds schedules that are not kept.
func (e *exam) backups() {
	for _, d := range e.View.Scheduled() {
		name := d.Project + "/" + e.View.DataName(&d)
		if late := d.Backups.Every > 0 && !d.Saved.IsZero() && e.Now.Sub(d.Saved) > 2*d.Backups.Every; late || d.Backups.Missed != "" {
			e.find(api.Finding{Problem: "the backups of " + name + " are behind: " + e.age(&d) + "; " + cmp.Or(d.Backups.Missed, "the next one is not done yet"),
				Remedy: "see vcnctl volume show " + e.View.DataName(&d)})
		}
		if d.Snapshots.Missed != "" {
			e.find(api.Finding{Problem: "the last snapshot of " + name + " was not made: " + d.Snapshots.Missed, Remedy: "see vcnctl volume show " + e.View.DataName(&d)})
		}
	}
}

func (e *exam) age(d *fsm.DataVolume) string {
	if d.Saved.IsZero() {
		return "it has none"
	}
	return fmt.Sprintf("the last good one is %s old", api.FormatDuration(e.Now.Sub(d.Saved).Truncate(time.Minute)))
}
