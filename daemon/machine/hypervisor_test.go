package machine

import (
	"context"
	"errors"
	"testing"

	"vcn/hostops"
	"vcn/hostops/images"
	"vcn/internal/vcpu"
)

func TestRecordFollowsAnUpgradeOfQEMU(t *testing.T) {
	m := &Machine{Images: new(images.Store), facts: hostops.Facts{Processor: "EPYC"}}
	for _, step := range []struct {
		installed string
		fault     error
		want      string
		news      int
	}{
		{"7.2.9", nil, "7.2.9", 1},
		{"7.2.9", nil, "7.2.9", 0},
		{"7.2.22", errors.New("libvirtd restarts"), "7.2.9", 0},
		{"7.2.22", nil, "7.2.22", 1},
	} {
		m.Changed = make(chan struct{}, 1)
		err := m.readHypervisor(t.Context(),
			func(context.Context) (vcpu.Offer, error) { return vcpu.Offer{QEMU: step.installed}, step.fault },
			func(context.Context) (hostops.Facts, error) { return hostops.Facts{Revision: step.installed}, nil })
		if !errors.Is(err, step.fault) || len(m.Changed) != step.news {
			t.Errorf("%+v: %d news, %v", step, len(m.Changed), err)
		}
		if h := m.Record(t.Context()); h.Revision != step.want || h.GuestCPU != (vcpu.Offer{Processor: "EPYC", QEMU: step.want}) {
			t.Errorf("%+v: the record has %q and %+v", step, h.Revision, h.GuestCPU)
		}
	}
}
