package fake

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"vcn/internal/vcpu"
)

// ErrOtherCPU refuses a guest that would not go on with the CPU that it has.
var ErrOtherCPU = errors.New("the host does not fit the guest")

// CPU is what a host gives to its guests.
type CPU struct {
	Processor string
	Flags     []string // sorted
	QEMU      int      // the major version
	// Passthrough says that guests get no CPU model, as with vcn 0.4.
	Passthrough bool
}

// Offer returns what the host says of itself.
func (c CPU) Offer() vcpu.Offer {
	if c.Processor == "" {
		return vcpu.Offer{}
	}
	return vcpu.Offer{Processor: c.Processor, Flags: strings.Join(c.Flags, " "), QEMU: fmt.Sprintf("%d.0.0", c.QEMU)}
}

// SetCPU changes what guests get from now on.
func (h *Host) SetCPU(c CPU) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.cpu = c
}

// canContinue reports whether a guest would go on here with its flags.
func (c CPU) canContinue(guest CPU) bool {
	if guest.Passthrough {
		return c.Offer() == guest.Offer()
	}
	lacksFlag := slices.ContainsFunc(guest.Flags, func(flag string) bool { return !slices.Contains(c.Flags, flag) })
	return c.Processor == guest.Processor && c.QEMU >= guest.QEMU && !lacksFlag
}

func (d *domain) setCPU(c CPU) {
	d.cpu = c
	d.seen.CPU = vcpu.Guest{QEMU: c.Offer().QEMU}
	if !c.Passthrough {
		d.seen.CPU.Model = c.Offer().Model()
	}
}
