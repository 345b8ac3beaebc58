package restic

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"

	"vcn/hostops"
	"vcn/hostops/extents"
)

// dumpReader writes a disk from the output of "restic dump".
type dumpReader func(ctx context.Context, dst io.WriterAt, dump io.Reader, sizeBytes int64) error

// formatOf returns the path of the disk in a snapshot, and the function that reads its dump.
func formatOf(s snapshot) (path string, read dumpReader) {
	want, inPieces := s.tagValues()[tagFiles]
	unarchive := func(ctx context.Context, dst io.WriterAt, dump io.Reader, sizeBytes int64) error {
		files, err := extents.Unarchive(ctx, dst, dump, sizeBytes)
		if err == nil && inPieces && strconv.Itoa(files) != want { // a missing file would pass for a hole
			err = fmt.Errorf("backup %.8s has %d of its %s files, and %w; restore another one", s.ID, files, want, hostops.ErrDamaged)
		}
		return err
	}
	switch {
	case inPieces:
		return "/" + diskDir, unarchive
	case slices.Contains(s.Tags, tagSparse):
		return "/disk.tar", unarchive
	}
	return "/disk.raw", extents.Sparsify
}

// Load is hostops.Backups.
func (r Repository) Load(ctx context.Context, id string, w io.WriterAt) error {
	found, err := r.snapshots(ctx, "--", id)
	if err != nil {
		return err
	}
	backups := backupsAmong(found)
	if len(found) != 1 || len(backups) != 1 {
		return fmt.Errorf("backup %s: %w", id, hostops.ErrNotFound)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	path, read := formatOf(found[0])
	cmd, err := r.command(ctx, "dump", "--no-lock", found[0].ID, path)
	if err != nil {
		return err
	}
	dump, err := cmd.StdoutPipe()
	if err == nil {
		err = start(cmd)
	}
	if err != nil {
		return err
	}
	if err = read(ctx, w, dump, backups[0].SizeBytes); err != nil {
		cancel()
	}
	ended := explain(cmd, cmd.Wait())
	if errors.Is(ended, errKilled) { // that is also why its output ends early
		return ended
	}
	if failed, ok := errors.AsType[*failure](ended); ok && saysUnreadable.MatchString(failed.stderr) {
		return fmt.Errorf("backup %.8s %w; restore another one, and tell an operator. restic says: %s", id, hostops.ErrDamaged, failed.said)
	}
	return errors.Join(err, ended)
}
