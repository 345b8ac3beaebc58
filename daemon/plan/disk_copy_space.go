package plan

import (
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/placement"
)

// A backup reads a temporary copy of its volume. On a store that shares no blocks, that copy is as large as the volume's data.
// New disks therefore leave capacity for a copy of the store's largest volume with backups. This copy space is not a booking,
// so it never stops a cluster that is booked already, a drain, or the recovery of lost data.

// copySpace is what the new disks of one project must leave free. The zero value asks for nothing.
type copySpace struct {
	// stores has each store that needs copy space, with the size of its largest volume that has a schedule of backups.
	stores map[string]int64
	// siteBackups says that the project's data gets the site's backups if it lives longer than after.
	siteBackups bool
	after       time.Duration
}

func copySpaceOf(v *fsm.View, project string) copySpace {
	m, _ := v.Meta()
	c := copySpace{stores: map[string]int64{}, siteBackups: v.SiteSchedule(project, model.TransferBackup).Every > 0, after: m.Policy.ScheduleAfter}
	if !m.Policy.HasSchedules() && !v.HasSchedules() {
		return copySpace{}
	}
	for h := range v.EachHost() {
		if slices.Contains(h.Classes, api.ClassStorage) && !h.SharesBlocks && !h.NoBackups {
			c.stores[h.ID] = 0
		}
	}
	if len(c.stores) == 0 {
		return copySpace{}
	}
	for _, d := range v.Scheduled() {
		store := d.Location().Server()
		if largest, needs := c.stores[store]; needs && d.Backups.Every > 0 {
			c.stores[store] = max(largest, d.SizeBytes)
		}
	}
	return c
}

// backsUp reports whether the site makes backups of new data that lives for a time.
func (c copySpace) backsUp(life time.Duration) bool { return c.siteBackups && life > c.after }

// on returns the copy space of a store once it has a further volume of copiedBytes with backups.
func (c copySpace) on(store string, copiedBytes int64) int64 {
	largest, needs := c.stores[store]
	if !needs {
		return 0
	}
	return max(largest, copiedBytes)
}

// leftFreeBy returns the request of a cluster, changed so that its disks leave the copy space.
func (c copySpace) leftFreeBy(q placement.Request, spec *api.Spec, s slotTimes) placement.Request {
	if q.CopySpace = c.stores; len(c.stores) == 0 || spec.HomeBackups.Declines() {
		return q
	}
	if spec.HomeBackups.Over(nil) != nil || c.backsUp(s.end.Sub(s.start)+s.parkFor) {
		q.Nodes = slices.Clone(q.Nodes)
		q.Nodes[0].CopiedBytes = q.Nodes[0].RetainedBytes
	}
	return q
}

// copySpaceForVolume returns the filter by which a new volume leaves the copy space. life is the time until it expires.
func copySpaceForVolume(v *fsm.View, q api.VolumeRequest, life time.Duration) storeFilter {
	if q.Backup != "" {
		return storeFilter{}
	}
	where := storeFilter{copySpace: copySpaceOf(v, q.Project)}
	if q.From == "" && where.copySpace.backsUp(life) { // a snapshot gets no backups
		where.copiedBytes = int64(q.Size)
	}
	return where
}

// checkCopySpace refuses a larger size of a volume if its store would then lack its copy space.
func checkCopySpace(v *fsm.View, d *model.DataVolume, sizeBytes int64) error {
	var copied int64
	if d.Backups.Every > 0 {
		copied = sizeBytes
	}
	h, _ := v.Host(d.Location().Server())
	space := copySpaceOf(v, d.Project).on(h.ID, copied)
	free := h.Capacity()[calendar.Storage] - v.Used(h.ID)[calendar.Storage]
	growth := sizeBytes - d.SizeBytes
	if space == 0 || growth <= 0 || growth > free || growth+space <= free { // the calendar refuses a growth beyond free
		return nil
	}
	next := advice{wording.Do("ask for less, or ask an operator to move it to another store")}
	if copied > 0 {
		next = append(next, wording.Run("or do without its backups", "volume backup "+v.DataName(d)+" --every never"))
	}
	return &Refusal{Code: api.CodeNoFit, Detail: v.DataName(d) + " cannot grow to " + api.Quantity(sizeBytes).Short() + " on its store " + h.Name,
		Causes: wording.Plain(fmt.Sprintf("%s has %s free%s", h.Name, api.Quantity(free).Short(), copySpaceText(space))), Remedies: next}
}

// copySpaceText returns the end of a sentence about what a store has free.
func copySpaceText(bytes int64) string {
	if bytes == 0 {
		return ""
	}
	return ", and must keep " + api.Quantity(bytes).Short() + " free for the copy that a backup reads, because it shares no blocks"
}
