package libvirt

import (
	"errors"
	"strings"
	"testing"

	"libvirt.org/go/libvirtxml"

	"vcn/hostops"
	"vcn/hostops/facts"
)

func TestMigratedMachineOpensItsDiskInTheFormatOfItsNewHost(t *testing.T) {
	local := nodeSpec()
	local.Disk = hostops.Disk{Path: "/store/v.qcow2", Base: "/store/image"}
	overlay, errOverlay := buildXML(nodeInput(facts.KVM, local))
	served, errServed := buildXML(nodeInput(facts.KVM, nodeSpec()))
	if err := errors.Join(errOverlay, errServed); err != nil {
		t.Fatal(err)
	}
	for running, own := range map[string]string{served: overlay, overlay: served} {
		want, errWant := transplant(own, own, 7_002_000)
		got, errGot := transplant(running, own, 7_002_000)
		if err := errors.Join(errWant, errGot); err != nil || got != want {
			t.Errorf("%v: it arrives as\n%s\nwant\n%s", err, got, want)
		}
		if hasBase := strings.Contains(got, local.Disk.Base); hasBase != (own == overlay) {
			t.Errorf("it has a base: %v\n%s", hasBase, got)
		}
	}
}

func TestArrivingMachineHasTheFlagHTIfTheNewQEMUReportsIt(t *testing.T) {
	for _, c := range []struct {
		cpus  int
		qemu  uint64
		flags int
	}{{2, 10_000_003, 1}, {1, 10_000_003, 0}, {2, 7_002_017, 0}} {
		spec := nodeSpec()
		spec.CPUs = c.cpus
		own, err := buildXML(nodeInput(facts.KVM, spec))
		var m libvirtxml.Domain
		if err := errors.Join(err, m.Unmarshal(own)); err != nil {
			t.Fatal(err)
		}
		m.CPU.Check = "full"
		running, err := withActualCPU(own, m.CPU)
		for range 2 { // it migrates on
			if err == nil {
				running, err = transplant(running, own, c.qemu)
			}
		}
		if got := strings.Count(running, `<feature policy="require" name="ht"`); err != nil || got != c.flags {
			t.Errorf("%d cores under QEMU %d: ht is required %d times, want %d; %v", c.cpus, c.qemu, got, c.flags, err)
		}
	}
}
