// Package labguest reserves a cluster on two hosts as an operator makes them. Both have
// systemd, the distribution's libvirtd, the Debian package, a trunk that carries tagged
// frames, and the kernel's iSCSI initiator, and the first an LVM volume group. The first
// runs Debian 13 and the second Debian 12, unless -a and -b name others. With
// -installs the second is bought empty, and installs itself over the trunk from the first.
// Its tests have the tag labguest and want root; "make lab-guest" runs them, "make
// lab-install" with that option, and "make lab-live" with Debian 13 on both. "make lab-devices" has one
// host instead, which passes emulated devices through to its workers. In "make lab-xen" the second host
// runs under Xen, and the first is a host of test/testbed. "make lab-server" has no cluster: it runs
// TestServer of hostops/libvirt on a server with Debian's defaults. In "make lab-reboot" such a server
// reboots beside two hosts of test/testbed. In "make lab-encrypt" it is alone, and follows docs/howto/host-storage.md.
//
//	this machine ── vcnctl, ssh ──┬── trunk ──────────────┬───── public LAN
//	  images, built before        │ eth0                  │ eth0       │ eth1 in br-pub
//	  │ mke2fs -d            ┌────┴───────────┐     ┌─────┴────────────┴──┐
//	  └─────────────────────▶│ host-a         │     │ host-b              │
//	                         │ storage,compute│iSCSI│ gateway             │
//	                         │ VG vcn ─ LVs ──┼────▶│ /dev/sd… ─ frontend │
//	                         │ worker         │ VLAN│                     │
//	                         └────────────────┘     └─────────────────────┘
//
// Decisions: docs/design/testing.md.
package labguest
