package hostops

import (
	"context"
	"time"
)

// LeasedNode names a node of a host, as it was started.
type LeasedNode struct {
	Reservation string
	Node        string
	Generation  uint64
}

// Leases limits how long nodes may use their networks. All nodes that are not named may do so
// without end.
type Leases interface {
	// Renew replaces all leases of this host. What the leased nodes send passes for d from now, and is
	// dropped after that, whether or not this process still runs. What the silent nodes send is dropped
	// from now on. Nodes may be named before they are started. After an error no lease counts as held.
	Renew(ctx context.Context, d time.Duration, leased, silent []LeasedNode) error
}
