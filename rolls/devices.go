package rolls

import "slices"

// devicesFile lists a node's devices. Images of older rolls, which lack this file, cannot boot a machine with devices.
const devicesFile = "/etc/vcn/devices"

// Device is one device of a node.
type Device struct {
	Pool string
	Port string // the PCI address of the port that it is behind
	Card bool   // it is a network card, which all jobs share
}

// PoolCount is a number of devices of one pool.
type PoolCount struct {
	Pool  string
	Count int
}

// Topology arranges the threads of a dedicated node. It is zero for any other.
type Topology struct{ Sockets, Cores, Threads int } // cores of a socket, threads of a core

// TakesDevices reports whether nodes of the recipe can have devices.
func (r Recipe) TakesDevices() bool {
	return slices.ContainsFunc(r.Seed(), func(f File) bool { return f.Path == devicesFile })
}

// gpusOf counts the devices that jobs ask for.
func gpusOf(n Node) (out []PoolCount) {
	for _, d := range n.Devices {
		if d.Card {
			continue
		}
		if len(out) == 0 || out[len(out)-1].Pool != d.Pool {
			out = append(out, PoolCount{Pool: d.Pool})
		}
		out[len(out)-1].Count++
	}
	return out
}

// WorkersHaveCards reports whether the cluster has workers, and a network card is passed through to each.
func (d Data) WorkersHaveCards() bool {
	lacksCard := func(n Node) bool { return !slices.ContainsFunc(n.Devices, func(d Device) bool { return d.Card }) }
	return len(d.Workers) > 0 && !slices.ContainsFunc(d.Workers, lacksCard)
}
