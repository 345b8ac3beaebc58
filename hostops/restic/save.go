package restic

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os/exec"
	"runtime"
	"strconv"
	"sync/atomic"
	"time"

	"vcn/hostops"
	"vcn/hostops/extents"
)

const (
	// rereadEvery is the number of backups within which each piece is read again, even if its version stays the same.
	// So a change that a store has missed does not last.
	rereadEvery = 30
	// readersMax bounds the number of pieces that restic reads at a time. restic 0.14 always reads two.
	readersMax = 8
	// statusIncomplete is restic's exit status if it has stored a snapshot, but has met errors.
	statusIncomplete = 3
)

// Save is hostops.Backups.
func (r Repository) Save(ctx context.Context, b hostops.Backup, disk hostops.DiskReader) (id string, addedBytes int64, err error) {
	var saved summary
	err = r.retryWhileLocked(ctx, func() error {
		parent, run, err := r.lastRun(ctx, b)
		if err == nil {
			saved, err = r.saveDisk(ctx, b, disk, parent, run+1)
		}
		return err
	})
	return saved.ID, saved.AddedBytes, err
}

// lastRun returns the ID and the number of the volume's latest backup in pieces. The ID is empty if there is none.
func (r Repository) lastRun(ctx context.Context, b hostops.Backup) (id string, run int64, err error) {
	earlier, err := r.snapshots(ctx, "--tag", tagOurs+",site="+b.Site+",id="+b.VolumeID)
	for _, s := range earlier {
		if n, _ := strconv.ParseInt(s.tagValues()[tagRun], 10, 64); n > run { // without the tag it is 0
			id, run = s.ID, n
		}
	}
	return id, run, err
}

// filesOf returns a file for each piece, and an empty one that marks the disk's end.
func filesOf(pieces []hostops.Piece, sizeBytes, run int64) []pieceFile {
	files := make([]pieceFile, 0, len(pieces)+1)
	for _, p := range pieces {
		if p.At < sizeBytes { // a store may have rounded the size up
			files = append(files, pieceFile{at: p.At, bytes: min(p.Bytes, sizeBytes-p.At), modified: modificationTime(p, run)})
		}
	}
	return append(files, pieceFile{at: sizeBytes, modified: time.Unix(0, 0)})
}

// modificationTime returns a time that differs from the last run's if restic has to read the piece.
func modificationTime(p hostops.Piece, run int64) time.Time {
	hash := rand.Uint64()
	if p.Version != 0 {
		hash = extents.Digest(p.Version, uint64(run+p.At/extents.WindowBytes)/rereadEvery)
	}
	return time.Unix(0, int64(hash>>4)) // before 2007, because tar warns of times in the future
}

func (r Repository) saveDisk(ctx context.Context, b hostops.Backup, disk hostops.DiskReader, parent string, run int64) (summary, error) {
	files := filesOf(disk.Pieces(), b.SizeBytes, run)
	args := append(backupArgs(b.Time, fmt.Sprintf("%s,%s=%d,%s=%d", tagsOf(b), tagFiles, len(files), tagRun, run)), diskDir, "--ignore-inode")
	if parent != "" {
		args = append(args, "--parent", parent)
	} else {
		args = append(args, "--force") // restic would choose another volume's backup
	}
	cmd, err := r.command(ctx, args...)
	if err != nil {
		return summary{}, err
	}
	cmd.Env = append(cmd.Env, "RESTIC_READ_CONCURRENCY="+strconv.Itoa(min(max(runtime.NumCPU(), 2), readersMax)))
	var out bytes.Buffer
	cmd.Stdout = &out

	// restic would skip a file that it cannot read, and store a snapshot without it. So it is killed first.
	var unreadable atomic.Pointer[error]
	started := make(chan struct{})
	fs := &pieceFS{files: files, disk: disk, failed: func(err error) {
		<-started
		unreadable.CompareAndSwap(nil, &err)
		_ = cmd.Process.Kill() // it may have ended already
	}}
	root, err := fs.mount(r.CacheDir)
	if err != nil {
		return summary{}, err
	}
	defer root.Close()
	cmd.workIn(root)
	if err := start(cmd); err != nil {
		return summary{}, err
	}
	close(started)
	err = explain(cmd, cmd.Wait())
	if cause := unreadable.Load(); cause != nil {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), unlockTime)
		defer cancel()
		return summary{}, errors.Join(*cause, r.unlock(ctx))
	}
	// restic also ends with statusIncomplete after it has read a file again whose data a repair had removed.
	if exit, ok := errors.AsType[*exec.ExitError](err); err != nil && (!ok || exit.ExitCode() != statusIncomplete) {
		return summary{}, err
	}
	saved, unnamed := readSummary(out.Bytes())
	if unnamed != nil {
		return summary{}, errors.Join(err, unnamed)
	}
	if n := saved.New + saved.Changed + saved.Unmodified; n != len(files) {
		return summary{}, errors.Join(fmt.Errorf("restic has saved %d of %d pieces", n, len(files)), err, r.Forget(ctx, []string{saved.ID}))
	}
	return saved, nil
}

func backupArgs(at time.Time, tags string) []string {
	return []string{"backup", "--json", "--quiet", "--host", tagOurs, "--time", at.UTC().Format(time.DateTime), "--tag", tags}
}

// summary is the last message of "restic backup".
type summary struct {
	ID         string `json:"snapshot_id"`
	AddedBytes int64  `json:"data_added"`
	New        int    `json:"files_new"`
	Changed    int    `json:"files_changed"`
	Unmodified int    `json:"files_unmodified"`
}

func readSummary(output []byte) (summary, error) {
	for line := range bytes.Lines(output) {
		var s summary
		if json.Unmarshal(line, &s) == nil && s.ID != "" {
			return s, nil
		}
	}
	return summary{}, fmt.Errorf("restic backup names no snapshot: %.200s", output)
}
