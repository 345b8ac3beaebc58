// Package netlink is hostops.Networks: private networks of clusters as kernel links,
// without any program.
//
//	        host A                                host B
//	guests ─ taps ─ bridge vcnb20                 bridge vcnb20 ─ taps ─ guests
//	                  └ port vcnv20 ══ underlay ══ port vcnv20 ┘
//	          vlan driver:  802.1Q link of the underlay, VLAN 20
//	          vxlan driver: VXLAN link, VNI base + 20, one flood entry per peer
//
// What callers may rely on:
//
//   - Only links with the alias vcn:<cluster of hosts>:<reservation> are touched.
//   - The only tag on the underlay is vcn's own: frames that guests tag are dropped.
//   - A frontend's public tap carries only ARP and unicast IPv4 of the frontend's own addresses.
//     That of a closed cluster carries only the connections that its rules allow.
//   - A frontend behind NAT reaches neither a host, nor the hosts' network, nor another cluster.
//   - VXLAN is taken only from the network between hosts.
//   - A public tap is put back on its bridge only with the guard of its present rules.
//   - The host cannot be reached from a private network, nor reach into it.
//   - A network whose frames the host's firewall drops is listed as unhealthy, with the remedy.
//
// Decisions: docs/design/network.md.
package netlink
