package libvirt

import "log/slog"

// Config says which libvirtd to drive and how guests run.
type Config struct {
	// Socket is the path of libvirtd's unix socket, under 108 bytes; empty
	// means /run/libvirt/libvirt-sock.
	Socket string
	// URI is what to open there; empty means qemu:///system, or xen:///system.
	URI string
	// Cluster is the id of the cluster of hosts that this host is of. Domains of
	// another are foreign.
	Cluster string
	// Accel is auto (default), kvm, tcg or xen.
	Accel string
	// PassCPU gives each machine that starts the host's own CPU, and none a named model.
	PassCPU bool
	// Plugged is called with the bridge of each card of a machine that was just started or received. If it
	// fails, the machine is ended. It may be nil.
	Plugged func(bridge string) error
	// Multifd lets large machines leave on several connections.
	Multifd bool
	Log     *slog.Logger
}
