package crashfs

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

// From linux/ext4.h.
const (
	ioctlShutdown      = 0x8004587d
	shutdownNoLogFlush = 2
)

// FS is a mounted file system. It is unmounted when the test ends.
type FS struct {
	Dir   string
	t     *testing.T
	image string
}

// New makes and mounts a file system of 256 MiB.
func New(t *testing.T) *FS {
	f := &FS{Dir: t.TempDir(), t: t, image: filepath.Join(t.TempDir(), "image")}
	f.run("mkfs.ext4", "-q", "-b", "4096", f.image, "256M")
	f.mount()
	t.Cleanup(func() { f.run("umount", f.Dir) })
	return f
}

func (f *FS) mount() { f.run("mount", "-o", "loop", f.image, f.Dir) }

func (f *FS) run(program string, args ...string) {
	f.t.Helper()
	if out, err := exec.Command(program, args...).CombinedOutput(); err != nil {
		f.t.Fatalf("%s: %v: %s", program, err, out)
	}
}

// Crash shuts the file system down without a flush of its journal. Each write fails from then on. Any goroutine may call it.
func (f *FS) Crash() {
	dir, err := os.Open(f.Dir)
	if err == nil {
		err = errors.Join(unix.IoctlSetPointerInt(int(dir.Fd()), ioctlShutdown, shutdownNoLogFlush), dir.Close())
	}
	if err != nil {
		f.t.Errorf("shut down %s: %v", f.Dir, err)
	}
}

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
	_ = os.Remove(marker.Name())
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
	if err := marker.Sync(); err != nil {
		f.t.Error(err)
	}
	f.Crash()
}

// Reboot mounts the file system again, which replays its journal. No process may have a file of it open.
func (f *FS) Reboot() {
	f.t.Helper()
	f.run("umount", f.Dir)
	f.mount()
}
