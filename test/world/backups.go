package world

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm/model"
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

func (r repository) Save(ctx context.Context, b hostops.Backup, disk hostops.DiskReader) (string, int64, error) {
	r.w.copied["backup"]++
	var records [8]byte
	if _, err := disk.ReadAt(records[:], 0); err != nil {
		return "", 0, err
	}
	if int64(binary.LittleEndian.Uint64(records[:])) < 0 && !r.w.disks.lost[r.w.sourceOf(b)] {
		r.w.fail("a backup of %s is damaged", b.Volume)
	}
	return r.Repository.Save(ctx, b, disk)
}

func (r repository) Load(ctx context.Context, id string, to io.WriterAt) error {
	if id == r.w.damagedBackup {
		return errors.New("a pack of the backup is damaged")
	}
	return r.Repository.Load(ctx, id, to)
}

func (w *World) listBackups(ctx context.Context, project string) (out []api.Backup, err error) {
	if w.repositoryAway {
		return nil, errors.New("the repository does not answer")
	}
	all, err := w.repository.List(ctx, project)
	for _, b := range all {
		out = append(out, api.Backup{ID: b.ID, Project: b.Project, Volume: b.Volume, Size: api.Quantity(b.SizeBytes), Time: b.Time, Site: b.Site,
			VolumeID: b.VolumeID, Scheduled: b.Scheduled})
		if !b.KeptUntil.IsZero() {
			out[len(out)-1].KeptUntil = &b.KeptUntil
		}
	}
	if w.tamper.backups != nil {
		w.tamper.backups(out)
	}
	return out, err
}

func (w *World) checkRepository(ctx context.Context, part, parts int, suspects []string) (*model.RepositoryDamage, error) {
	found, err := w.repository.Check(ctx, hostops.CheckSpec{Part: part, Parts: parts, Suspects: suspects})
	if found.Cause == "" {
		return nil, err
	}
	return new(model.RepositoryDamage(found)), err
}

func (w *World) sourceOf(b hostops.Backup) string {
	return w.disks.sources[backupKey{b.Project, b.Volume, b.Time.UnixNano()}]
}

func (w *World) forgetBackups(ctx context.Context, ids []string) error {
	actorOf(ctx).wait(w.some(time.Second), "forget backups")
	had, _ := w.repository.List(ctx, "")
	err := w.repository.Forget(ctx, ids)
	has, _ := w.repository.List(ctx, "")
	w.must("forget backups", w.custody.checkBackups(had, has))
	return err
}

// backedUp reports whether the repository has a backup of a volume with so many records.
func (w *World) backedUp(id string, records int64) (has bool) {
	all, _ := w.repository.List(context.Background(), "")
	for _, b := range all {
		_ = w.repository.Load(context.Background(), b.ID, extents.WriterAt(func(data []byte, _ int64) (int, error) {
			has = has || w.sourceOf(b) == id && int64(binary.LittleEndian.Uint64(data)) >= records
			return len(data), nil
		}))
	}
	return has
}

// checkBackups returns an error if a backup was forgotten that its owner could count on.
func (c *custody) checkBackups(had, has []hostops.Backup) error {
	for _, b := range had {
		if slices.Contains(has, b) {
			continue
		}
		if err := c.mayForget(b, has); err != nil {
			return fmt.Errorf("a backup of %s (%s) is forgotten: %w", b.Volume, c.first(c.w.sourceOf(b)), err)
		}
	}
	return nil
}

// mayForget returns an error unless a backup's retention is over, and either its schedule has enough newer ones or its
// volume is deleted.
func (c *custody) mayForget(b hostops.Backup, has []hostops.Backup) error {
	source, newer := c.first(c.w.sourceOf(b)), 0
	for _, o := range has {
		if c.first(c.w.sourceOf(o)) == source && !o.Time.Before(b.Time) {
			newer++
		}
	}
	keep, scheduled := c.keeps[series{source, model.TransferBackup}]
	retention, promised := c.backupRetention[backupKey{b.Project, b.Volume, b.Time.UnixNano()}]
	existed, deleted := c.deletedAfter(source)
	switch {
	case !b.Scheduled:
		return errors.New("it was made by hand")
	case promised && !c.w.expired(b.Time, b.Time.Add(retention)):
		return fmt.Errorf("it is %s old, and was to stay for %s", time.Since(b.Time), retention)
	case scheduled && newer >= max(keep, 1):
		return nil
	case !promised || !deleted:
		return fmt.Errorf("its owner wants to keep %d, and it has %d newer ones", keep, newer)
	case newer == 0 && !c.w.expired(b.Time, existed.Add(lastBackupStays)):
		return fmt.Errorf("it is the last one, and its volume existed %s ago", time.Since(existed))
	}
	return nil
}
