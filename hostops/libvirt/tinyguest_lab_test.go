//go:build labserver && rooted

package libvirt

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"vcn/hostops"
	"vcn/hostops/facts"
)

// guestPatience is for a guest in an emulated host to say something.
const guestPatience = 10 * time.Minute

// tinyGuests makes three guests. Each prints "booted" on its serial port.
//   - vmlinuz and initrd are this host's kernel and busybox, which runs the lines that come on that port.
//   - bios.raw is a boot sector: mov dx,3f8h; mov si,7c10h; mov cx,7; rep outsb; cli; hlt.
//   - uefi.raw has GRUB.
const tinyGuests = `mkdir -p tree/bin tree/dev tree/proc tree/sys tree/m esp/EFI/BOOT
cp /boot/vmlinuz-* vmlinuz
cp /bin/busybox tree/bin/sh
n=10
for m in $(modprobe -aD virtio_pci virtio_blk virtio_net virtiofs | awk '$1 == "insmod" && !seen[$2]++ {print $2}'); do
	n=$((n + 1))
	case $m in *.xz) busybox xzcat $m ;; *) cat $m ;; esac >tree/m/$n.ko
done
ln -s sh tree/bin/mount
cat >tree/init <<'END'
#!/bin/sh
/bin/mount -t proc proc /proc; mount -t sysfs sys /sys; mount -t devtmpfs dev /dev
for m in /m/*; do insmod $m; done
stty -echo
echo booted
while read -r id line; do echo "<$id>$(eval "$line" 2>&1)</$id>"; done
END
chmod +x tree/init
(cd tree; find . | busybox cpio -o -H newc >../initrd)

printf '\272\370\003\276\020\174\271\007\000\363\156\372\364\0\0\0booted\n' >bios.raw
truncate -s 510 bios.raw; printf '\125\252' >>bios.raw; truncate -s 1M bios.raw

echo 'echo booted' >grub.cfg
grub-mkimage -O x86_64-efi -p / -c grub.cfg -o esp/EFI/BOOT/BOOTX64.EFI echo
mformat -C -f 2880 -i uefi.raw ::
mcopy -s -i uefi.raw esp/EFI ::`

// linux returns a node that boots the tiny Linux.
func (h *host) linux(t *testing.T, d *Driver, node string, cpus int) hostops.DomainSpec {
	s := h.specs(t, d)(node, 1)
	s.CPUs, s.MemoryBytes, s.SeedPath = cpus, 256<<20, h.file(t, 1<<20)
	s.Kernel, s.Initrd, s.Cmdline = filepath.Join(h.dir, "vmlinuz"), filepath.Join(h.dir, "initrd"), facts.EmulatedCmdline(0)
	return s
}

// boot starts a tiny guest, and waits for it. AppArmor and a control group must confine its process.
func (h *host) boot(t *testing.T, d *Driver, s hostops.DomainSpec) {
	t.Helper()
	succeeds(t, d.Ensure(t.Context(), s))
	if got := h.proc(t, s, "attr/current") + h.proc(t, s, "cgroup"); !strings.HasPrefix(got, "libvirt-") || !strings.Contains(got, "(enforce)") || !strings.Contains(got, "/machine") {
		t.Errorf("the guest is not confined: %s", got)
	}
	awaitConsole(t, s, "booted")
}

// proc returns a file of a machine's process.
func (h *host) proc(t *testing.T, s hostops.DomainSpec, name string) string {
	t.Helper()
	pid, err1 := os.ReadFile(filepath.Join(h.dir, "run", "qemu", domainName(s.Reservation, s.Node)+".pid"))
	text, err2 := os.ReadFile(filepath.Join("/proc", strings.TrimSpace(string(pid)), name))
	succeeds(t, err1, err2)
	return string(text)
}

// awaitConsole waits for a text on a node's console, and returns what came before it.
func awaitConsole(t *testing.T, s hostops.DomainSpec, want string) string {
	t.Helper()
	for began := time.Now(); ; time.Sleep(500 * time.Millisecond) {
		text, err := os.ReadFile(s.ConsolePath)
		if before, _, ok := strings.Cut(string(text), want); ok {
			return before
		}
		if err != nil || time.Since(began) > guestPatience || strings.Contains(string(text), "Kernel panic") {
			t.Fatalf("the console lacks %q (%v):\n%s", want, err, text)
		}
	}
}

// prints runs a line in the tiny Linux, and compares the words of its output.
func (h *host) prints(t *testing.T, d *Driver, s hostops.DomainSpec, line, want string) {
	t.Helper()
	port, err := d.OpenSerial(t.Context(), s.Reservation, s.Node)
	succeeds(t, err)
	defer port.Close()
	go io.Copy(io.Discard, port)
	id := h.serial.Add(1)
	_, err = fmt.Fprintln(port, id, line)
	succeeds(t, err)
	_, got, _ := strings.Cut(awaitConsole(t, s, fmt.Sprintf("</%d>", id)), fmt.Sprintf("<%d>", id))
	if got = strings.Join(strings.Fields(got), " "); got != want {
		t.Errorf("%s: the guest prints %q, want %q", line, got, want)
	}
}
