package api

import "fmt"

// How workers get their system.
const (
	BootClone   = "clone"
	BootNetwork = "network"

	// NetbootRoll makes the frontend the installer of workers with BootNetwork.
	NetbootRoll = "netboot"
	// NetbootAppliancesMax bounds the images that a frontend serves: each is a disk of it.
	NetbootAppliancesMax = 8
)

// Netboot reports whether the group's nodes install themselves from the frontend.
func (g WorkerGroup) Netboot() bool { return g.Boot == BootNetwork }

func (c *checker) boot(groups []WorkerGroup) {
	served := map[string]bool{}
	for i, g := range groups {
		if g.Boot == "" || g.Boot == BootClone {
			continue
		}
		at := fmt.Sprintf("workers[%d].boot", i)
		if served[g.Appliance] = true; !g.Netboot() {
			c.bad(at, g.Boot, BootClone+" or "+BootNetwork)
		} else if len(served) > NetbootAppliancesMax {
			c.bad(at, g.Boot, fmt.Sprintf("%s: a frontend installs at most %d appliances", BootClone, NetbootAppliancesMax))
		}
	}
}
