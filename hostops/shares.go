package hostops

import "context"

// Share is a directory of the host in a machine. The guest mounts it by its name, as virtiofs.
type Share struct {
	Name   string
	Socket string // of its server
}

// ShareServer is the process that serves one share to one machine.
type ShareServer struct {
	Node  LeasedNode
	Share string
	Ended bool
}

// Shares serves directories of the host to nodes, read-only. Only Serve waits for a shared file system.
type Shares interface {
	// Fault returns why a share cannot be served, or "". The text is for operators.
	Fault(name string) string
	// Serve starts a server, unless it runs. A server takes one machine, and ends with it. It outlives the driver.
	// ErrNotFound: the host has no such share.
	Serve(ctx context.Context, n LeasedNode, name string) (Share, error)
	// Withdraw ends and forgets the servers of all generations of a node.
	Withdraw(ctx context.Context, reservation, node string) error
	List(ctx context.Context) ([]ShareServer, error)
}
