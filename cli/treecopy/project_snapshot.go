package treecopy

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"
)

const (
	// copiesBytesMax bounds what is copied for an upload. The smallest files are, because those are what people edit.
	copiesBytesMax = 256 << 20
	// copyAttemptsMax is how often a file is copied that changes meanwhile.
	copyAttemptsMax = 4
	leftoversLife   = 14 * 24 * time.Hour
)

// noPolling spares each file four system calls, with which Go would find out that it cannot be polled.
const noPolling = syscall.O_NONBLOCK

// ErrUnreadable means that a file of a Project cannot be read.
var ErrUnreadable = errors.New("a file cannot be sent")

// RecordUpload notes in the directory what an upload has, and that it is pending. It copies the files, so that an edit
// while the cluster boots does not get into the run. A file that has changed since the scan is recorded as it is now.
func (p *Project) RecordUpload(ctx context.Context, upload string) (err error) {
	defer func() {
		if err != nil {
			ForgetUpload(p.Dir, upload)
		}
	}()
	if err := makeStateDir(p.Dir); err != nil {
		return err
	}
	removeLeftovers(p.Dir)
	record := uploadRecord{Taken: time.Now(), Entries: p.entries}
	if record.Copies, err = p.copyFiles(ctx, statePath(p.Dir, upload+copiesSuffix)); err != nil {
		return err
	}
	if err := writeState(p.Dir, upload+sentSuffix, record); err != nil {
		return err
	}
	return os.WriteFile(statePath(p.Dir, upload+pendingSuffix), nil, 0o666)
}

// removeLeftovers removes what uploads and fetches have left that were broken off long ago.
func removeLeftovers(dir string) {
	entries, _ := os.ReadDir(filepath.Join(dir, stateDir))
	for _, e := range entries {
		isTemporary := filepath.Ext(e.Name()) == copiesSuffix || filepath.Ext(e.Name()) == stagingSuffix
		if info, err := e.Info(); err == nil && isTemporary && time.Since(info.ModTime()) > leftoversLife {
			_ = os.RemoveAll(statePath(dir, e.Name())) // a later run tries again
		}
	}
}

// largestCopy returns the size up to which all files fit into copiesBytesMax.
func (p *Project) largestCopy() int64 {
	if p.Bytes <= copiesBytesMax {
		return copiesBytesMax
	}
	var sizes []int64
	for _, s := range p.entries {
		if s.Mode.IsRegular() {
			sizes = append(sizes, s.Size)
		}
	}
	slices.Sort(sizes)
	room := int64(copiesBytesMax)
	for _, size := range sizes {
		if room -= size; room < 0 {
			return size - 1
		}
	}
	return copiesBytesMax
}

// copyFiles writes the small files one after the other into a file, and returns where each begins. If the disk has no
// room for that, it returns none.
func (p *Project) copyFiles(ctx context.Context, to string) (map[string]int64, error) {
	file, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return nil, err
	}
	out := &errorlessWriter{to: file}
	c := &copier{to: bufio.NewWriterSize(out, 256<<10), largest: p.largestCopy(), offsets: make(map[string]int64, p.Files)}
	for _, name := range p.Names() {
		if !p.entries[name].Mode.IsRegular() {
			continue
		}
		p.entries[name], err = c.record(p.Dir, name, p.entries[name])
		if err = cmp.Or(ctx.Err(), err); err != nil {
			file.Close()
			return nil, fmt.Errorf("%w: %w", ErrUnreadable, err)
		}
	}
	if cmp.Or(c.to.Flush(), out.err, file.Close()) != nil {
		return nil, os.Remove(to)
	}
	return c.offsets, nil
}

// copier writes the copies of an upload.
type copier struct {
	to      *bufio.Writer
	largest int64 // a larger file gets no copy
	written int64
	offsets map[string]int64 // of the copies, by name
}

// record copies a file if it is small enough, and returns the stamp of the version that the upload has. expected is the
// stamp from the scan. If the file has another stamp after the copy, the copy is made again.
func (c *copier) record(dir, name string, expected stamp) (stamp, error) {
	file, err := os.OpenFile(filepath.Join(dir, name), os.O_RDONLY|noPolling, 0)
	if err != nil {
		return stamp{}, err
	}
	defer file.Close()
	for range copyAttemptsMax {
		start := c.written
		if expected.Size <= c.largest {
			count, err := io.Copy(c.to, io.NewSectionReader(file, 0, expected.Size))
			if c.written += count; err != nil {
				return stamp{}, err
			}
		}
		info, err := file.Stat()
		if err != nil {
			return stamp{}, err
		}
		if now := stampOf(info); !expected.sameVersion(now) {
			expected = now
			continue
		}
		if c.written-start == expected.Size {
			c.offsets[name] = start
		}
		return expected, nil
	}
	return stamp{}, fmt.Errorf("%s keeps changing while it is read", name)
}

// errorlessWriter keeps the first error to itself, so that those of its source can be told apart.
type errorlessWriter struct {
	to  io.Writer
	err error
}

func (w *errorlessWriter) Write(b []byte) (int, error) {
	if w.err == nil {
		_, w.err = w.to.Write(b)
	}
	return len(b), nil
}
