package hostops

import (
	"context"
	"fmt"
	"regexp"
)

// DevicesMax bounds the devices of one machine.
const DevicesMax = 16

// Device is one device of a pool that the operator has named.
type Device struct {
	Pool    string
	Address string // on the PCI bus, as 0000:3b:00.0
	// Functions are the addresses that only go together, the device's own first. A GPU may have one for sound.
	Functions []string
	Card      bool   // it is a network card
	Fault     string // why it cannot be given out; empty if it can
}

// DeviceFault is the error of a device that has failed its reset or its check.
type DeviceFault struct{ Address, Why string }

func (e *DeviceFault) Error() string { return "device " + e.Address + " is out of service: " + e.Why }

// Devices are the host's devices for nodes. The caller keeps track of which node has which.
type Devices interface {
	// List returns the devices of all pools, by address.
	List(ctx context.Context) ([]Device, error)
	// Prepare makes a device fit for a new tenant: it resets and checks it. After a *DeviceFault, List shows the
	// fault until an operator clears it. ErrBusy: a machine has the device, and nothing was done to it.
	Prepare(ctx context.Context, address string) error
}

// DevicePort returns the address at which a guest sees the PCIe port of its device with an index.
func DevicePort(index int) string { return fmt.Sprintf("0000:00:%02x.0", DevicePortSlot(index)) }

// DevicePortSlot returns the slot of that port.
func DevicePortSlot(index int) int { return 0x08 + index }

// Topology arranges the threads of a machine. Each socket is a NUMA node.
type Topology struct{ Sockets, Cores, Threads int } // cores of a socket, threads of a core

// DiskLimits bound all disks of a machine together. A limit of 0 is none.
type DiskLimits struct{ IOPS, BytesPerSecond int64 }

// Throttles bound the network rates of nodes.
type Throttles interface {
	// Throttle replaces all bounds: bytes a second in each direction, for all cards of a node together. It may
	// come before the node starts.
	Throttle(ctx context.Context, rates map[LeasedNode]int64) error
}

var pciPattern = regexp.MustCompile(`^[0-9a-f]{4,5}:[0-9a-f]{2}:[01][0-9a-f]\.[0-7]$`)

// IsPCIAddress reports whether a text is a whole PCI address, as Linux writes it.
func IsPCIAddress(text string) bool { return pciPattern.MatchString(text) }

func (s DomainSpec) validateHardware() error {
	if len(s.Devices) > DevicesMax {
		return fmt.Errorf("%d devices: want at most %d: %w", len(s.Devices), DevicesMax, ErrInvalid)
	}
	for _, functions := range s.Devices {
		if len(functions) < 1 || len(functions) > 8 {
			return fmt.Errorf("device of %d functions: want 1-8: %w", len(functions), ErrInvalid)
		}
		for _, address := range functions {
			if !IsPCIAddress(address) {
				return fmt.Errorf("device %q: want an address such as 0000:3b:00.0: %w", address, ErrInvalid)
			}
		}
	}
	if t := s.Dedicated; t != (Topology{}) && (min(t.Sockets, t.Cores, t.Threads) < 1 || t.Sockets*t.Cores*t.Threads != s.CPUs) {
		return fmt.Errorf("topology %+v: want one of %d threads: %w", t, s.CPUs, ErrInvalid)
	}
	return s.Limits.Validate()
}

// Validate checks everything that can be checked without a host.
func (l DiskLimits) Validate() error {
	if l.IOPS < 0 || l.BytesPerSecond < 0 {
		return fmt.Errorf("disk limits %+v: want none below 0: %w", l, ErrInvalid)
	}
	return nil
}
