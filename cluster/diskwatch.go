package cluster

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"

	"vcn/internal/durable"
	"vcn/internal/vitals"
)

const (
	// roomLow is the free space under which a host warns. On a small file system it is a tenth of its size.
	roomLow = 1 << 30
	// roomEnough is the free space with which a host that could not write counts as able again. With less
	// it would fail again at once. It is at most what counts as low.
	roomEnough = 32 << 20
	// trialBytes is the size of the file that shows whether a host can write.
	trialBytes = 64 << 10
)

// diskWatch observes the file system of the data directory. It writes only when there is a doubt, so an idle
// host lets its disk rest.
type diskWatch struct {
	dir        string
	unwritable string       // why; empty while the host can write
	room       *vitals.Room // as last told
}

// look sets unwritable, and returns the room if it is low. logFault is why the last write to the log failed.
func (w *diskWatch) look(logFault error) *vitals.Room {
	var fs unix.Statfs_t
	err := unix.Statfs(w.dir, &fs)
	free, size := int64(fs.Bavail)*fs.Bsize, int64(fs.Blocks)*fs.Bsize
	low := min(roomLow, size/10)
	doubt := err != nil || free < low || fs.Flags&unix.ST_RDONLY != 0 || fs.Files > 0 && fs.Ffree == 0 || w.unwritable != ""
	if err = logFault; err == nil && doubt {
		err = w.try()
	}
	switch errno, ok := errors.AsType[syscall.Errno](err); {
	case ok:
		w.unwritable = errno.Error() // without the name of a file, which would be news each time
	case err != nil:
		w.unwritable = err.Error()
	case free >= min(roomEnough, low):
		w.unwritable = ""
	}
	switch {
	case free >= low:
		w.room = nil
	case w.room == nil || free < w.room.FreeBytes*3/4 || free > w.room.FreeBytes*3/2: // less is not worth an advert
		w.room = &vitals.Room{FreeBytes: free, SizeBytes: size}
	}
	return w.room
}

// try writes a file, and removes it.
func (w *diskWatch) try() error {
	path := filepath.Join(w.dir, "write-trial")
	if err := durable.WriteFile(path, make([]byte, trialBytes), 0o600); err != nil {
		return err
	}
	return os.Remove(path)
}
