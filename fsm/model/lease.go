package model

// LeaseRequest is what a host says when it asks the leader for a lease. It is not stored.
type LeaseRequest struct {
	// Away says that vcnd is being stopped, and that the host goes on.
	Away bool
	// Inherited says that the kernel may still have the lease of an earlier vcnd.
	Inherited bool `json:",omitempty"`
}
