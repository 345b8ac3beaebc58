package placement

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"vcn/internal/bytesize"
	"vcn/internal/calendar"
)

// A volume can need more of its host than its own size during the slot:
//
//	retention    its RetainedBytes stay booked after the other volumes are gone
//	copy space   the host must keep storage free for the temporary copy that a backup reads

// StorageUntil returns the end of the time for which the request's volumes are held.
func (r *Request) StorageUntil() time.Time { return r.Until.Add(r.KeepStorage) }

// RetainedUntil returns the end of the time for which the RetainedBytes of its nodes are held.
func (r *Request) RetainedUntil() time.Time { return r.StorageUntil().Add(r.Retention) }

// retained returns how many bytes a node needs of a host of a class during the retention.
func (r *Request) retained(n *NodeRequest, c class) int64 {
	if r.Retention == 0 {
		return 0
	}
	need, _ := n.need(c)
	return min(n.RetainedBytes, need[calendar.Storage])
}

func (r *Request) needsStorageBeyond(n *NodeRequest) bool {
	return len(r.CopySpace) > 0 || r.Retention > 0 && n.RetainedBytes > 0
}

// compareStorageBeyond orders two nodes by what they need of a host of a class beyond their own size in the slot.
func (r *Request) compareStorageBeyond(x, y *NodeRequest, c class) int {
	return cmp.Or(cmp.Compare(r.retained(x, c), r.retained(y, c)), cmp.Compare(x.CopiedBytes, y.CopiedBytes))
}

// lackForRetention returns how many bytes a host lacks during the retention for one more volume of a task.
// The result is not positive if it has enough.
func (a *attempt) lackForRetention(t *task, host int) int64 {
	if t.retained == 0 {
		return 0
	}
	free := a.inv.free(host, calendar.Instant(a.r.StorageUntil()), calendar.Instant(a.r.RetainedUntil()))
	return a.rooms[host].retained + t.retained - free[calendar.Storage]
}

// copySpace returns how many bytes a host must keep free with one more volume of a task.
func (a *attempt) copySpace(t *task, host int) int64 {
	largest, needed := a.r.CopySpace[a.inv.hosts[host].ID]
	if !needed {
		return 0
	}
	return max(largest, a.rooms[host].copied, t.copied)
}

// lackForCopy returns how many bytes a host lacks for one more volume of a task beside its copy space.
// The result is not positive if it has enough.
func (a *attempt) lackForCopy(t *task, host int) int64 {
	return t.need[calendar.Storage] + a.copySpace(t, host) - a.rooms[host].free[calendar.Storage]
}

// storageLack says why a host cannot take a volume although it has the volume's size free during the slot. It is zero otherwise.
type storageLack struct {
	bytes int64
	at    time.Time
	cause string
}

// storageLack returns what a host lacks for one more volume of a task. host may be -1.
func (a *attempt) storageLack(t *task, host int) storageLack {
	if host < 0 || t.need[calendar.Storage] == 0 || !a.rooms[host].free.Covers(&t.need) {
		return storageLack{}
	}
	if lack := a.lackForCopy(t, host); lack > 0 {
		at, _ := a.fullest(host, calendar.Storage)
		return storageLack{lack, at, fmt.Sprintf("it keeps %s free for the copy that a backup reads", bytesize.Text(a.copySpace(t, host)))}
	}
	if lack := a.lackForRetention(t, host); lack > 0 {
		until, zone := a.r.RetainedUntil(), a.r.From.Location()
		at := a.inv.lines[host].PeakAt(calendar.Instant(a.r.StorageUntil()), calendar.Instant(until), calendar.Storage)
		return storageLack{lack, time.Unix(0, at).In(zone), fmt.Sprintf("the homes (%s) stay booked until %s, so that they can be taken back",
			bytesize.Text(t.retained), until.In(zone).Format(moment))}
	}
	return storageLack{}
}

// text returns the end of a sentence about what the host has free.
func (l storageLack) text() string {
	if l.bytes == 0 {
		return ""
	}
	return fmt.Sprintf(", but %s (short by %s at %s)", l.cause, bytesize.Text(l.bytes), l.at.Format(moment))
}

// withRetentionEnds adds to the sorted ends of a request those after from whose retention lasts just until more storage
// is booked on a host.
func (inv *Inventory) withRetentionEnds(r *Request, ends []int64, from int64) []int64 {
	if r.Retention == 0 || len(ends) == 0 {
		return ends
	}
	after, last := int64(r.KeepStorage+r.Retention), ends[len(ends)-1]
	for h := range inv.hosts {
		if inv.roles[h]&roleStorage == 0 {
			continue
		}
		steps, peak := inv.lines[h].Steps(), int64(0)
		for i := inv.lines[h].Find(from+after) + 1; i < len(steps) && steps[i].At < last+after; i++ {
			if booked := steps[i].Amounts[calendar.Storage]; booked > peak {
				ends, peak = append(ends, steps[i].At-after), booked
			}
		}
	}
	slices.Sort(ends)
	return slices.Compact(ends)
}
