package treecopy

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"

	"vcn/internal/shellquote"
)

const (
	// resumableBytesMin is the size from which a file is resumed after a break. Smaller files begin again.
	resumableBytesMin = 4 << 20
	// chunkBytesMax is how much of a large file is written between two syncs.
	chunkBytesMax = 64 << 20
	// unsyncedBytesMax bounds the tail of a part that a crash can damage: one chunk is synced while the next is written.
	// Only this tail is verified when a copy resumes. If you lower it, change partFormat.
	unsyncedBytesMax = 2 * chunkBytesMax
	// partFormat is part of each partID. Parts and journal entries with another format, which may never have been
	// synced, count as those of another version of the file.
	partFormat = "synced"
)

// partID names the unfinished copy of one version of a file. All versions with the same destination share its first half.
type partID struct{ destination, version string }

func newPartID(destination, source string, version stamp, changed int64) partID {
	return partID{digest(destination), digest(partFormat, source, fmt.Sprint(version.Size, version.Modified, changed))}
}

func (id partID) String() string { return id.destination + id.version }

var errChanged = errors.New("it has changed while it was copied")

// isWholeCopy reports whether a file's first bytes, copied from an offset on, are still of one version. A file may grow
// while it is read in one go, as the output of a job does.
func isWholeCopy(before, after stamp, offset int64) bool {
	return before.sameVersion(after) || offset == 0 && after.Size > before.Size
}

// extent is a range of bytes in a file.
type extent struct{ offset, length int64 }

func (x extent) end() int64 { return x.offset + x.length }

// checksumRequest prints the SHA-256 of a range of a file.
const checksumRequest = `dd if="$file" bs=1M iflag=skip_bytes,count_bytes skip="$offset" count="$length" status=none |
sha256sum | head -c 64
printf '\0'`

// resumeOffset returns how many bytes of a part are known to be right. One of the part and its source is on this
// machine, and the other is on the node. The part's tail counts only if it has the same checksum on both sides, because
// a crash can leave zeros there.
func resumeOffset(shell *nodeShell, here io.ReaderAt, onNode string, partBytes int64) (int64, error) {
	if partBytes == 0 {
		return 0, nil
	}
	synced := max(0, partBytes-unsyncedBytesMax)
	length := partBytes - synced
	shell.start(fmt.Sprintf("file=%s offset=%d length=%d\n%s", shellquote.Quote(onNode), synced, length, checksumRequest), nil)
	sum := sha256.New()
	_, readErr := io.Copy(sum, io.NewSectionReader(here, synced, length))
	var nodeSum string
	_, err := shell.finish(func(text string) error {
		nodeSum = text
		return nil
	})
	if readErr == nil && nodeSum == hex.EncodeToString(sum.Sum(nil)) {
		return partBytes, err
	}
	return synced, err
}
