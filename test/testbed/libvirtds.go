package testbed

import (
	"context"
	"fmt"
	"path/filepath"

	"vcn/hostops/hosttest/libvirtd"
	"vcn/hostops/libvirt"
	"vcn/internal/qemupath"
)

// startLibvirtds gives every host its own libvirtd. The first one probes QEMU,
// which takes seconds; the others take over what it found.
func (t *Testbed) startLibvirtds(ctx context.Context) error {
	first := ""
	for _, h := range t.Hosts {
		if err := qemupath.Mkdir(h.Dir); err != nil {
			return fmt.Errorf("make directory of %s: %w", h.Name, err)
		}
		if t.cfg.StandIn {
			h.socket = h.Libvirt() // nobody listens there
			continue
		}
		dir := filepath.Join(h.Dir, "libvirt")
		if len(t.cfg.HiddenCPUFlags) > 0 {
			if err := libvirtd.HideCPUFlags(dir, t.cfg.HiddenCPUFlags...); err != nil {
				return fmt.Errorf("hide CPU flags of %s: %w", h.Name, err)
			}
		}
		inst, err := libvirtd.Start(ctx, libvirtd.Config{Netns: "/run/netns/" + h.NS, Dir: dir, CapsCacheFrom: first})
		if err != nil {
			return fmt.Errorf("start libvirtd of %s: %w", h.Name, err)
		}
		h.socket = inst.Socket()
		if first == "" {
			first = dir
			if err := probeQEMU(ctx, h.socket); err != nil {
				return fmt.Errorf("start libvirtd of %s: %w", h.Name, err)
			}
		}
	}
	t.say("%d libvirtds run", len(t.Hosts))
	return nil
}

// RevealCPUFlags gives the host Config.HiddenCPUFlags, as new microcode would.
func (h *Host) RevealCPUFlags() error { return libvirtd.HideCPUFlags(filepath.Join(h.Dir, "libvirt")) }

// probeQEMU has a libvirtd find out what QEMU can do.
func probeQEMU(ctx context.Context, socket string) error {
	driver, err := libvirt.New(libvirt.Config{Socket: socket})
	if err != nil {
		return err
	}
	defer driver.Close()
	_, err = driver.CPUOffer(ctx)
	return err
}
