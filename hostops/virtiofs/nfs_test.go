//go:build rooted && scenarios

package virtiofs

import (
	"bufio"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/hostops"
	"vcn/hostops/facts"
	"vcn/test/lab"
)

var inLab = flag.Bool("in-lab", false, "this is the lab machine of TestSharesOnNFS")

// quickBoot leaves out what takes most of an emulated server's boot.
const quickBoot = `systemd.unit=labd.service apparmor=0 systemd.condition_needs_update=no systemd.ssh_auto=no
	systemd.mask=networking.service systemd.mask=systemd-journal-flush.service systemd.default_timeout_start_sec=600`

// exportScript mounts /export/NAME at /mnt/NAME by NFS. The client caches no attributes, so the test need not wait for them to expire.
const exportScript = `useradd --system libvirt-qemu
usermod -aG staff daemon
mke2fs -q -t ext4 /dev/disk/by-id/virtio-spare0
mount --mkdir /dev/disk/by-id/virtio-spare0 /export
systemctl start nfs-server
exportfs -o ro,no_subtree_check 127.0.0.1:/export
for name in cached uncached; do
	install -d -m 750 -g staff /export/$name
	echo old >/export/$name/yeast
	cp /bin/busybox /export/$name/echo
	mount --mkdir -t nfs4 -o ro,actimeo=0 127.0.0.1:/export/$name /mnt/$name
done`

// guestScript makes /tmp/initrd, which mounts both shares, and answers each command on its console with one line.
const guestScript = `modprobe kvm_amd || modprobe kvm_intel
mkdir /tmp/guest; cd /tmp/guest; mkdir bin proc cached uncached
cp /bin/busybox bin/sh; ln -s sh bin/mount
cat >init <<'END'
#!/bin/sh
/bin/mount -t proc proc /proc
for name in cached uncached; do mount -t virtiofs -o ro $name /$name; done
echo answer: booted
while read -r line; do echo answer: $(eval "$line" 2>&1); done
END
chmod +x init
find . | busybox cpio -o -H newc >../initrd`

// TestSharesOnNFS runs itself in a lab machine, which has systemd and the kernel's NFS.
func TestSharesOnNFS(t *testing.T) {
	if !*inLab {
		rerunInLab(t)
		return
	}
	runScript(t, exportScript)
	runScript(t, guestScript)
	d := New(Config{Dir: "/run/shares", Shares: map[string]Directory{
		"cached":   {Path: "/mnt/cached", User: "daemon"},
		"uncached": {Path: "/mnt/uncached", User: "daemon", NoCache: true},
	}})
	d.patience = 5 * time.Minute // this host is emulated
	g := bootGuest(t, d)
	t.Run("a node reads and runs files, and cannot write", func(t *testing.T) {
		for name := range d.cfg.Shares {
			g.expect(t, "cd /"+name+"; cat yeast; ./echo runs; touch new", "old runs touch: new: Read-only file system")
		}
	})
	t.Run("without a cache it reads a file whose inode number was used before", func(t *testing.T) {
		reuseInode(t, "uncached")
		g.expect(t, "cat /uncached/mouse", "new")
	})
	t.Run("with a cache it needs the remedy of the manual", func(t *testing.T) {
		reuseInode(t, "cached")
		for range 2 { // the second try comes after the guest's entry has expired
			g.expect(t, "cat /cached/mouse; sleep 2", "cat: can't open '/cached/mouse': Stale file handle")
		}
		g.expect(t, "echo 2 >/proc/sys/vm/drop_caches; sleep 1; cat /cached/mouse", "new")
	})
	t.Run("a server has a scope that stops after the guests", func(t *testing.T) {
		record, _ := d.files(hostops.ShareServer{Node: node, Share: "cached"})
		got := runScript(t, "pid=$(cat "+record+"); ps -o user= $pid; systemctl show -p Slice,Before $(ps -o unit= $pid)")
		for _, want := range []string{"daemon\n", "Slice=machine.slice", "libvirt-guests.service"} {
			if !strings.Contains(got, want) {
				t.Errorf("%q lacks %q", got, want)
			}
		}
		succeeds(t, d.Withdraw(t.Context(), node.Reservation, node.Node))
		await(t, "the scopes to go", func() bool { return !strings.Contains(runScript(t, "systemctl --all --type=scope"), "vcn share") })
	})
}

func rerunInLab(t *testing.T) {
	agent := filepath.Join(t.TempDir(), "labd")
	runScript(t, "CGO_ENABLED=0 go build -ldflags=-w -o "+agent+" vcn/test/lab/labd")
	m := lab.For(t, lab.Config{Name: "nfs", Agent: agent, System: api.OSDebian13, Server: true, Disks: []lab.Disk{{SizeBytes: 64 << 20}},
		Packages: []string{"nfs-kernel-server", "virtiofsd", "qemu-system-x86", "busybox-static", "e2fsprogs"}, KernelArgs: strings.Fields(quickBoot)})
	self, err := os.Executable()
	succeeds(t, err)
	succeeds(t, m.PutFile(t.Context(), self, "/tmp/suite"))
	out, err := m.Command(t.Context(), "/tmp/suite", "-test.v", "-test.timeout=20m", "-test.run="+t.Name(), "-in-lab").CombinedOutput()
	t.Logf("%s", out)
	succeeds(t, err)
}

func runScript(t *testing.T, script string) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "sh", "-ec", script).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return string(out)
}

// reuseInode deletes yeast on the file server, and writes mouse with its inode number. The server may keep yeast open for a moment.
func reuseInode(t *testing.T, share string) {
	t.Helper()
	cd := "cd /export/" + share + "; "
	number := runScript(t, cd+"stat -c %i yeast; rm yeast")
	await(t, "the number to be used again", func() bool { return runScript(t, cd+"rm -f mouse; echo new >mouse; stat -c %i mouse") == number })
	if got := runScript(t, "runuser -u daemon cat /mnt/"+share+"/mouse"); got != "new\n" {
		t.Fatalf("the host reads %q", got)
	}
}

// guest is the console of a machine with guestScript's initrd.
type guest struct {
	in  io.Writer
	out *bufio.Scanner
}

func bootGuest(t *testing.T, d *Driver) guest {
	kernels, err := filepath.Glob("/boot/vmlinuz-*")
	succeeds(t, err)
	args := strings.Fields(`-accel kvm -nodefaults -no-reboot -display none -serial stdio -initrd /tmp/initrd
		-m 192 -object memory-backend-memfd,id=ram,size=192M,share=on -machine memory-backend=ram`)
	args = append(args, "-kernel", kernels[0], "-append", "console=ttyS0 quiet panic=-1 "+facts.EmulatedCmdline(0))
	for name := range d.cfg.Shares {
		share, err := d.Serve(t.Context(), node, name)
		succeeds(t, err)
		args = append(args, "-chardev", "socket,id="+name+",path="+share.Socket, "-device", "vhost-user-fs-pci,chardev="+name+",tag="+name)
	}
	qemu := exec.CommandContext(t.Context(), "qemu-system-x86_64", args...)
	qemu.Stderr = os.Stderr
	in, err1 := qemu.StdinPipe()
	out, err2 := qemu.StdoutPipe()
	succeeds(t, err1, err2, qemu.Start())
	t.Cleanup(func() { _ = qemu.Wait() }) // the end of the test kills it
	g := guest{in, bufio.NewScanner(out)}
	g.readAnswer(t)
	return g
}

func (g guest) readAnswer(t *testing.T) string {
	t.Helper()
	for g.out.Scan() {
		t.Log(g.out.Text())
		if _, answer, ok := strings.Cut(g.out.Text(), "answer:"); ok {
			return strings.TrimSpace(answer)
		}
	}
	t.Fatal("the guest has ended")
	return ""
}

func (g guest) expect(t *testing.T, command, want string) {
	t.Helper()
	_, err := fmt.Fprintln(g.in, command)
	succeeds(t, err)
	if got := g.readAnswer(t); got != want {
		t.Errorf("%s: the guest prints %q, want %q", command, got, want)
	}
}
