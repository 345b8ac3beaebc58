package node

import (
	"errors"
	"io"
	"os"
	"syscall"
	"time"
)

// ErrBusy says that another process has held a lock for too long.
var ErrBusy = errors.New("another change is still going on")

const lockRetryEvery = 100 * time.Millisecond

// Lock takes the flock(2) of a file, which it makes if needed. Closing the result releases the lock.
func (n Node) Lock(name string, timeout time.Duration) (io.Closer, error) {
	return n.lock(name, timeout, func(f *os.File) error {
		return syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	})
}

// LockPasswd takes the lock of lckpwdf(3), as useradd and passwd do.
func (n Node) LockPasswd() (io.Closer, error) {
	return n.lock("/etc/.pwd.lock", 15*time.Second, func(f *os.File) error {
		return syscall.FcntlFlock(f.Fd(), syscall.F_SETLK, &syscall.Flock_t{Type: syscall.F_WRLCK})
	})
}

func (n Node) lock(name string, timeout time.Duration, tryLock func(*os.File) error) (io.Closer, error) {
	// Whoever can read the file can hold its lock.
	f, err := openWithParents(n.Path(name), func(path string) (*os.File, error) {
		return os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o600)
	})
	if err != nil {
		return nil, err
	}
	deadline := time.Now().Add(timeout)
	for err = tryLock(f); err == syscall.EAGAIN; err = tryLock(f) {
		if time.Now().After(deadline) {
			err = ErrBusy
			break
		}
		time.Sleep(lockRetryEvery)
	}
	if err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}
