package world

import (
	"context"
	"fmt"
	"io"
	"slices"

	"vcn/api"
	"vcn/fsm"
	"vcn/hostops"
	"vcn/hostops/extents"
	"vcn/hostops/fake"
)

// backupKey names a backup by what its host tells the repository.
type backupKey struct {
	project, volume string
	copiedNanos     int64
}

// repository fails the world if a backup is damaged, unless its source was lost.
type repository struct {
	*fake.Repository
	w *World
}

func (r repository) Save(ctx context.Context, b hostops.Backup, content hostops.Content) (string, int64, error) {
	r.w.copied["backup"]++
	source := r.w.sourceOf(b)
	return r.Repository.Save(ctx, b, func(ctx context.Context, to io.WriterAt) error {
		return content(ctx, extents.WriterAt(func(data []byte, at int64) (int, error) {
			if data[len(data)-1] >= 0x80 && !r.w.disks.lost[source] { // the sign of its number of records
				r.w.fail("a backup of %s is damaged", b.Volume)
			}
			return to.WriteAt(data, at)
		}))
	})
}

func (w *World) listBackups(ctx context.Context, project string) (out []api.Backup, err error) {
	all, err := w.repository.List(ctx, project)
	for _, b := range all {
		out = append(out, api.Backup{ID: b.ID, Project: b.Project, Volume: b.Volume, Size: api.Quantity(b.SizeBytes), Time: b.Time, Site: b.Site})
	}
	return out, err
}

func (w *World) sourceOf(b hostops.Backup) string {
	return w.disks.sources[backupKey{b.Project, b.Volume, b.Time.UnixNano()}]
}

func (r repository) Forget(ctx context.Context, b hostops.Backup, keep int) error {
	had, _ := r.List(ctx, "")
	err := r.Repository.Forget(ctx, b, keep)
	has, _ := r.List(ctx, "")
	r.w.must("forget backups", r.w.custody.checkBackups(had, has))
	return err
}

// checkBackups returns an error if a backup has gone, unless its own volume has as many newer ones as its schedule keeps.
func (c *custody) checkBackups(had, has []hostops.Backup) error {
	for _, b := range had {
		if slices.Contains(has, b) {
			continue
		}
		source := c.w.sourceOf(b)
		keep, newer := c.keeps[series{source, fsm.TransferBackup}], 0
		for _, o := range has {
			if c.w.sourceOf(o) == source && !o.Time.Before(b.Time) {
				newer++
			}
		}
		if !b.Scheduled || keep == 0 || newer < keep {
			return fmt.Errorf("a backup of %s (%s) is forgotten: its owner wants to keep %d, and it has %d newer ones", b.Volume, source, keep, newer)
		}
	}
	return nil
}
