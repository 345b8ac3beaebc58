// Package netboot lets machines install themselves from the network: a machine that an operator has
// ordered boots, gets a Debian system with vcn on its disk, and joins the cluster of hosts.
//
//	Order ─▶ installs.json            site's DHCP server ──address──┐
//	           │ only ordered ones                                  ▼
//	 proxy DHCP ──name of a loader──▶ firmware ◀──TFTP── loader ──HTTP──▶ kernel, initrd
//	                                                                │ pin, key
//	 image ◀── built once, by images ── HTTP ──▶ installer ◀────────┘
//	                                               │ TLS: disks, then what makes it this host
//	                                               ▼
//	                                   disk ─▶ boots ─▶ vcnd join
//
// What somebody else in the installation network can do: DHCP, TFTP and HTTP prove nothing, so whoever
// can answer in this host's place can install a system of his own on a machine that boots there. Who only
// listens learns nothing that lets him join: the kernel's command line pins the service's certificate, the
// join token goes over TLS, once, to the installer that came first with the key of that boot, after it has
// written the image. Somebody who takes the machine's hardware address and its place gets the token
// instead; then the machine itself is refused, and the operator sees that. The token ends after an hour.
//
// The image is checked by the digest that came over TLS. It holds no keys.
//
// Decisions: docs/design/overview.md.
package netboot
