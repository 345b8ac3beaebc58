package qcow2

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"sync/atomic"

	"golang.org/x/sys/unix"
)

const (
	// growBytes is added to the file at once, as a hole. Its length must be on the disk before a table names a cluster.
	growBytes = 256 << 20
	// runClustersMax bounds the entries that one lookup reads.
	runClustersMax = 512
)

// File is an open overlay. It keeps no table in memory: the page cache does. All methods but Close may be
// called concurrently.
type File struct {
	f, base *os.File
	// durable is f with O_DSYNC. It has a descriptor of its own, so that Sync still hears of each failed write.
	durable *os.File
	l1At    int64
	size    atomic.Int64

	tables sync.RWMutex // guards the entries of the tables, which the kernel may copy in parts

	allocating sync.Mutex
	next, end  int64 // the clusters between are holes that nothing has ever named
}

// Open opens an overlay for reading and writing. It writes nothing before the first change.
func Open(path string) (_ *File, err error) {
	o := &File{}
	defer func() {
		if err != nil {
			_ = o.Close()
			err = fmt.Errorf("open overlay: %w", err)
		}
	}()
	if o.f, err = os.OpenFile(path, os.O_RDWR, 0); err != nil {
		return nil, err
	}
	if o.durable, err = os.OpenFile(path, os.O_RDWR|unix.O_DSYNC, 0); err != nil {
		return nil, err
	}
	if o.base, err = os.Open(BaseOf(path)); err != nil {
		return nil, err
	}
	h, err := readHeader(o.f)
	o.l1At = int64(h.L1At)
	o.size.Store(int64(h.Size))
	return o, err
}

// Close closes the files.
func (o *File) Close() error { return errors.Join(o.f.Close(), o.durable.Close(), o.base.Close()) }

// Size returns the size of the disk, which Grow may have changed.
func (o *File) Size() (int64, error) {
	h, err := readHeader(o.f)
	if err != nil {
		return 0, err
	}
	o.size.Store(int64(h.Size))
	return int64(h.Size), nil
}

// Sync makes every completed write durable.
func (o *File) Sync() error {
	for {
		if err := unix.Fdatasync(int(o.f.Fd())); err != unix.EINTR {
			return err
		}
	}
}

// Extent returns how many bytes from off on are all data, or all a hole that reads as zeroes. The next extent may
// be of the same kind. A copy of the disk leaves the holes out.
func (o *File) Extent(off int64) (n int64, mapped bool, err error) {
	if n = o.size.Load() - off; n <= 0 {
		return 0, false, io.ErrUnexpectedEOF
	}
	switch r, err := o.lookUp(off, n); {
	case err != nil || r.zero:
		return r.n, false, err
	case r.at != 0:
		n, mapped = extentOf(o.f, r.at, r.n)
	default:
		n, mapped = extentOf(o.base, off, r.n)
	}
	return n, mapped, nil
}

// extentOf returns the first extent of a range of a file. Where the file system cannot tell, all is data.
func extentOf(f *os.File, off, n int64) (_ int64, mapped bool) {
	switch data, err := unix.Seek(int(f.Fd()), off, unix.SEEK_DATA); {
	case err != nil:
		return n, err != unix.ENXIO
	case data > off:
		return min(n, data-off), false
	}
	if hole, err := unix.Seek(int(f.Fd()), off, unix.SEEK_HOLE); err == nil && hole > off {
		n = min(n, hole-off)
	}
	return n, true
}

// run is a stretch of the disk that lies in one place: in the overlay at at, as zeroes, or else in the base.
type run struct {
	off, n int64
	at     int64
	zero   bool
}

// each calls do with the runs of a range, in order.
func (o *File) each(off, n int64, do func(run) error) error {
	if off < 0 || off+n > o.size.Load() {
		return io.ErrUnexpectedEOF
	}
	for end := off + n; off < end; {
		r, err := o.lookUp(off, end-off)
		if err == nil {
			err = do(r)
		}
		if err != nil {
			return err
		}
		off += r.n
	}
	return nil
}

// lookUp returns the first run of a range.
func (o *File) lookUp(off, n int64) (run, error) {
	o.tables.RLock()
	defer o.tables.RUnlock()
	r := run{off: off, n: min(n, tableSpan-off%tableSpan)}
	table, err := readWord(o.f, o.l1Entry(off))
	if table &= entryOffset; err != nil || table == 0 {
		return r, err
	}
	within := off % clusterBytes
	entries := make([]byte, 8*min(roundUp(within+r.n, clusterBytes)/clusterBytes, runClustersMax))
	if err := readOrZero(o.f, entries, l2Entry(int64(table), off)); err != nil {
		return r, err
	}
	first, step := binary.BigEndian.Uint64(entries), uint64(0)
	switch {
	case first&entryCompressed != 0:
		return r, fmt.Errorf("%w: it has a compressed cluster", ErrUnsupported)
	case first&entryZero != 0:
		r.zero = true
	case first&entryOffset != 0:
		r.at, step = int64(first&entryOffset)+within, clusterBytes
	}
	count := 1
	for 8*count < len(entries) && binary.BigEndian.Uint64(entries[8*count:]) == first+uint64(count)*step {
		count++
	}
	r.n = min(r.n, int64(count)*clusterBytes-within)
	return r, nil
}

func (o *File) l1Entry(off int64) int64 { return o.l1At + off/tableSpan*8 }
func l2Entry(table, off int64) int64    { return table + off%tableSpan/clusterBytes*8 }

// ReadAt reads all of p, or fails.
func (o *File) ReadAt(p []byte, off int64) (int, error) {
	err := o.each(off, int64(len(p)), func(r run) error {
		switch part := p[r.off-off:][:r.n]; {
		case r.zero:
			clear(part)
			return nil
		case r.at != 0:
			return readOrZero(o.f, part, r.at)
		default:
			return readOrZero(o.base, part, r.off)
		}
	})
	if err != nil {
		return 0, err
	}
	return len(p), nil
}

// WriteAt writes all of p, or fails.
func (o *File) WriteAt(p []byte, off int64) (int, error) {
	err := o.each(off, int64(len(p)), func(r run) error {
		part := p[r.off-off:][:r.n]
		if r.at != 0 {
			_, err := o.f.WriteAt(part, r.at)
			return err
		}
		return byCluster(r, func(off, n int64) error { return o.writeNew(part[off-r.off:][:n], off) })
	})
	if err != nil {
		return 0, err
	}
	return len(p), nil
}

// byCluster calls do with the parts of a run that lie in one cluster.
func byCluster(r run, do func(off, n int64) error) error {
	for off, end := r.off, r.off+r.n; off < end; {
		n := min(end-off, clusterBytes-off%clusterBytes)
		if err := do(off, n); err != nil {
			return err
		}
		off += n
	}
	return nil
}

// writeNew writes into a cluster that the overlay did not have a moment ago.
func (o *File) writeNew(p []byte, off int64) error {
	o.allocating.Lock()
	defer o.allocating.Unlock()
	r, err := o.lookUp(off, int64(len(p)))
	if err != nil {
		return err
	}
	if r.at != 0 { // another write was quicker
		_, err := o.f.WriteAt(p, r.at)
		return err
	}
	at, err := o.allocate()
	if err != nil {
		return err
	}
	if begin := off - off%clusterBytes; r.zero || !o.baseHasData(begin, clusterBytes) {
		_, err = o.f.WriteAt(p, at+off-begin) // until this is on the disk, the hole reads as the cluster did
	} else {
		// The copy is on the disk before a table names it. Else a power cut would take the base's data away.
		cluster := make([]byte, clusterBytes)
		if err = readOrZero(o.base, cluster, begin); err == nil {
			copy(cluster[off-begin:], p)
			_, err = o.durable.WriteAt(cluster, at)
		}
	}
	if err != nil {
		return err
	}
	return o.setEntry(off, uint64(at)|entryCopied)
}

// baseHasData reports whether a range of the base may be anything but zeroes.
func (o *File) baseHasData(off, n int64) bool {
	data, err := unix.Seek(int(o.base.Fd()), off, unix.SEEK_DATA)
	return err != unix.ENXIO && (err != nil || data < off+n)
}

// allocate returns the place of a new cluster, which reads as zeroes. The caller holds o.allocating.
// Reference counts are left to QEMU.
func (o *File) allocate() (int64, error) {
	if o.next == o.end {
		info, err := o.f.Stat()
		if err != nil {
			return 0, err
		}
		next := roundUp(info.Size(), clusterBytes)
		if err := o.f.Truncate(next + growBytes); err != nil {
			return 0, err
		}
		if err := o.markDirty(); err != nil { // it takes the length to the disk, too
			return 0, err
		}
		o.next, o.end = next, next+growBytes
	}
	o.next += clusterBytes
	return o.next - clusterBytes, nil
}

func (o *File) markDirty() error {
	if err := writeWord(o.durable, incompatibleAt, featureDirty); err != nil {
		return err
	}
	return o.durable.Sync()
}

// setEntry says where the cluster of an offset is. The caller holds o.allocating.
func (o *File) setEntry(off int64, entry uint64) error {
	word, err := readWord(o.f, o.l1Entry(off))
	table := int64(word & entryOffset)
	if err == nil && table == 0 {
		table, err = o.allocate()
	}
	if err != nil {
		return err
	}
	o.tables.Lock()
	defer o.tables.Unlock()
	if err := writeWord(o.f, l2Entry(table, off), entry); err != nil || word&entryOffset != 0 {
		return err
	}
	return writeWord(o.f, o.l1Entry(off), uint64(table)|entryCopied)
}

// Zero makes a range read as zeroes, and gives its space back.
func (o *File) Zero(off, n int64, _ bool) error {
	return o.each(off, n, func(r run) error {
		switch {
		case r.at != 0:
			return o.punch(r)
		case r.zero || !o.baseHasData(r.off, r.n):
			return nil
		}
		return byCluster(r, func(off, n int64) error {
			switch {
			case !o.baseHasData(off, n):
				return nil
			case n < clusterBytes:
				return o.writeNew(make([]byte, n), off)
			}
			return o.hide(off)
		})
	})
}

// hide makes a cluster of the base read as zeroes.
func (o *File) hide(off int64) error {
	o.allocating.Lock()
	defer o.allocating.Unlock()
	switch r, err := o.lookUp(off, clusterBytes); {
	case err != nil || r.zero:
		return err
	case r.at != 0:
		return o.punch(r)
	}
	return o.setEntry(off, entryZero)
}

func (o *File) punch(r run) error {
	err := unix.Fallocate(int(o.f.Fd()), unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, r.at, r.n)
	if err == unix.EOPNOTSUPP || err == unix.EINTR {
		_, err = o.f.WriteAt(make([]byte, r.n), r.at)
	}
	return err
}
