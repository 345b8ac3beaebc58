package machine

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"

	"vcn/api"
	"vcn/daemon/config"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/hostops/facts"
	"vcn/hostops/libvirt"
	"vcn/hostops/pci"
)

// openHardware opens the driver of devices, and adds labels, rates, firmware and the processors' topology to the record.
func (m *Machine) openHardware(ctx context.Context, c config.Config, log *slog.Logger) error {
	h := &m.record
	h.Labels, h.Rates = slices.Sorted(slices.Values(c.Labels)), c.Capacity.Rates()
	h.Multifd = c.Libvirt.Multifd
	h.UEFI = !h.Paravirtual() && (c.Has(api.ClassCompute) || c.Has(api.ClassGateway)) && libvirt.CheckFirmware() == nil
	cores, err1 := facts.Cores("")
	cells, err2 := facts.CellMemory("", cores)
	switch err := errors.Join(err1, err2, libvirt.CheckHugePages()); {
	case !c.Has(api.ClassCompute) || h.Paravirtual():
	case err != nil:
		log.Warn("this host takes no dedicated workers", "err", err)
	default:
		h.Pinnable, h.CoreThreads, h.CellThreads = facts.Arrangement(cores)
		for _, bytes := range cells {
			h.CellBytes = max(h.CellBytes, bytes-fsm.HostReserve(bytes))
		}
		if h.CPUs > m.facts.CPUs { // nodes share cores here, so they need one
			h.Pinnable -= h.CoreThreads
		}
	}
	if len(c.Devices) == 0 {
		return nil
	}
	if err := libvirt.CheckFirmware(); err != nil {
		return fmt.Errorf("devices: %w", err)
	}
	conf := c.PCI()
	conf.Failed = m.changed
	m.Devices = pci.New(conf)
	list, err := m.Devices.List(ctx)
	for _, p := range c.Devices {
		if err == nil && !slices.ContainsFunc(list, func(d hostops.Device) bool { return d.Pool == p.Name }) {
			log.Warn("a pool matches no device of this host", "pool", p.Name, "match", p.Match, "next", "vcnd devices --all")
		}
	}
	m.noteDevices(list)
	return err
}

// noteDevices keeps the devices for the record.
func (m *Machine) noteDevices(list []hostops.Device) {
	var out []model.Device
	for _, d := range list {
		out = append(out, model.Device{Pool: d.Pool, Address: d.Address, Card: d.Card, Fault: d.Fault})
	}
	m.devices.Store(&out)
}

// listDevices returns the devices for the record; the last ones if they cannot be read now.
func (m *Machine) listDevices(ctx context.Context) []model.Device {
	if m.Devices == nil {
		return nil
	}
	if list, err := m.Devices.List(ctx); err == nil {
		m.noteDevices(list)
	}
	return *m.devices.Load()
}

// SurveyDevices returns all PCI devices of the host, and what stands in their way. It needs no running daemon.
func SurveyDevices(c config.Config) ([]pci.Found, error) { return pci.New(c.PCI()).Survey() }

// RestoreDevice takes a device back into service. A running daemon sees it at its next registration.
func RestoreDevice(c config.Config, address string) error {
	err := pci.New(c.PCI()).Restore(address)
	if errors.Is(err, hostops.ErrNotFound) {
		return api.FieldError{Field: "ADDRESS", Value: address, Want: "a device that has failed its reset or its check; vcnd devices lists them"}
	}
	return err
}
