package copies

import (
	"context"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/client"
)

// AfterPurge says who can use the copies of a volume that is deleted for good.
const AfterPurge = "Only a manager, or the person whose home it was, can then use its backups and scheduled snapshots."

// AfterDeletion says what becomes of the copies of a volume that is deleted.
func AfterDeletion(v api.Volume) string {
	if v.Lost {
		return "Its backups stay, and so do the snapshots that were made by hand. Scheduled snapshots expire."
	}
	return "Snapshots and backups that were made by hand stay. Scheduled ones expire, the latest backup after 30 days at the earliest."
}

// BackupExpiry says when a backup will be deleted. format formats a time.
func BackupExpiry(b api.Backup, now time.Time, format func(time.Time) string) string {
	switch {
	case b.Expires != nil:
		return format(*b.Expires)
	case !b.Scheduled:
		return "never"
	case b.KeptUntil != nil && b.KeptUntil.After(now):
		return "not before " + format(*b.KeptUntil)
	}
	return "no date yet"
}

// Dropped counts the scheduled copies that a changed schedule no longer keeps.
type Dropped struct {
	Kind Kind
	// Now are deleted at once, because their retention is over. Later are deleted when it ends.
	Now, Later int
}

// Text says what becomes of the copies. It is empty if there are none.
func (s Dropped) Text(volume string) string {
	switch {
	case s.Now > 0 && s.Later > 0:
		return fmt.Sprintf("vcn deletes %d of the %s of %s now, and %d more when their retention ends", s.Now, s.Kind, volume, s.Later)
	case s.Now > 0:
		return fmt.Sprintf("vcn deletes %d of the %s of %s now", s.Now, s.Kind, volume)
	case s.Later > 0:
		return fmt.Sprintf("vcn deletes %d of the %s of %s when their retention ends", s.Later, s.Kind, volume)
	}
	return ""
}

// Surplus counts the copies of a volume that a change of its schedule deletes at once.
func (k Kind) Surplus(ctx context.Context, c *client.Client, v api.Volume, change *api.Schedule) (int, error) {
	dropped, err := k.DroppedBy(ctx, c, v, change, time.Now())
	return dropped.Now, err
}

// DroppedBy counts the copies that a volume's schedule keeps now, and would not keep after a change.
func (k Kind) DroppedBy(ctx context.Context, c *client.Client, v api.Volume, change *api.Schedule, now time.Time) (Dropped, error) {
	out, old := Dropped{Kind: k}, k.Schedule(v)
	if change == nil || old == nil {
		return out, nil
	}
	keep, err := k.keepAfter(ctx, c, change.Over(old))
	if err != nil || keep >= old.Keep {
		return out, err
	}
	ends, err := k.retentionEnds(ctx, c, v)
	if k == Backups {
		keep = max(keep, 1) // the latest backup always stays
	}
	for _, end := range ends[max(len(ends)-old.Keep, 0):max(len(ends)-keep, 0)] {
		switch {
		case end == nil: // a change does not delete the copies of earlier releases
		case end.After(now):
			out.Later++
		default:
			out.Now++
		}
	}
	return out, err
}

// keepAfter returns how many copies a volume keeps with a schedule, which may be nil or name the site's default.
func (k Kind) keepAfter(ctx context.Context, c *client.Client, s *api.Schedule) (int, error) {
	switch {
	case s == nil:
		return 0, nil
	case s.Every != api.ScheduleSite:
		return s.Keep, nil
	}
	p, err := c.Policy(ctx)
	if k == Snapshots {
		return p.Snapshots.Keep, err
	}
	return p.Backups.Keep, err
}

// retentionEnds returns when the retention of each scheduled copy of a volume ends, the oldest copy first.
func (k Kind) retentionEnds(ctx context.Context, c *client.Client, v api.Volume) (ends []*time.Time, err error) {
	if k == Snapshots {
		all, err := c.Volumes(ctx, v.Project)
		slices.SortStableFunc(all, func(a, b api.Volume) int { return a.Created.Compare(b.Created) })
		for _, s := range all {
			if IsSnapshot(s, v) && s.SnapshotOf.Scheduled {
				ends = append(ends, s.KeptUntil)
			}
		}
		return ends, err
	}
	all, err := c.Backups(ctx, v.Project, "")
	for _, b := range all {
		if b.Scheduled && hadID(v, b.VolumeID) {
			ends = append(ends, b.KeptUntil)
		}
	}
	return ends, err
}
