package libvirt

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	golibvirt "github.com/digitalocean/go-libvirt"
	"libvirt.org/go/libvirtxml"

	"vcn/hostops"
	"vcn/hostops/facts"
	"vcn/internal/vcpu"
)

// modelMemoryMax is the most memory of a machine with a named CPU model. Such a CPU has 40 address bits, and devices
// need addresses too.
const modelMemoryMax = 960 << 30

// wantsModel reports whether a machine gets a named CPU model. One that cannot migrate gains nothing by it.
func wantsModel(s hostops.DomainSpec) bool {
	migrates := len(s.Devices) == 0 && len(s.Shares) == 0 && s.Dedicated == hostops.Topology{}
	return migrates && s.MemoryBytes <= modelMemoryMax
}

// withheldFlags returns the flags that no machine gets. A guest that runs guests of its own cannot be migrated safely.
func withheldFlags(accel string) []string {
	flags := []string{"vmx", "svm"}
	if accel != facts.KVM {
		flags = append(flags, facts.SlowFeatures...)
	}
	return flags
}

func withCPU(d *libvirtxml.Domain, in input) error {
	d.CPU = &libvirtxml.DomainCPU{
		Check:    "none",
		Topology: &libvirtxml.DomainCPUTopology{Sockets: 1, Cores: in.CPUs, Threads: 1},
	}
	switch {
	case in.meta.CPUModel != "":
		d.CPU.Mode = "host-model"
	case in.accel == facts.KVM:
		d.CPU.Mode = "host-passthrough"
	default:
		d.CPU.Mode = "maximum"
	}
	for _, name := range withheldFlags(in.accel) {
		d.CPU.Features = append(d.CPU.Features, libvirtxml.DomainCPUFeature{Policy: "disable", Name: name})
	}
	return nil
}

// withCounters gives a named CPU model the performance counters that host-passthrough has by itself.
func withCounters(d *libvirtxml.Domain, in input) error {
	if in.accel == facts.KVM && in.meta.CPUModel != "" {
		d.Features.PMU = &libvirtxml.DomainFeatureState{State: "on"}
	}
	return nil
}

// CPUOffer returns the flags and the QEMU of a machine that starts now. The first call after a change of QEMU or of
// the kernel takes seconds.
func (d *Driver) CPUOffer(ctx context.Context) (offer vcpu.Offer, err error) {
	err = d.with(ctx, func(c *conn) (err error) {
		offer, err = d.readOffer(c, nil)
		return err
	})
	if err != nil {
		return vcpu.Offer{}, fmt.Errorf("ask for the CPU of guests: %w", err)
	}
	return offer, nil
}

// readOffer asks libvirt. It returns an earlier answer if that is of the same QEMU.
func (d *Driver) readOffer(c *conn, earlier *vcpu.Offer) (vcpu.Offer, error) {
	version, err := c.ConnectGetVersion()
	if err != nil {
		return vcpu.Offer{}, err
	}
	offer := vcpu.Offer{QEMU: fmt.Sprintf("%d.%d.%d", version/1_000_000, version/1000%1000, version%1000)}
	if earlier != nil && earlier.QEMU == offer.QEMU {
		return *earlier, nil
	}
	if offer.Flags, err = c.hostModelFlags(d.accel); err != nil {
		return offer, err
	}
	d.offer.Store(&offer)
	return offer, nil
}

// The machine of which libvirt is asked for the CPU.
var cpuArch, cpuMachine = golibvirt.OptString{"x86_64"}, golibvirt.OptString{"pc"}

// hostModelFlags returns vcpu.Offer.Flags. The name of the model is of no use, because libvirt's releases describe one
// CPU by different models.
func (c *conn) hostModelFlags(accel string) (string, error) {
	host, err := c.hostModel(accel)
	if err != nil {
		return "", err
	}
	model, err := host.Marshal()
	if err != nil {
		return "", err
	}
	const options = golibvirt.ConnectBaselineCPUExpandFeatures | golibvirt.ConnectBaselineCPUMigratable
	expanded, err := c.ConnectBaselineHypervisorCPU(nil, cpuArch, cpuMachine, golibvirt.OptString{domainType(accel)}, []string{model}, uint32(options))
	if err != nil {
		return "", err
	}
	var cpu libvirtxml.DomainCPU
	if err := cpu.Unmarshal(expanded); err != nil {
		return "", err
	}
	var flags []string
	for _, f := range cpu.Features {
		family, _, _ := strings.Cut(f.Name, "-") // vmx-ept goes with vmx
		if f.Policy == "require" && !slices.Contains(withheldFlags(accel), family) {
			flags = append(flags, f.Name)
		}
	}
	slices.Sort(flags)
	return strings.Join(flags, " "), nil
}

// hostModel returns the CPU that host-model stands for. It also has the flags that cannot migrate.
func (c *conn) hostModel(accel string) (cpu libvirtxml.DomainCPU, err error) {
	capabilities, err := c.ConnectGetDomainCapabilities(nil, cpuArch, cpuMachine, golibvirt.OptString{domainType(accel)}, 0)
	if err != nil {
		return cpu, err
	}
	caps := libvirtxml.DomainCaps{CPU: &libvirtxml.DomainCapsCPU{}}
	if err := caps.Unmarshal(capabilities); err != nil {
		return cpu, err
	}
	for _, mode := range caps.CPU.Modes {
		if mode.Name != "host-model" || len(mode.Models) == 0 {
			continue
		}
		cpu = libvirtxml.DomainCPU{Model: &libvirtxml.DomainCPUModel{Value: mode.Models[0].Name}, Vendor: mode.Vendor}
		for _, f := range mode.Features {
			cpu.Features = append(cpu.Features, libvirtxml.DomainCPUFeature(f))
		}
		return cpu, nil
	}
	return cpu, errors.New("libvirt has no model for this host's CPU")
}

// chooseCPU notes the CPU model and the QEMU of a machine that starts.
func (d *Driver) chooseCPU(c *conn, in *input) {
	offer, err := d.readOffer(c, d.offer.Load())
	if err != nil {
		d.log.Warn("the node gets the host's own CPU, and migrates only to equal hosts", "node", in.Node, "err", err)
	}
	in.meta.QEMU = offer.QEMU
	if wantsModel(in.DomainSpec) && !d.passCPU {
		in.meta.CPUModel = offer.Model()
	}
}

// guestCPU returns hostops.Domain.CPU of an active machine.
func guestCPU(x *libvirtxml.Domain, m meta) vcpu.Guest {
	guest := vcpu.Guest{Model: m.CPUModel, QEMU: m.QEMU}
	if m.QEMU != "" || x.Devices == nil {
		return guest
	}
	if program, err := os.Stat(x.Devices.Emulator); err == nil {
		installed := time.Unix(program.Sys().(*syscall.Stat_t).Ctim.Unix()) // dpkg sets the time of modification back
		guest.QEMUReplaced = installed.After(m.started())
	}
	return guest
}

// withActualCPU puts the CPU that a guest really has into the definition for its new host. libvirt leaves there what
// was asked for, without a check, and sends the rest in its cookie. The actual CPU of a named model has check="full".
// So the new host refuses the machine if a flag would come or go.
func withActualCPU(definition string, actual *libvirtxml.DomainCPU) (string, error) {
	var m libvirtxml.Domain
	if err := m.Unmarshal(definition); err != nil {
		return "", fmt.Errorf("read its definition: %w", err)
	}
	m.CPU = actual
	return m.Marshal()
}

// firstQEMUWithHTFlag is the first version that reports the flag ht. Guests of all versions see that flag if a socket
// has more than one thread.
const firstQEMUWithHTFlag = 10_000_000

// expectHTFlag adds the flag ht to the CPU of an arriving machine if this host's QEMU will report it. libvirt 11.3
// would otherwise refuse a machine from an older QEMU, for a flag that seems to have been added.
func expectHTFlag(cpu *libvirtxml.DomainCPU, qemu uint64) {
	if qemu < firstQEMUWithHTFlag || cpu == nil || cpu.Check != "full" || cpu.Topology == nil {
		return
	}
	listed := slices.ContainsFunc(cpu.Features, func(f libvirtxml.DomainCPUFeature) bool { return f.Name == "ht" })
	if !listed && cpu.Topology.Cores*cpu.Topology.Threads > 1 {
		cpu.Features = append(cpu.Features, libvirtxml.DomainCPUFeature{Policy: "require", Name: "ht"})
	}
}

// keepCPUModel returns this host's metadata of a machine that arrives, with the CPU model that the machine has.
func keepCPUModel(sent, own *libvirtxml.DomainMetadata) (*libvirtxml.DomainMetadata, error) {
	if sent == nil {
		return nil, fmt.Errorf("%w: the machine that is sent has no metadata", hostops.ErrInvalid)
	}
	was, _, err := parseMeta(sent.XML)
	if err != nil {
		return nil, err
	}
	now, _, err := parseMeta(own.XML)
	if err != nil {
		return nil, err
	}
	now.CPUModel = was.CPUModel
	element, err := now.element()
	return &libvirtxml.DomainMetadata{XML: element}, err
}
