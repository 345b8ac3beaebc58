//go:build rooted && scenarios

package libvirt

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	golibvirt "github.com/digitalocean/go-libvirt"
	"libvirt.org/go/libvirtxml"

	"vcn/hostops"
	"vcn/hostops/facts"
	"vcn/test/refsite"
)

// withoutHardware takes from a domain what needs KVM, the server's threads and memory, or its devices. An emulated
// CPU has 40 address bits, as a named model has.
func withoutHardware(d *libvirtxml.Domain, _ input) error {
	d.Type, d.CPU.MaxPhysAddr, d.Features.PMU = domainType(facts.TCG), nil, nil
	if d.CPU.Mode == "host-passthrough" {
		d.CPU.Mode = "maximum"
	}
	d.CPU.Features = slices.DeleteFunc(d.CPU.Features, func(f libvirtxml.DomainCPUFeature) bool { return f == invariantTSC })
	d.VCPU.CPUSet, d.CPUTune, d.NUMATune = "", nil, nil
	d.Devices.Hostdevs, d.Devices.Filesystems = nil, nil
	// The kernel maps a memfd of any size.
	d.MemoryBacking = &libvirtxml.DomainMemoryBacking{
		MemorySource: &libvirtxml.DomainMemorySource{Type: "memfd"}, MemoryAccess: &libvirtxml.DomainMemoryAccess{Mode: "shared"},
	}
	return nil
}

// TestReferenceSiteDomainsStartInQEMU leaves them paused, so they touch none of their memory.
func TestReferenceSiteDomainsStartInQEMU(t *testing.T) {
	h := newTestHost(t)
	d := h.driver(t)
	volume := must(os.CreateTemp("/dev/shm", "vcn"))(t) // ext4 has no files of that size
	t.Cleanup(func() { os.Remove(volume.Name()) })
	succeeds(t, volume.Truncate(refsite.VolumeBytes), volume.Close())
	for name, in := range referenceDomains(t) {
		t.Run(name, func(t *testing.T) {
			own := h.specs(t, d)(name, 1)
			in.meta.Cluster, in.Kernel, in.Initrd = d.cluster, "", ""
			in.SeedPath, in.ConsolePath, in.NICs = h.file(t, 1<<20), "", own.NICs
			in.Disk = h.serve(t, volume.Name(), false)
			for i := range in.Data {
				in.Data[i].Disk = h.serve(t, volume.Name(), false)
			}
			text := must(buildFrom(append(slices.Clone(parts), withoutHardware), in))(t)
			succeeds(t, d.with(t.Context(), func(c *conn) error {
				succeeds(t, c.setSecrets(in.DomainSpec))
				dom := must(c.DomainDefineXMLFlags(text, golibvirt.DomainDefineValidate))(t)
				_, err := c.DomainCreateWithFlags(dom, uint32(golibvirt.DomainStartPaused))
				return err
			}))
			h.checkMachine(t, in.DomainSpec)
		})
	}
}

// ask sends a command to a machine's QEMU.
func ask[T any](t *testing.T, h *host, s hostops.DomainSpec, command string) T {
	t.Helper()
	var answer struct{ Return T }
	succeeds(t, json.Unmarshal([]byte(h.virsh(t, "qemu-monitor-command", domainName(s.Reservation, s.Node), command)), &answer))
	return answer.Return
}

// checkMachine compares what QEMU has built with what the rolls are told, and what the owner has asked for.
func (h *host) checkMachine(t *testing.T, s hostops.DomainSpec) {
	type processor struct {
		Props struct {
			Cell   int `json:"node-id"`
			Socket int `json:"socket-id"`
			Core   int `json:"core-id"`
			Thread int `json:"thread-id"`
		}
	}
	var got hostops.Topology
	processors := ask[[]processor](t, h, s, "query-cpus-fast")
	for _, p := range processors {
		got = hostops.Topology{Sockets: max(got.Sockets, p.Props.Socket+1), Cores: max(got.Cores, p.Props.Core+1), Threads: max(got.Threads, p.Props.Thread+1)}
		if p.Props.Cell != p.Props.Socket {
			t.Errorf("a processor's socket is not its NUMA node: %+v", p)
		}
	}
	if want := cmp.Or(s.Dedicated, hostops.Topology{Sockets: 1, Cores: s.CPUs, Threads: 1}); got != want || len(processors) != s.CPUs {
		t.Errorf("%d processors as %+v, want %+v", len(processors), got, want)
	}
	if got := ask[map[string]int64](t, h, s, "query-memory-size-summary")["base-memory"]; got != s.MemoryBytes {
		t.Errorf("%d bytes of memory, want %d", got, s.MemoryBytes)
	}
	if got := h.virsh(t, "domblkinfo", domainName(s.Reservation, s.Node), "vda"); !strings.Contains(got, fmt.Sprint(refsite.VolumeBytes)) {
		t.Errorf("its disk has %s", got)
	}
	property := func(device, name string) int {
		return ask[int](t, h, s, fmt.Sprintf(`{"execute":"qom-get","arguments":{"path":"/machine/peripheral/%s","property":%q}}`, device, name))
	}
	// A card has an interrupt for each direction of a queue, and two more.
	if disk, card := property("virtio-disk0", "num-queues"), property("net0", "vectors")/2-1; disk != 16 || card != 16 {
		t.Errorf("its disk has %d queues, and its card %d", disk, card)
	}
}
