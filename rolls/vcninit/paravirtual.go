package main

import (
	"fmt"
	"os"
	"strings"
)

// A paravirtual machine has other drivers and names for its disks and its console. Links give them the usual names.

// paravirtualSeed is the disk that takes the CD-ROM's place.
const paravirtualSeed = "/dev/xvdz"

func paravirtual() bool {
	kind, _ := os.ReadFile("/sys/hypervisor/type") // other machines have no such file
	return strings.TrimSpace(string(kind)) == "xen"
}

// needless reports whether a module is for paravirtual machines, and this is none.
func needless(module string) bool { return strings.HasPrefix(module, "xen") && !paravirtual() }

func linkParavirtualDevices() error {
	if !paravirtual() {
		return nil
	}
	for link, device := range map[string]string{rootDevice: "xvda", "/dev/ttyS0": "hvc0"} {
		_ = os.Remove(link) // the kernel makes a serial port that is not there
		if err := os.Symlink(device, link); err != nil {
			return err
		}
	}
	return nil
}

// setMTU gives the private card the size of its network, if the card has not told its driver.
func setMTU(size string) error {
	if size == "" {
		return nil
	}
	if err := os.WriteFile("/sys/class/net/eth0/mtu", []byte(size), 0); err != nil {
		return fmt.Errorf("set the MTU: %w", err)
	}
	return nil
}
