package libvirt

import (
	"errors"
	"net"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

func TestADialWaitsWhileTheBacklogIsFull(t *testing.T) {
	t.Chdir(t.TempDir()) // the path of a socket has to be short
	fd, err := syscall.Socket(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer syscall.Close(fd)
	if err := errors.Join(syscall.Bind(fd, &syscall.SockaddrUnix{Name: "s"}), syscall.Listen(fd, 0)); err != nil {
		t.Fatal(err)
	}
	first, err := net.Dial("unix", "s")
	if err != nil {
		t.Fatal(err)
	}
	defer first.Close()
	synctest.Test(t, func(t *testing.T) {
		if _, err := dialPatiently(t.Context(), "s", backlogPause/2); !errors.Is(err, syscall.EAGAIN) {
			t.Fatalf("while nobody accepts: %v, want EAGAIN", err)
		}
		time.AfterFunc(time.Second, func() { _ = syscall.Listen(fd, 1) })
		c, err := dialPatiently(t.Context(), "s", time.Minute)
		if err != nil {
			t.Fatalf("when there is room after a second: %v", err)
		}
		c.Close()
	})
}
