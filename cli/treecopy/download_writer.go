package treecopy

import (
	"bytes"
	"cmp"
)

// holeBytesMin is the block size of the usual file systems. Fewer zeros cannot make a hole.
const holeBytesMin = 4096

var zeroBlock [holeBytesMin]byte

// partWriter writes a part on this machine from an offset on. It syncs in the background, so that no more than the last
// unsyncedBytesMax bytes of the part are missing on the disk at any time.
type partWriter struct {
	file interface {
		WriteAt([]byte, int64) (int, error)
		Truncate(int64) error
		Sync() error
	}
	skipsZeros bool  // blocks of zeros become holes
	offset     int64 // of the next byte
	synced     int64 // the part is on the disk up to this offset
	syncing    chan error
	syncingTo  int64
	err        error // the first failure of the file
}

// Write takes at most chunkBytesMax bytes at once.
func (w *partWriter) Write(b []byte) (int, error) {
	for rest := b; len(rest) > 0 && w.err == nil; {
		length, isHole := len(rest), false
		if w.skipsZeros {
			length, isHole = firstRun(rest, w.offset)
		}
		if !isHole && w.limitUnsynced(w.offset+int64(length)) == nil {
			_, w.err = w.file.WriteAt(rest[:length], w.offset)
		}
		rest, w.offset = rest[length:], w.offset+int64(length)
	}
	if w.err != nil {
		return 0, w.err
	}
	return len(b), nil
}

// firstRun returns the length of the first blocks of b that are all zeros, or all not. b is at an offset of its file.
func firstRun(b []byte, offset int64) (length int, isZeros bool) {
	for length < len(b) {
		size := min(holeBytesMin-int((offset+int64(length))%holeBytesMin), len(b)-length)
		blockIsZeros := bytes.Equal(b[length:length+size], zeroBlock[:size])
		if length > 0 && blockIsZeros != isZeros {
			break
		}
		length, isZeros = length+size, blockIsZeros
	}
	return length, isZeros
}

// limitUnsynced starts a sync after each chunk, and waits until the part may grow to a size.
func (w *partWriter) limitUnsynced(size int64) error {
	for w.err == nil && size-w.synced > chunkBytesMax {
		if w.syncing == nil {
			done := make(chan error, 1)
			w.syncing, w.syncingTo = done, w.offset
			go func() { done <- w.file.Sync() }()
		}
		if size-w.synced <= unsyncedBytesMax {
			break
		}
		w.awaitSync()
	}
	return w.err
}

func (w *partWriter) awaitSync() {
	if w.syncing == nil {
		return
	}
	err := <-w.syncing
	w.syncing = nil
	w.noteSync(w.syncingTo, err)
}

// noteSync takes the result of a sync up to an offset. After a failure it drops the unsynced bytes, because they could
// still be read from the cache and pass for verified.
func (w *partWriter) noteSync(offset int64, err error) {
	if err != nil {
		_ = w.file.Truncate(w.synced)
		w.err = cmp.Or(w.err, err)
		return
	}
	w.synced = offset
}

// end adds the hole at the end of the part, if there is one, and waits for the sync in the background.
func (w *partWriter) end() error {
	if w.skipsZeros && w.limitUnsynced(w.offset) == nil {
		w.err = w.file.Truncate(w.offset)
	}
	w.awaitSync()
	return w.err
}

// sync ends the part, and makes all of it durable.
func (w *partWriter) sync() error {
	if w.end() == nil {
		w.noteSync(w.offset, w.file.Sync())
	}
	return w.err
}
