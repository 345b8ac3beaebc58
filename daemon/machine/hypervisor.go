package machine

import (
	"context"
	"log/slog"
	"time"

	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/hostops/facts"
	"vcn/internal/pause"
	"vcn/internal/vcpu"
)

const (
	hypervisorEvery    = time.Minute
	hypervisorPatience = 5 * time.Minute // libvirt probes a new QEMU first
)

// hypervisor is the part of a host's record that an upgrade of packages changes while vcnd runs.
type hypervisor struct {
	platform, revision string
	offer              vcpu.Offer
}

// WatchHypervisor keeps the record's QEMU and CPU flags up to date.
func (m *Machine) WatchHypervisor(ctx context.Context, log *slog.Logger) error {
	if !m.runsQEMU() {
		return nil
	}
	readFacts := func(ctx context.Context) (hostops.Facts, error) {
		return facts.Read(ctx, facts.Config{Accel: m.facts.Accel})
	}
	retry := pause.Backoff{First: time.Second, Max: hypervisorEvery}
	for ctx.Err() == nil {
		wait := hypervisorEvery
		if err := m.readHypervisor(ctx, m.Domains.CPUOffer, readFacts); err != nil && ctx.Err() == nil {
			log.Warn("cannot find out which nodes can migrate to this host", "err", err)
			wait = retry.Next()
		}
		pause.For(ctx, wait)
	}
	return nil
}

// TestGuests returns nil if the host runs no nodes, or runs them under Xen, where a guest needs an image's kernel.
func (m *Machine) TestGuests() hostops.TestGuests {
	if !m.runsQEMU() {
		return nil
	}
	return m.Domains
}

func (m *Machine) runsQEMU() bool { return m.record.CarriesNodes() && !m.record.Paravirtual() }

// readHypervisor asks for the offer, and reads the facts anew if it has changed.
func (m *Machine) readHypervisor(ctx context.Context, readOffer func(context.Context) (vcpu.Offer, error), readFacts func(context.Context) (hostops.Facts, error)) error {
	ctx, cancel := context.WithTimeout(ctx, hypervisorPatience)
	defer cancel()
	offer, err := readOffer(ctx)
	if err != nil {
		return err
	}
	offer.Processor = m.facts.Processor
	if last := m.hypervisor.Load(); last != nil && last.offer == offer {
		return nil
	}
	now, err := readFacts(ctx)
	if err != nil {
		return err
	}
	m.hypervisor.Store(&hypervisor{platform: now.Platform, revision: now.Revision, offer: offer})
	m.changed()
	return nil
}

// addHypervisor writes what was last read into a record.
func (m *Machine) addHypervisor(h *model.Host) {
	if last := m.hypervisor.Load(); last != nil {
		h.Platform, h.Revision, h.GuestCPU = last.platform, last.revision, last.offer
	}
}
