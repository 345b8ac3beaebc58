package treecopy

import (
	"fmt"
	"io/fs"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
)

// part returns the path of the only part in the copy.
func (r *trip) part() string {
	r.t.Helper()
	parts, _ := filepath.Glob(r.to + "/copy/.vcn-*")
	if len(parts) != 1 {
		r.t.Fatalf("the parts are %q, want one", parts)
	}
	return parts[0]
}

func writeAt(t *testing.T, name string, content []byte, offset int64) {
	t.Helper()
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE, 0o644)
	must(t, err)
	_, err = f.WriteAt(content, offset)
	must(t, err, f.Close())
}

func TestAPartWithZerosFromACrashIsNotContinued(t *testing.T) {
	inBothDirections(t, func(t *testing.T, r *trip) {
		for _, zerosAt := range []int64{0, 2 * mib, 4 * mib} { // the last ones make the part as long as the file
			r.write("large", 5*mib, 1)
			r.breakAfter(3 * mib)
			writeAt(t, r.part(), make([]byte, mib), zerosAt)
			r.finish()
			must(t, os.RemoveAll(r.to+"/copy"))
		}
	})
}

// Release 0.6 synced no part, so its zeros can be further from the end than the tail that is verified.
func TestAPartOfRelease06IsBegunAgain(t *testing.T) {
	inBothDirections(t, func(t *testing.T, r *trip) {
		r.writeSparse(0, 3*chunkBytesMax)
		r.breakAfter(mib / 2)
		var stat syscall.Stat_t
		must(t, syscall.Stat(r.from+"/data/sparse", &stat))
		version := digest("data/sparse", fmt.Sprint(stat.Size, stat.Mtim.Nano(), stat.Ctim.Nano()))
		if r.up {
			version = digest(r.from+"/data/sparse", fmt.Sprint(stat.Size, stat.Mtim.Nano(), 0))
		}
		old := r.part()[:len(r.part())-len(version)] + version
		must(t, os.Remove(r.part()), os.WriteFile(old, nil, 0o600), os.Truncate(old, 3*chunkBytesMax))
		r.finishSparse()
		if _, err := os.Stat(old); err == nil {
			t.Error("the old part is still there")
		}
	})
}

// writeSparse makes a file with 1 MiB of data at each offset, and a hole at its end.
func (r *trip) writeSparse(offsets ...int64) {
	name := r.from + "/data/sparse"
	for i, offset := range offsets {
		writeAt(r.t, name, []byte(strings.Repeat(fmt.Sprint(i), mib)), offset)
	}
	must(r.t, os.Truncate(name, offsets[len(offsets)-1]+2*mib))
}

// finishSparse copies the rest of the sparse file, and wants the same content in about as many blocks.
func (r *trip) finishSparse() (carried int64) {
	r.t.Helper()
	carried, report, err := r.run(math.MaxInt64)
	if err != nil || report.Skipped > 0 {
		r.t.Fatal(err, report)
	}
	if out, err := exec.Command("cmp", r.from+"/data/sparse", r.to+"/copy/sparse").CombinedOutput(); err != nil {
		r.t.Errorf("%v: %s", err, out)
	}
	var source, copy syscall.Stat_t
	must(r.t, syscall.Stat(r.from+"/data/sparse", &source), syscall.Stat(r.to+"/copy/sparse", &copy))
	if copy.Blocks > source.Blocks+mib/512 {
		r.t.Errorf("the copy has %d blocks, and its source %d", copy.Blocks, source.Blocks)
	}
	return carried
}

func TestHolesAreNeitherSentNorWritten(t *testing.T) {
	inBothDirections(t, func(t *testing.T, r *trip) {
		r.writeSparse(mib, chunkBytesMax-mib/2, 3*chunkBytesMax)
		if carried := r.finishSparse(); carried > 4*mib {
			t.Errorf("%d bytes were carried for 3 MiB of data", carried)
		}
	})
}

func TestOnlyTheTailOfALongPartIsSentAgainAfterACrash(t *testing.T) {
	inBothDirections(t, func(t *testing.T, r *trip) {
		const tailAt = unsyncedBytesMax + 8*mib
		r.writeSparse(0, 2*mib, 4*mib, tailAt, tailAt+2*mib)
		r.breakAfter(4*mib + mib/2)
		writeAt(t, r.part(), make([]byte, 4096), tailAt)
		wantMax := int64(2*mib + mib/2)
		if !r.up { // a download that resumes gets the holes as zeros
			wantMax += unsyncedBytesMax
		}
		if carried := r.finishSparse(); carried > wantMax {
			t.Errorf("the second run carries %d bytes, want at most %d", carried, wantMax)
		}
	})
}

func TestAnUploadSyncsAllButTheTailOfItsPart(t *testing.T) {
	r := &trip{t: t, up: true, from: plant(t, t.TempDir(), "data/"), to: t.TempDir(), journal: t.TempDir()}
	offsets := []int64{0, chunkBytesMax, 3*chunkBytesMax - mib, 6 * chunkBytesMax}
	r.writeSparse(offsets...)
	// The log has a line for each write. A sync that ends has covered the writes of earlier requests, and maybe no more.
	log := filepath.Join(t.TempDir(), "log")
	wrap(t, "sync", `sleep 0.1; echo synced >>`+log)
	wrap(t, "dd", `echo "$3" >>`+log+`; exec $real "$@"`)
	r.finishSparse()
	text, err := os.ReadFile(log)
	must(t, err)
	var written []int64
	syncs := []int{} // for each write, how many syncs have ended since
	for line := range strings.Lines(string(text)) {
		var offset int64
		if _, err := fmt.Sscanf(line, "seek=%d", &offset); err != nil {
			for i := range syncs {
				syncs[i]++
			}
			continue
		}
		for i, earlier := range written {
			if offset+mib-earlier > unsyncedBytesMax && syncs[i] < 2 { // the first sync may have begun before the write
				t.Errorf("the write at %d comes before the one at %d is synced:\n%s", offset, earlier, text)
			}
		}
		written, syncs = append(written, offset), append(syncs, 0)
	}
	if len(written) != len(offsets) {
		t.Errorf("the writes are at %v, want %v", written, offsets)
	}
}

// watchedFile is a file without content, which notes how far it is synced.
type watchedFile struct {
	t        *testing.T
	mu       sync.Mutex
	size     int64
	unsynced []int64 // the offsets of the writes since the last sync
	syncErr  error
}

func (f *watchedFile) WriteAt(b []byte, offset int64) (int, error) {
	f.mu.Lock()
	f.unsynced = append(f.unsynced, offset)
	f.mu.Unlock()
	return len(b), f.Truncate(offset + int64(len(b)))
}

func (f *watchedFile) Truncate(size int64) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.size = size; len(f.unsynced) > 0 && size-f.unsynced[0] > unsyncedBytesMax {
		f.t.Errorf("the part has %d bytes, and those at %d are not synced", size, f.unsynced[0])
	}
	return nil
}

func (f *watchedFile) Sync() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.syncErr == nil {
		f.unsynced = nil
	}
	return f.syncErr
}

func TestADownloadSyncsAllButTheTailOfItsPart(t *testing.T) {
	data, zeros := []byte(strings.Repeat("x", mib)), make([]byte, mib)
	file := &watchedFile{t: t}
	w := &partWriter{file: file, skipsZeros: true}
	for _, block := range [][]byte{data, zeros, data, zeros} {
		for range 200 {
			_, err := w.Write(block)
			must(t, err)
		}
	}
	if must(t, w.sync()); file.size != 800*mib || len(file.unsynced) > 0 {
		t.Errorf("the part has %d bytes, and %d writes that are not synced", file.size, len(file.unsynced))
	}
	file.syncErr = fs.ErrInvalid
	if _, _ = w.Write(data); w.sync() == nil || file.size != 800*mib {
		t.Errorf("after a sync that has failed, the part has %d bytes", file.size)
	}
}

// Modes do not stop root, so TestCopiesWorkWithoutRoot runs this test too.
func TestReadOnlyFilesOfTheCopyItselfAreReplacedAfterABreak(t *testing.T) {
	inBothDirections(t, func(t *testing.T, r *trip) {
		a, b, then := r.from+"/data/a", r.from+"/data/b", time.Unix(1e9, 0)
		r.write("a", mib, 1)
		r.write("b", mib, 2)
		must(t, os.Chmod(a, 0o444), os.Chmod(b, 0o444))
		r.breakAfter(mib + mib/2)
		must(t, os.Chtimes(a, then, then), os.Chtimes(b, then, then))
		r.finish()
	})
}

func TestAClosedDirectoryGetsItsModeAfterABreak(t *testing.T) {
	inBothDirections(t, func(t *testing.T, r *trip) {
		r.write("deep/a", mib, 1)
		must(t, os.Chmod(r.from+"/data/deep", 0o500))
		r.breakAfter(mib / 2)
		r.finish()
		wantMode(t, r.to+"/copy/deep", fs.ModeDir|0o500)
		must(t, os.Chmod(r.from+"/data/deep", 0o700), os.Chmod(r.to+"/copy/deep", 0o700))
	})
}
