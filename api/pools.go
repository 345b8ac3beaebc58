package api

import (
	"fmt"
	"strings"
)

// PathPools has the pools of identifiers: GET List[Pool]; POST PoolRequest adds ranges, and POST /remove
// PoolRequest takes added ones back. Both answer List[Pool].
const PathPools = "/v1/pools"

// Pool is the VLANs, private subnets or public addresses of which each cluster needs one.
type Pool struct {
	Kind   string      `json:"kind" enum:"vlan,subnet,public"`
	Name   string      `json:"name" doc:"of its identifiers, for people"`
	Ranges []PoolRange `json:"ranges" doc:"those from which clusters get identifiers"`
	Size   int         `json:"size"`
	Free   int         `json:"free" doc:"how many no cluster has now"`
	Booked int         `json:"booked" doc:"the most that are booked for one instant, from now on; at size, reservations for that instant are refused"`

	Retiring []RetiringRange `json:"retiring,omitempty" doc:"retired ranges that are not free yet; size and free do not count them"`
}

// RetiringRange is a range that gives out nothing new, and goes when it is free.
type RetiringRange struct {
	PoolRange
	Holders []string `json:"holders" doc:"PROJECT/NAME of each reservation or series that has an identifier of it"`
}

// String is for people.
func (r RetiringRange) String() string {
	const few = 3
	holders := strings.Join(r.Holders[:min(len(r.Holders), few)], ", ")
	if more := len(r.Holders) - few; more > 0 {
		holders += fmt.Sprintf(" and %d more", more)
	}
	return fmt.Sprintf("%s (retiring; held by %s)", r.PoolRange, holders)
}

// PoolRange is a part of a pool.
type PoolRange struct {
	Range     string `json:"range"`
	Gateway   string `json:"gateway,omitempty" doc:"of the network of public addresses"`
	BehindNAT bool   `json:"behindNat,omitempty" doc:"these addresses are private, and each gateway translates them"`
}

// String is for people.
func (r PoolRange) String() string {
	if r.BehindNAT {
		return r.Range + " behind NAT"
	}
	if r.Gateway == "" {
		return r.Range
	}
	return r.Range + " via " + r.Gateway
}

// PoolRequest names a range of one pool or more.
type PoolRequest struct {
	VLANs         string `json:"vlans,omitempty" doc:"FIRST-LAST, such as 2000-2999"`
	Subnets       string `json:"subnets,omitempty" doc:"an IPv4 network that subnets of the usual size are cut from, such as 10.128.0.0/10"`
	PublicPool    string `json:"publicPool,omitempty" doc:"FIRST-LAST/BITS, such as 192.0.2.100-192.0.2.199/24"`
	PublicGateway string `json:"publicGateway,omitempty" doc:"gateway of these addresses, if their network is a new one"`
}

// PoolGatewayRequest names the new router of a public network.
type PoolGatewayRequest struct {
	PublicGateway string `json:"publicGateway" doc:"an address in one of the public networks, and in none of its ranges"`
}
