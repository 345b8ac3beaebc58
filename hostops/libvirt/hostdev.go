package libvirt

import (
	"fmt"

	"libvirt.org/go/libvirtxml"

	"vcn/hostops"
	"vcn/hostops/facts"
)

// seedSerial is the serial number by which vcn-init finds a seed that is no CD-ROM.
const seedSerial = "vcn-seed"

// withDevices makes a machine with devices one with PCI Express. Each device has a port of its own, at the
// address that hostops.DevicePort names.
func withDevices(d *libvirtxml.Domain, in input) error {
	if len(in.Devices) == 0 {
		return nil
	}
	d.OS.Type.Machine = "q35"
	if in.accel == facts.KVM {
		d.CPU.MaxPhysAddr = &libvirtxml.DomainCPUMaxPhysAddr{Mode: "passthrough"}
	}
	d.Devices.Controllers = append(d.Devices.Controllers, libvirtxml.DomainController{Type: "pci", Index: new(uint(0)), Model: "pcie-root"})
	for i, functions := range in.Devices {
		bus := uint(i + 1)
		d.Devices.Controllers = append(d.Devices.Controllers, libvirtxml.DomainController{
			Type: "pci", Index: &bus, Model: "pcie-root-port", Address: &libvirtxml.DomainAddress{PCI: pciAddress(0, 0, uint(hostops.DevicePortSlot(i)), 0)},
			PCI: &libvirtxml.DomainControllerPCI{Target: &libvirtxml.DomainControllerPCITarget{Hotplug: "off"}},
		})
		for k, address := range functions {
			var domain, hostBus, slot, function uint
			if _, err := fmt.Sscanf(address, "%x:%x:%x.%x", &domain, &hostBus, &slot, &function); err != nil {
				return fmt.Errorf("device %q: %w", address, hostops.ErrInvalid)
			}
			inGuest := pciAddress(0, bus, 0, uint(k))
			if k == 0 && len(functions) > 1 {
				inGuest.MultiFunction = "on"
			}
			// After a reboot of the host libvirt has to take the device from the host's driver again.
			d.Devices.Hostdevs = append(d.Devices.Hostdevs, libvirtxml.DomainHostdev{Managed: "yes", Address: &libvirtxml.DomainAddress{PCI: inGuest},
				SubsysPCI: &libvirtxml.DomainHostdevSubsysPCI{Source: &libvirtxml.DomainHostdevSubsysPCISource{Address: pciAddress(domain, hostBus, slot, function)}}})
		}
	}
	return nil
}

func pciAddress(domain, bus, slot, function uint) *libvirtxml.DomainAddressPCI {
	return &libvirtxml.DomainAddressPCI{Domain: &domain, Bus: &bus, Slot: &slot, Function: &function}
}
