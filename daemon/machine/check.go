package machine

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"

	"vcn/api"
	"vcn/daemon/config"
	"vcn/hostops"
	"vcn/hostops/facts"
	"vcn/internal/qemupath"
	"vcn/rolls/guestapi"
)

const sysClassNet = "/sys/class/net" // what sysfs says of links

// checkMachine looks, before anything is done, for what the operator provides:
// else the first guest of the first reservation would be what finds it missing.
func checkMachine(c config.Config, links string, log *slog.Logger) error {
	errs := []error{checkInit(c.Images.Init)}
	if c.Has(api.ClassGateway) && c.Network.PublicBridge != "" {
		errs = append(errs, checkBridge(links, c.Network.PublicBridge))
	}
	dirs := []string{c.DataDir, c.Images.Dir}
	if c.Has(api.ClassStorage) {
		dirs = append(dirs, c.Storage.Dir)
	}
	for _, dir := range dirs {
		at, err := qemupath.Blocked(filepath.Dir(filepath.Clean(dir))) // itself is ours to open
		if err != nil {
			errs = append(errs, err)
		} else if at != "" && at != filepath.Clean(c.DataDir) {
			// Not an error: libvirt may have been told to run guests as root.
			log.Warn("guests cannot open their files: libvirt runs them as a user who cannot pass through a directory", "directory", at, "on the way to", dir, "next", "chmod o+x "+at)
		}
	}
	return errors.Join(errs...)
}

// checkHypervisor refuses a configuration that asks of Xen what only QEMU can do.
func checkHypervisor(c config.Config, accel string) error {
	switch {
	case accel != facts.Xen:
	case len(c.Devices) > 0:
		return api.FieldError{Field: "devices", Value: c.Devices[0].Name, Want: "none: a host under Xen passes no devices to its nodes"}
	case len(c.Shares) > 0:
		return api.FieldError{Field: "shares", Value: c.Shares[0].Name, Want: "none: nodes under Xen have no virtiofs"}
	case c.Initiator != "kernel":
		return api.FieldError{Field: "initiator", Value: c.Initiator, Want: "kernel: under Xen no node has an initiator of its own"}
	}
	return nil
}

// networkDriver is what checkNetworks needs of the driver of private networks.
type networkDriver interface {
	CheckGuards() error
	CheckMTU() error
	List(context.Context) ([]hostops.Network, error)
}

// checkNetworks refuses a host for nodes that cannot make their networks. A host that carries networks already only
// gets an error in its log, because its nodes need a running vcnd.
func checkNetworks(ctx context.Context, c config.Config, d networkDriver, log *slog.Logger) error {
	if !c.Has(api.ClassCompute) && !c.Has(api.ClassGateway) {
		return nil
	}
	problem := d.CheckGuards()
	if err := d.CheckMTU(); err != nil {
		problem = errors.Join(problem, fmt.Errorf("network.mtu: %w", err))
	}
	if problem == nil {
		return nil
	}
	if have, err := d.List(ctx); err == nil && len(have) > 0 {
		log.Error("no further cluster can start nodes on this host", "why", problem)
		return nil
	}
	return problem
}

// checkInit looks for the program that every image boots with.
func checkInit(path string) error {
	fi, err := os.Stat(path)
	if err != nil {
		return fmt.Errorf("images.init: %w: want the program vcn-init, which \"make install\" puts beside vcnd", err)
	}
	if !fi.Mode().IsRegular() || fi.Mode()&0o111 == 0 {
		return fmt.Errorf("images.init: %q: want a program that can be executed", path)
	}
	return nil
}

// findGuestProgram returns the path of vcn-guest: beside vcn-init, or else beside vcnd.
func findGuestProgram(initPath string) string {
	path := filepath.Join(filepath.Dir(initPath), guestapi.ProgramName)
	if _, err := os.Stat(path); err != nil {
		if vcnd, err := os.Executable(); err == nil {
			return filepath.Join(filepath.Dir(vcnd), guestapi.ProgramName)
		}
	}
	return path
}

// CheckPublicBridge returns an error if a configuration names a public bridge that this machine lacks.
func CheckPublicBridge(c config.Config) error {
	if c.Network.PublicBridge == "" {
		return nil
	}
	return checkBridge(sysClassNet, c.Network.PublicBridge)
}

// checkBridge looks for the public network's bridge, which vcnd does not make.
func checkBridge(links, name string) error {
	if _, err := os.Stat(filepath.Join(links, name)); err != nil {
		return fmt.Errorf("network.publicBridge: %q: want the bridge of the public network, and there is no such link: make it, with the public network's card in it, as docs/howto/networks.md#give-frontends-public-addresses tells", name)
	}
	if _, err := os.Stat(filepath.Join(links, name, "bridge")); err != nil {
		return fmt.Errorf("network.publicBridge: %q: want a bridge, and this link is none", name)
	}
	return nil
}
