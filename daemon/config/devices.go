package config

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"vcn/api"
	"vcn/hostops"
	"vcn/hostops/pci"
)

// DevicePool names PCI devices of this host that are alike.
type DevicePool struct {
	Name  string `json:"name"`  // what workers ask for, such as a100; the same on all hosts
	Match string `json:"match"` // vendor and product, as `vcnd devices --all` shows them
	// Addresses are the only devices of that product that the pool has; default: all.
	Addresses []string `json:"addresses,omitempty"`
	// Check is a command that [tests a device](../howto/offer-gpus.md#checks) before each tenant. It gets the address as its
	// last argument; default: devices are only reset.
	Check []string `json:"check,omitempty"`
	// AllowNoReset gives out devices that cannot be reset, so that a tenant may find what the last one has
	// left; default false.
	AllowNoReset bool `json:"allowNoReset,omitempty"`
	// AllowNVSwitch gives out NVIDIA's GPUs on a host with [NVSwitches](../howto/offer-gpus.md#hardware-that-is-refused), which
	// you have set up yourself; default false.
	AllowNVSwitch bool `json:"allowNVSwitch,omitempty"`
}

// capacityRateMax is more than any host delivers, and less than what the calendar takes for no bound.
const capacityRateMax = 1 << 42

var matchPattern = regexp.MustCompile(`^[0-9a-f]{4}:[0-9a-f]{4}$`)

// PCI returns the configuration of the driver of devices. It takes addresses and products as lspci prints them, too.
func (c *Config) PCI() pci.Config {
	out := pci.Config{Dir: filepath.Join(c.DataDir, "devices")}
	for _, p := range c.Devices {
		pool := pci.Pool{Name: p.Name, Match: strings.ToLower(strings.Trim(p.Match, "[]")), Check: p.Check, AllowNoReset: p.AllowNoReset, AllowNVSwitch: p.AllowNVSwitch}
		for _, address := range p.Addresses {
			pool.Addresses = append(pool.Addresses, PCIAddress(address))
		}
		out.Pools = append(out.Pools, pool)
	}
	return out
}

// PCIAddress returns an address such as 3B:00.0 as Linux writes it.
func PCIAddress(text string) string {
	if text = strings.ToLower(text); strings.Count(text, ":") == 1 {
		return "0000:" + text
	}
	return text
}

// Rates returns what the host says that it can deliver.
func (c Capacity) Rates() api.NodeLimits {
	return api.NodeLimits{IOPS: c.IOPS, DiskRate: c.DiskRate, NetRate: c.NetRate}
}

func (c *Config) checkHardware(bad func(field string, value any, want string)) {
	if len(c.Labels) > api.PoolsMax || len(c.Devices) > api.PoolsMax {
		bad("labels, devices", max(len(c.Labels), len(c.Devices)), fmt.Sprintf("at most %d entries", api.PoolsMax))
		return
	}
	for i, label := range c.Labels {
		if !api.ValidPoolName(label) || slices.Contains(c.Labels[:i], label) {
			bad(fmt.Sprintf("labels[%d]", i), label, api.WantPoolName+", each once")
		}
	}
	if len(c.Devices) > 0 && !c.Has(api.ClassCompute) {
		bad("classes", c.Classes, "compute among them, because only workers get devices")
	}
	for i, p := range c.PCI().Pools {
		at := fmt.Sprintf("devices[%d]", i)
		if !api.ValidPoolName(p.Name) {
			bad(at+".name", p.Name, api.WantPoolName)
		}
		if !matchPattern.MatchString(p.Match) {
			bad(at+".match", p.Match, "vendor and product, such as 10de:20b5; vcnd devices --all lists them")
		}
		for k, address := range p.Addresses {
			if !hostops.IsPCIAddress(address) {
				bad(fmt.Sprintf("%s.addresses[%d]", at, k), address, "a PCI address, such as 0000:3b:00.0")
			}
		}
		if len(p.Check) == 0 {
			continue
		}
		// A command that is missing would take each device out of service.
		if _, err := exec.LookPath(p.Check[0]); err != nil || !filepath.IsAbs(p.Check[0]) {
			bad(at+".check[0]", p.Check[0], "the absolute path of a program that is there")
		}
	}
	for _, f := range []struct {
		name  string
		value int64
	}{{"capacity.iops", int64(c.Capacity.IOPS)}, {"capacity.diskRate", int64(c.Capacity.DiskRate)}, {"capacity.netRate", int64(c.Capacity.NetRate)}} {
		if f.value < 0 || f.value > capacityRateMax {
			bad(f.name, f.value, "what the host can deliver in a second, or nothing")
		}
	}
}
