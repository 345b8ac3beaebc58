package fsm

import (
	"fmt"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// DataReprieve keeps data that nobody can reach, as an outage of the site keeps all data. The leader repeats it while
// the cause lasts, so that model.ReprieveLength is left when the data can be reached again.
type DataReprieve struct {
	Until             time.Time
	Clusters, Volumes []Unreachable
}

// Unreachable names a reservation or a data volume. Cause completes "because" and "after".
type Unreachable struct{ ID, Cause string }

// ReprieveMax bounds how far ahead a DataReprieve moves an expiry.
const ReprieveMax = model.ReprieveLength + 25*time.Hour

var _ = register[DataReprieve](TypeDataReprieve)

// LosesDisksBefore reports whether time alone may delete the disks of a cluster before until.
func (v *View) LosesDisksBefore(r *model.Reservation, until time.Time) bool {
	return losesDisksBefore(r, until, v.Clock())
}

// apply leaves out what has gone, or needs no reprieve any more.
func (c DataReprieve) apply(t *tx) error {
	if !c.Until.After(t.now) || c.Until.Sub(t.now) > ReprieveMax {
		return fmt.Errorf("a reprieve until %s does not end within %s: %w", c.Until.Format(time.RFC3339), api.FormatDuration(ReprieveMax), ErrInvalid)
	}
	for _, u := range c.Clusters {
		if r, err := t.reservation(u.ID); err == nil && losesDisksBefore(r, c.Until, t.now) {
			t.reprieveCluster(clone(r), c.Until, u.Cause)
			t.reprieveMountsOf(r, c.Until, u.Cause)
		}
	}
	for _, u := range c.Volumes {
		if v, ok := get[model.DataVolume](t.reader, tabDataVolumes, key(u.ID)); ok && v.Named() && !v.Expires.IsZero() {
			t.reprieveVolume(v, c.Until, u.Cause)
		}
	}
	t.noteOverbooking()
	return nil
}

// reprieveMountsOf keeps the data volumes of a cluster for as long as the cluster.
func (t *tx) reprieveMountsOf(r *model.Reservation, until time.Time, cause string) {
	for _, m := range r.Mounts() {
		if v, ok := t.dataVolume(r.Project, m.Name); ok && v.Named() && !v.Expires.IsZero() {
			t.reprieveVolume(*v, until, cause)
		}
	}
}
