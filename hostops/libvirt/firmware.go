package libvirt

import (
	"fmt"
	"os"

	"libvirt.org/go/libvirtxml"
)

// firmware maps the windows of large cards above 4 GiB, in proportion to the processor's address width. As a
// ROM it keeps no variables, so a node has no further file.
const firmware = "/usr/share/ovmf/OVMF.fd"

// CheckFirmware returns an error if no machine can boot by UEFI on this host.
func CheckFirmware() error {
	if _, err := os.Stat(firmware); err != nil {
		return fmt.Errorf("%w: nodes with devices or UEFI need that firmware: install the package ovmf", err)
	}
	return nil
}

// withFirmware gives a machine UEFI if it needs that, and a display if it boots by its disk's loader. Nobody sees
// the display, but the GRUB of Debian 13's cloud image loads no kernel without one.
func withFirmware(d *libvirtxml.Domain, in input) error {
	if in.UEFI || len(in.Devices) > 0 {
		d.OS.Loader = &libvirtxml.DomainLoader{Path: firmware, Readonly: "yes", Type: "rom"}
	}
	if in.Kernel == "" && source(in, in.Disk, "") != nil {
		d.Devices.Videos = []libvirtxml.DomainVideo{{Model: libvirtxml.DomainVideoModel{Type: "vga"}}}
	}
	return nil
}
