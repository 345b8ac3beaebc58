package lab

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
)

const (
	xenName = "xen"
	// xenCPU is a model on which Xen's first domain lives, and that libvirt knows.
	xenCPU = "Nehalem"
	// xenHostMiB is the memory of the first domain. The rest is for guests.
	xenHostMiB = 1024
)

// XenStart is the command that starts the daemons of Xen in a machine with Config.Xen. They are off until then.
// Xen's hotplug scripts log without logger: each program takes a tenth of a second here, and libxl kills them after 40 s.
// The first domain gets four times a guest's weight, or a guest that boots starves vcnd until its host counts as dead.
// libvirtd is confined as on a server, with the rule of AppArmor that docs/howto/install.md adds.
const XenStart = `echo 'log() { echo "$0: $*" >&2; }' >/etc/xen/scripts/logging.sh
SYSTEMCTL_SKIP_REDIRECT=1 /etc/init.d/xen start
xl sched-credit2 -d 0 -w 1024
echo '/usr/libexec/xen-qemu-system-i386 PUx,' >>/etc/apparmor.d/local/usr.sbin.libvirtd
apparmor_parser -r /etc/apparmor.d/usr.sbin.libvirtd`

// xenRecipe is that of a lab machine under Xen. The cloud kernel cannot be its first domain.
var xenRecipe = recipe{labScript + "zcat tree/boot/xen-*-amd64.gz >out/" + xenName + "\n",
	slices.Concat([]string{"linux-image-amd64", "apparmor", "xen-system-amd64", "qemu-system-xen", "grub-xen-host", "libvirt-daemon-driver-xen"}, labRecipe.packages[1:])}

// xenArguments returns QEMU's arguments that start Xen, with the machine's kernel as its first domain.
func (m *Machine) xenArguments(kernel string) []string {
	kernel = strings.Replace(kernel, "console=ttyS0", "console=hvc0", 1)
	return []string{"-kernel", filepath.Join(filepath.Dir(m.root.Kernel), xenName),
		"-append", fmt.Sprintf("console=com1 com1=115200 loglvl=warning dom0_mem=%dM,max:%[1]dM bootscrub=off spec-ctrl=no xpti=no", xenHostMiB),
		"-initrd", comma(m.root.Kernel+" "+kernel) + "," + comma(filepath.Join(m.dir, bootInitrd))}
}
