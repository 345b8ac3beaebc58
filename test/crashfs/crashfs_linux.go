package crashfs

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// From linux/ext4.h and linux/fs.h.
const (
	ioctlShutdown      = 0x8004587d
	shutdownNoLogFlush = 2
	ioctlFreeze        = 0xc0045877
	ioctlThaw          = 0xc0045878
)

// stallTime is how long each step of CrashDuringWriteback has to reach the stalled disk. If it is too short for a busy
// machine, the crash only does less harm.
const stallTime = 30 * time.Millisecond

// FS is a mounted file system. It is unmounted when the test ends.
type FS struct {
	Dir   string
	t     *testing.T
	store string // another file system, which has the image. Freezing it stalls the disk.
	image string
}

// New makes and mounts a file system of 64 MiB.
func New(t *testing.T) *FS { return NewOfSize(t, 64<<20) }

// NewOfSize is New for another size. Its image is a sparse file.
func NewOfSize(t *testing.T, bytes int64) *FS {
	f := &FS{Dir: t.TempDir(), t: t, store: t.TempDir()}
	f.image = filepath.Join(f.store, "image")
	f.make(filepath.Join(t.TempDir(), "store"), 2*bytes+2<<30, f.store)
	f.make(f.image, bytes, f.Dir)
	return f
}

func (f *FS) make(image string, bytes int64, dir string) {
	f.run("mkfs.ext4", "-q", "-b", "4096", "-E", "lazy_journal_init", image, fmt.Sprintf("%dK", bytes>>10))
	f.mount(image, dir)
	f.t.Cleanup(func() { f.run("umount", "--lazy", dir) })
}

func (f *FS) mount(image, dir string) { f.run("mount", "-o", "loop,noinit_itable", image, dir) }

func (f *FS) run(program string, args ...string) string {
	f.t.Helper()
	out, err := exec.Command(program, args...).CombinedOutput()
	if err != nil {
		f.t.Fatalf("%s: %v: %s", program, err, out)
	}
	return string(out)
}

func (f *FS) ioctl(dir string, request uint, argument int) {
	file, err := os.Open(dir)
	if err == nil {
		err = errors.Join(unix.IoctlSetPointerInt(int(file.Fd()), request, argument), file.Close())
	}
	if err != nil {
		f.t.Errorf("ioctl %#x of %s: %v", request, dir, err)
	}
}

// Crash shuts the file system down without a flush of its journal. Each write fails from then on. Any goroutine may call it.
func (f *FS) Crash() { f.ioctl(f.Dir, ioctlShutdown, shutdownNoLogFlush) }

// CrashDuringWriteback is Crash at the worst moment. It starts the writeback of all files, and commits the journal while
// that is under way. The journal then has the new sizes of files, but not yet that their blocks were written, so these
// blocks read as zeros afterwards.
func (f *FS) CrashDuringWriteback() {
	marker, err := os.CreateTemp(f.Dir, "commit")
	if err != nil {
		f.t.Error(err)
		return
	}
	defer marker.Close()
	f.ioctl(f.store, ioctlFreeze, 0)
	var stalled sync.WaitGroup
	stalled.Go(f.startWriteback)
	time.Sleep(stallTime)
	stalled.Go(func() {
		if err := errors.Join(os.Remove(marker.Name()), marker.Sync()); err != nil {
			f.t.Error(err)
		}
		f.Crash()
	})
	time.Sleep(stallTime)
	f.ioctl(f.store, ioctlThaw, 0)
	stalled.Wait()
}

func (f *FS) startWriteback() {
	_ = filepath.WalkDir(f.Dir, func(name string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return nil // the test's writer may rename files meanwhile
		}
		if file, err := os.Open(name); err == nil {
			_ = unix.SyncFileRange(int(file.Fd()), 0, 0, unix.SYNC_FILE_RANGE_WRITE)
			file.Close()
		}
		return nil
	})
}

// Reboot mounts the file system again, which replays its journal. No process may have a file of it open.
func (f *FS) Reboot() {
	f.t.Helper()
	f.run("umount", f.Dir)
	// A mount namespace that was made meanwhile keeps the dead file system alive, and mount would return that again.
	if f.run("losetup", "--associated", f.image) != "" {
		f.run("cp", f.image, f.image+".new")
		f.run("mv", f.image+".new", f.image)
	}
	f.mount(f.image, f.Dir)
}
