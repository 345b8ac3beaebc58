package hostops

import (
	"context"
	"io"
)

// Probe is a trial of private networks between two hosts.
type Probe struct {
	ID    uint32 // random; it tells the frames of this probe from all others
	To    []byte // the address that Echo has returned on the other host
	VLANs []int
}

// ProbeResult names the VLANs that have not carried a frame of full size there and back.
type ProbeResult struct {
	Lost   []int // they pass nothing
	Narrow []int // they pass only smaller frames
	// Needs is the MTU that the underlay needs. Passes is the one that the first narrow VLAN has.
	Needs, Passes int
}

// Probes tries the way that the frames of guests take between hosts. It makes no link, and disturbs no network in use.
type Probes interface {
	// Echo answers the frames of one probe until it is closed. ErrInvalid: this host's underlay is too small.
	Echo(id uint32) (address []byte, _ io.Closer, _ error)
	Probe(ctx context.Context, p Probe) (ProbeResult, error)
}
