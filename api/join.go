package api

import "time"

// JoinInfo is what a server must know of a site before it joins, and by which it sees that it has joined.
type JoinInfo struct {
	ClusterID string    `json:"clusterId"`
	Name      string    `json:"name"`
	Time      time.Time `json:"time" doc:"of the host that answers"`
	Address   string    `json:"address" doc:"of the host that answers, in the network between hosts"`
	Hosts     []string  `json:"hosts" doc:"names of the registered hosts"`
	Expect    int       `json:"expect" doc:"voters that the site waits for before it takes reservations"`
	Forming   bool      `json:"forming" doc:"it still waits for them"`

	Voters            int    `json:"voters" doc:"raft.voters of the hosts"`
	Driver            string `json:"driver" doc:"the hosts' driver of private networks: vlan or vxlan"`
	MTU               int    `json:"mtu,omitempty" doc:"network.mtu of the hosts, if they set it"`
	NAT               string `json:"nat,omitempty" doc:"the network of the frontends behind NAT, if the site has one"`
	NeedsPublicBridge bool   `json:"needsPublicBridge,omitempty" doc:"the site has public addresses, so each gateway needs network.publicBridge"`
}

// JoinRequest is what a new host posts to /v1/join, with a join token as
// bearer. CSR is a PKCS #10 request in PEM.
type JoinRequest struct {
	HostID string   `json:"hostId"`
	Name   string   `json:"name"`
	CSR    string   `json:"csr"`
	Names  []string `json:"names,omitempty" doc:"DNS names and addresses by which clients reach it"`
	Cert   string   `json:"cert,omitempty" doc:"PEM: the old certificate of a member whose certificate has ended; the CSR must be signed with its key"`
}

// JoinResponse is what makes the new host a member.
type JoinResponse struct {
	ClusterID string   `json:"clusterId"`
	CA        string   `json:"ca" doc:"PEM"`
	Cert      string   `json:"cert" doc:"PEM"`
	GossipKey string   `json:"gossipKey" doc:"base64"`
	Peers     []string `json:"peers" doc:"gossip addresses of living hosts"`
}
