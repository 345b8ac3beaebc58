package images

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/klauspost/compress/zstd"

	"vcn/internal/durable"
	"vcn/rolls"
)

// Names of the files that BuildHost makes.
const (
	HostRoot    = "root.img"      // an ext4 file system
	HostKernel  = "vmlinuz"       // the kernel, which also starts the installation
	HostDrivers = "drivers.cpio"  // drivers of disks and cards with their firmware, compressed: a part of an initrd
	HostUEFI    = "grub.efi"      // GRUB for UEFI; see HostUEFIConfig
	HostBIOS    = "lpxelinux.0"   // a loader for BIOS
	HostBIOSLib = "ldlinux.c32"   // what it loads first
	hostBoot    = "/var/lib/boot" // where the loaders are made in the tree
)

// HostUEFIServer is in HostUEFI where the address and port of the server of its configuration
// are to be written, filled with spaces.
const HostUEFIServer = "@SERVER@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@"

// hostPackages are those of every host, beside what vcn's package needs. The last two are loaders for
// machines that are installed, and do not stay.
var hostPackages = []string{
	"linux-image-amd64", "initramfs-tools", "zstd", "grub-pc-bin", "grub-efi-amd64-bin", "grub-efi-amd64-signed", "grub2-common", "shim-signed", "dosfstools",
	"systemd-sysv", "udev", "dbus", "libpam-systemd", "systemd-timesyncd", "kmod", "procps", "less", "nano", "openssh-server", "iputils-ping",
	"pxelinux", "syslinux-common",
}

// hostDrivers are the directories of drivers that a machine may need to reach its card and its disks, and
// the file systems of an installed host.
var hostDrivers = []string{
	"drivers/net/ethernet/", "drivers/net/virtio_net", "drivers/net/vmxnet3/", "drivers/virtio/", "drivers/block/virtio_blk", "drivers/ata/", "drivers/nvme/host/", "drivers/scsi/",
	"drivers/message/fusion/", "drivers/pci/controller/", "drivers/net/phy/", "drivers/net/mdio/", "crypto/crc32", "arch/x86/crypto/crc32", "fs/ext4/", "fs/fat/", "fs/nls/", "fs/efivarfs/",
}

// HostSpec says what a host's own disk shall hold.
type HostSpec struct {
	System   rolls.System
	Package  string   // the file of vcn's Debian package
	Packages []string // more Debian packages, such as firmware
}

// NewHostSystem returns the system of hosts that this one makes: its own, or else the newest.
func NewHostSystem() rolls.System {
	if s, known := HostSystem(); known {
		return s
	}
	return slices.Max(rolls.Systems())
}

// BuildHost makes, in a new directory, what a machine is installed from: a Debian system with vcn, and
// what boots the machine before that. It needs root and takes some minutes. The system has no keys and
// no identity.
func (s *Store) BuildHost(ctx context.Context, spec HostSpec, dir string, progress func(string)) (err error) {
	if os.Geteuid() != 0 {
		return fmt.Errorf("build the image of hosts: %w", ErrNotRoot)
	}
	if err := checkTools(exec.LookPath); err != nil {
		return fmt.Errorf("build the image of hosts: %w", err)
	}
	unlock, err := lockDir(ctx, s.cfg.CacheDir, func() { progress("waiting for another build to end") })
	if err != nil {
		return err
	}
	defer unlock()
	b := &builder{store: s, progress: progress, started: time.Now(), out: dir}
	b.recipe.Appliance, b.recipe.System = "host", spec.System
	if b.work, err = os.MkdirTemp(s.cfg.CacheDir, workPrefix); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, b.sandbox.close(), os.RemoveAll(b.work)) }()
	if err := b.confine(ctx); err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	for _, f := range []func(context.Context, HostSpec) error{b.hostTree, b.hostSystem, b.hostBoot, b.hostDisk} {
		if err := f(ctx, spec); err != nil {
			return fmt.Errorf("build the image of hosts: %w", err)
		}
	}
	return nil
}

// hostTree installs everything but vcn itself.
func (b *builder) hostTree(ctx context.Context, spec HostSpec) (err error) {
	b.say("resolving packages")
	out, err := exec.CommandContext(ctx, "dpkg-deb", "--field", spec.Package, "Depends").Output()
	if err != nil {
		return fmt.Errorf("%w: read what %s depends on: %v", ErrBuild, spec.Package, err)
	}
	names := slices.Concat(hostPackages, spec.Packages)
	for dep := range strings.SplitSeq(string(out), ",") {
		names = append(names, strings.Fields(dep)[0])
	}
	if err := b.openPool(ctx); err != nil {
		return err
	}
	names = append(names, b.offeredFirmware(ctx)...)
	if b.basePackages, err = b.pool.resolve(ctx, names); err != nil {
		return err
	}
	b.lock.Packages, b.baseRepo = b.basePackages, b.repo()
	if err := b.gather(ctx, b.pool, names, b.basePackages, b.repo()); err != nil {
		return err
	}
	return b.baseTree(ctx)
}

// hostScript installs vcn from the standard input, makes the loaders, and takes out what is one
// machine's own. Its ssh key is made at the first boot: only
// one kind, since an RSA key takes a slow machine a minute.
const hostScript = `set -eu
cat >/tmp/vcn.deb
printf '#!/bin/sh\nexit 101\n' >/usr/sbin/policy-rc.d
chmod 755 /usr/sbin/policy-rc.d
rm -f /etc/dpkg/dpkg.cfg.d/99mmdebstrap # from here on packages bring their manuals, and are written safely
dpkg -i /tmp/vcn.deb
amd=/etc/default/amd64-microcode # by default the initrd gets it only if the host that builds has AMD's processor
if [ -e $amd ]; then
	mv $amd /tmp/amd
	echo AMD64UCODE_INITRAMFS=early >$amd
	update-initramfs -u
	mv /tmp/amd $amd
fi
mkdir ` + hostBoot + `
cd ` + hostBoot + `
cp /usr/lib/PXELINUX/` + HostBIOS + ` /usr/lib/syslinux/modules/bios/` + HostBIOSLib + ` .
printf 'set server=%s\nconfigfile (http,$server)/grub/$net_default_mac\n' '` + HostUEFIServer + `' >/tmp/early.cfg
grub-mkimage -O x86_64-efi -p / -c /tmp/early.cfg -o ` + HostUEFI + ` normal configfile linux efinet net http tftp echo sleep reboot test minicmd
dpkg --purge pxelinux syslinux-common
rm /usr/sbin/policy-rc.d
cat >/etc/systemd/system/ssh-keys.service <<'E'
[Unit]
Description=ssh host key of this machine
Before=ssh.service
ConditionPathExists=!/etc/ssh/ssh_host_ed25519_key

[Service]
Type=oneshot
ExecStart=/usr/bin/ssh-keygen -q -t ed25519 -N "" -f /etc/ssh/ssh_host_ed25519_key

[Install]
WantedBy=multi-user.target
E
systemctl -q enable ssh-keys.service systemd-networkd.service
printf '%s\n' "$@" >/etc/apt/sources.list
rm -f /etc/ssh/ssh_host_* /var/lib/systemd/random-seed /var/lib/dbus/machine-id /etc/hostname /etc/resolv.conf
echo GenerateName=yes >/etc/iscsi/initiatorname.iscsi
rm -f /etc/passwd- /etc/group- /etc/shadow- /etc/gshadow-
: >/etc/machine-id
rm -rf /var/lib/apt/lists/* /var/cache/apt/*.bin /var/cache/debconf/*-old /var/log/apt /var/log/dpkg.log /var/log/alternatives.log /var/log/bootstrap.log
keys=$(grep -rlsI -e 'PRIVATE KEY-----' /etc /root /home /var/lib || :)
[ -z "$keys" ] || { echo "a package left a private key in the image: $keys"; exit 1; }
`

func (b *builder) hostSystem(ctx context.Context, spec HostSpec) error {
	b.say("installing vcn")
	deb, err := os.ReadFile(spec.Package)
	if err != nil {
		return err
	}
	sources, err := b.hostSources(ctx)
	if err != nil {
		return err
	}
	_, err = b.tree.inside(ctx, step{name: "install vcn", args: append([]string{"sh", "-c", hostScript, "sh"}, sources...), stdin: bytes.NewReader(deb)})
	return err
}

// hostSources returns the sources of the image for the new host's apt, without those that have a password or are files here.
func (b *builder) hostSources(ctx context.Context) ([]string, error) {
	o := b.store.cfg.origin(b.recipe.System)
	if o.hosts() {
		lines, err := Sources(ctx)
		return rolls.SourcesFor(lines, o.system), err
	}
	lines, err := o.lines(ctx)
	return slices.DeleteFunc(lines, func(l string) bool { return strings.Contains(l, "@") || !strings.Contains(l, " http") }), err
}

// hostBoot takes out the kernel and the loaders, and packs the drivers.
func (b *builder) hostBoot(ctx context.Context, _ HostSpec) error {
	b.say("packing drivers")
	mods := filepath.Join(b.work, "modules")
	if err := os.Mkdir(mods, 0o755); err != nil {
		return err
	}
	env := []string{"OUT=" + b.out, "MODS=" + mods, "BOOT=" + hostBoot}
	const take = `mv "$ROOT$BOOT"/* "$OUT/"; rmdir "$ROOT$BOOT"
cp "$ROOT"/boot/vmlinuz-* "$OUT/` + HostKernel + `"
cd "$ROOT"/usr/lib/modules/*; cp modules.dep modules.builtin modules.alias "$MODS/"`
	if _, err := b.tree.merged(ctx, step{name: "take out the kernel", script: take, env: env}); err != nil {
		return err
	}
	dep, err := os.ReadFile(filepath.Join(mods, "modules.dep"))
	if err != nil {
		return err
	}
	files, err := driverFiles(string(dep))
	if err != nil {
		return fmt.Errorf("%w: %v", ErrBuild, err)
	}
	if _, err := b.tree.merged(ctx, step{name: "take out drivers", script: `cd "$ROOT"/usr/lib/modules/*` + "\n" + copyModules, args: files, env: env}); err != nil {
		return err
	}
	for i, f := range files {
		files[i] = plainModule(f)
	}
	firmware, err := firmwareOf(mods, files)
	if err != nil {
		return err
	}
	if _, err := b.tree.merged(ctx, step{name: "take out firmware", script: copyFirmware, args: firmware, env: env}); err != nil {
		return err
	}
	return packDrivers(mods, files, filepath.Join(b.out, HostDrivers))
}

// driverFiles returns those of a modules.dep that a machine may need, each after what it needs.
func driverFiles(dep string) ([]string, error) {
	m, err := parseModules(dep, "")
	if err != nil {
		return nil, err
	}
	var want []string
	for name, p := range m.path {
		if slices.ContainsFunc(hostDrivers, func(d string) bool { return strings.HasPrefix(p, "kernel/"+d) }) {
			want = append(want, name)
		}
	}
	slices.Sort(want)
	return m.order(want)
}

// packDrivers makes a part of an initrd: m/ has the drivers, modules their order, modules.alias
// which device wants which, and lib/firmware their firmware.
func packDrivers(dir string, files []string, out string) error {
	alias, err := os.ReadFile(filepath.Join(dir, "modules.alias"))
	if err != nil {
		return err
	}
	dep, err := os.ReadFile(filepath.Join(dir, "modules.dep"))
	if err != nil {
		return err
	}
	members := []InitrdFile{{Name: "m", Mode: 0o755, Dir: true}, {Name: "modules.alias", Mode: 0o644, Data: alias}, {Name: "modules.dep", Mode: 0o644, Data: dep}}
	for _, f := range files {
		data, err := os.ReadFile(filepath.Join(dir, f))
		if err != nil {
			return err
		}
		members = append(members, InitrdFile{Name: "m/" + f, Mode: 0o644, Data: data})
	}
	firmware, err := firmwareMembers(dir)
	if err != nil {
		return err
	}
	members = append(members, firmware...)
	var buf bytes.Buffer
	z, err := zstd.NewWriter(&buf, zstd.WithEncoderLevel(zstd.SpeedBestCompression))
	if err != nil {
		return err
	}
	if err := errors.Join(WriteInitrd(z, members), z.Close()); err != nil {
		return err
	}
	return durable.WriteFile(out, buf.Bytes(), 0o644)
}

// hostDiskScript makes a file system with little room: the host grows it at its first boot. With a seed
// of its own for checksums, its UUID can be changed while it is mounted.
const hostDiskScript = `mb=$(($(du -sxm "$ROOT" | cut -f1) * 5 / 4 + 256))
mke2fs -q -F -t ext4 -L vcn-host -b 4096 -I 256 -J size=64 -m 1 \
	-O none,has_journal,ext_attr,resize_inode,dir_index,filetype,extent,64bit,flex_bg,sparse_super,large_file,huge_file,dir_nlink,extra_isize,metadata_csum,metadata_csum_seed \
	-d "$ROOT" "$OUT/` + HostRoot + `" "${mb}M"
sync "$OUT"/*
`

func (b *builder) hostDisk(ctx context.Context, _ HostSpec) error {
	b.say("packing the root disk")
	_, err := b.tree.merged(ctx, step{name: "pack the root disk", script: hostDiskScript, env: []string{"OUT=" + b.out, "MKE2FS_CONFIG=/dev/null"}})
	return err
}
