//go:build rooted

package libvirt

import (
	"errors"
	"strings"
	"testing"

	"vcn/hostops"
	"vcn/hostops/hosttest"
	"vcn/hostops/hosttest/libvirtd"
)

// sendMachine copies a machine to another host, under the next generation.
func sendMachine(t *testing.T, from, to *Driver, s *hostops.DomainSpec) error {
	s.Generation++
	return errors.Join(new(hosttest.Link).Migrate(t.Context(), from, to, *s))
}

func TestMachineKeepsItsCPUOnAHostWithMoreFlags(t *testing.T) {
	const flag = "movbe"
	ctx := t.Context()
	old, patched := newTestHost(t), newTestHost(t)
	succeeds(t, old.daemon.Stop(ctx), libvirtd.HideCPUFlags(old.dir, flag))
	old.start(t)
	from, to := old.driver(t), patched.driver(t)
	before, err := from.CPUOffer(ctx)
	succeeds(t, err)
	after, err := to.CPUOffer(ctx)
	succeeds(t, err)
	if before == after || strings.Replace(after.Flags, flag+" ", "", 1) != before.Flags {
		t.Fatalf("the hosts offer %+v and %+v", before, after)
	}

	s := old.specs(t, from)("traveller", 1)
	cpuOn := func(h *host) string {
		_, cpu, _ := strings.Cut(h.virsh(t, "dumpxml", domainName(s.Reservation, s.Node)), "<cpu ")
		cpu, _, _ = strings.Cut(cpu, "</cpu>")
		return cpu
	}
	succeeds(t, from.Ensure(ctx, s))
	succeeds(t, sendMachine(t, from, to, &s))
	if was, is := cpuOn(old), cpuOn(patched); is != was || !strings.Contains(is, "check='full'") {
		t.Errorf("its CPU was %s, and is %s", was, is)
	}
	list, err := to.List(ctx)
	succeeds(t, err)
	if got := list[0].CPU; got.Model != before.Model() || got.QEMU != after.QEMU {
		t.Errorf("its new host reports %+v, want the model %s", got, before.Model())
	}
}

func TestHostRefusesAMachineWhoseFlagsWouldChange(t *testing.T) {
	old, odd := newTestHost(t), newTestHost(t)
	succeeds(t, odd.daemon.Stop(t.Context()), libvirtd.HideCPUFlags(odd.dir, "de"))
	// This QEMU drops the flag from named models too, as KVM does with one that its CPU lacks.
	run(t, "sed", "-i", "s/max-x86_64-cpu/x86_64-cpu/", odd.dir+"/bin/qemu-system-x86_64")
	odd.start(t)
	from := old.driver(t)
	s := old.specs(t, from)("traveller", 1)
	succeeds(t, from.Ensure(t.Context(), s))
	if err := sendMachine(t, from, odd.driver(t), &s); err == nil || !strings.Contains(err.Error(), "missing features: de") {
		t.Errorf("the migration ends with %v", err)
	}
}

// passedCPU is a part of TestLibvirt.
func passedCPU(t *testing.T, h *host) {
	d, err := New(Config{Socket: libvirtd.Socket(h.dir), Cluster: "c-1", PassCPU: true})
	succeeds(t, err)
	t.Cleanup(func() { d.Close() })
	s := h.specs(t, d)("compute-0", 1)
	succeeds(t, d.Ensure(t.Context(), s))
	list, err := d.List(t.Context())
	succeeds(t, err)
	if got := list[0].CPU; got.Model != "" || got.QEMU == "" {
		t.Errorf("the host reports %+v, so the machine would migrate to unequal hosts", got)
	}
	if definition := h.virsh(t, "dumpxml", "--inactive", domainName(s.Reservation, s.Node)); strings.Contains(definition, "host-model") {
		t.Errorf("its definition is %s", definition)
	}
}
