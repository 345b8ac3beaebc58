package libvirt

import (
	"testing"
	"time"

	"libvirt.org/go/libvirtxml"

	"vcn/hostops"
	"vcn/hostops/facts"
)

func TestOnlyMachinesThatCanMigrateGetACPUModel(t *testing.T) {
	for name, s := range map[string]hostops.DomainSpec{
		"devices":         {Devices: [][]string{{"0000:01:00.0"}}},
		"shares":          {Shares: []hostops.Share{{Name: "genomes"}}},
		"dedicated cores": {Dedicated: hostops.Topology{Sockets: 1, Cores: 1, Threads: 1}},
		"a tebibyte":      {MemoryBytes: 1 << 40},
	} {
		if wantsModel(s) {
			t.Errorf("a machine with %s gets one", name)
		}
	}
	in := nodeInput(facts.KVM, nodeSpec())
	in.meta.CPUModel = "m"
	if d := build(t, in); !wantsModel(in.DomainSpec) || d.CPU.Mode != "host-model" || d.Features.PMU == nil {
		t.Errorf("a plain machine has %+v, and the counters %+v", d.CPU, d.Features.PMU)
	}
}

func TestMachineOfAnOlderReleaseKnowsThatItsQEMUWasReplaced(t *testing.T) {
	x := &libvirtxml.Domain{Devices: &libvirtxml.DomainDeviceList{Emulator: t.TempDir()}}
	for after, want := range map[time.Duration]bool{-time.Hour: true, time.Hour: false} {
		if got := guestCPU(x, meta{Started: time.Now().Add(after).Format(time.RFC3339Nano)}); got.QEMUReplaced != want {
			t.Errorf("started %v after the installation: %+v", after, got)
		}
	}
}
