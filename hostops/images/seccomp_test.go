package images

import (
	"encoding/binary"
	"testing"

	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"
)

func TestTheFilterRefusesUserNamespacesAndKeyrings(t *testing.T) {
	vm, err := bpf.NewVM(syscallFilter())
	if err != nil {
		t.Fatal(err)
	}
	const (
		amd64, i386 = unix.AUDIT_ARCH_X86_64, unix.AUDIT_ARCH_I386
		allowed     = unix.SECCOMP_RET_ALLOW
		refused     = unix.SECCOMP_RET_ERRNO | uint32(unix.EPERM)
		absent      = unix.SECCOMP_RET_ERRNO | uint32(unix.ENOSYS)
	)
	for name, c := range map[string]struct{ arch, number, flags, want uint32 }{
		"write":                    {amd64, unix.SYS_WRITE, unix.CLONE_NEWUSER, allowed},
		"a thread":                 {amd64, unix.SYS_CLONE, unix.CLONE_VM | unix.CLONE_THREAD, allowed},
		"clone a user namespace":   {amd64, unix.SYS_CLONE, unix.CLONE_NEWUSER | unix.CLONE_NEWNS, refused},
		"unshare a user namespace": {amd64, unix.SYS_UNSHARE, unix.CLONE_NEWUSER, refused},
		"clone3":                   {amd64, unix.SYS_CLONE3, 0, absent},
		"add_key":                  {amd64, unix.SYS_ADD_KEY, 0, absent},
		"request_key":              {amd64, unix.SYS_REQUEST_KEY, 0, absent},
		"keyctl":                   {amd64, unix.SYS_KEYCTL, 0, absent},
		"x32 unshare":              {amd64, 1<<30 | unix.SYS_UNSHARE, unix.CLONE_NEWUSER, refused},
		"i386 unshare":             {i386, 310, unix.CLONE_NEWUSER, refused},
		"i386 fadvise64":           {i386, 250, 0, allowed},
		"another processor":        {unix.AUDIT_ARCH_AARCH64, 0, 0, unix.SECCOMP_RET_KILL_PROCESS},
	} {
		// struct seccomp_data up to the first argument, in the byte order that this VM loads.
		call, err := binary.Append(nil, binary.BigEndian, []uint32{c.number, c.arch, 0, 0, c.flags})
		if err != nil {
			t.Fatal(err)
		}
		if got, err := vm.Run(call); err != nil || uint32(got) != c.want {
			t.Errorf("%s: %#x, %v; want %#x", name, got, err, c.want)
		}
	}
}
