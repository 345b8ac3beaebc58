package vitals

// Shutdown says how far a host is with its reboot or power-off. It is empty at all other times.
type Shutdown string

const (
	// StoppingNodes means that the host powers its nodes off.
	StoppingNodes Shutdown = "stopping"
	// NodesStopped means that the host asks for no further lease. It may still serve disks.
	NodesStopped Shutdown = "stopped"
)
