package fsm

import (
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// Slot is the time in which a cluster runs, or would.
type Slot struct{ Start, End time.Time }

// ShutdownWarning names the planned shutdowns of the site that would interrupt some slots. It is empty if there is none.
func (v *View) ShutdownWarning(slots ...Slot) string {
	var texts []string
	for _, s := range v.Shutdowns() {
		interrupts := func(slot Slot) bool { return slot.Start.Before(s.Start) && s.Start.Before(slot.End) }
		if s.Stage == api.ShutdownPlanned && slices.ContainsFunc(slots, interrupts) {
			texts = append(texts, s.Text())
		}
	}
	if len(texts) == 0 {
		return ""
	}
	return strings.Join(texts, "; ") + "; a cluster that runs then is off for that time, which is not charged"
}

// SlotOf returns the slot of a reservation. For one in the waitlist it covers all that it may get.
func SlotOf(r *model.Reservation) Slot {
	if r.State == api.StateWaitlisted {
		return Slot{Start: r.Wait.Earliest, End: r.Wait.Latest.Add(r.Wait.Length)}
	}
	return Slot{Start: r.Start, End: r.End}
}
