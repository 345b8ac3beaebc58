// Package lab makes machines in which drivers meet a real kernel: Debian's cloud kernel
// and systemd under QEMU, with 802.1Q, LVM, LIO and the iSCSI initiator. It needs root,
// and the tools that deploy/install-deps installs.
//
//	package list + root.sh ─▶ mmdebstrap ─▶ trim ─▶ mke2fs -d ─▶ Cache/<digest>/{root.img vmlinuz initrd}
//	                                                                │ never written
//	 test, vcn-lab                      initrd + labd + token       ▼
//	  Machine ──Start, Boot──▶ QEMU: root.img (snapshot) + spare0… + lab0 + eth0…
//	   │  Command, Put, Get ─▶ 127.0.0.1:port ─▶ user network ─▶ lab0 ─▶ labd (wire)
//	   │  Kill = power cut      ┌──────────── Cable: namespace without a name ───┐
//	   └─ Capture (pcap) ◀──────┤ tap ─┐                       ┌─ tap (other one) │
//	                            │      └── bridge "cable" ─────┘                  │
//	  Cable.Dial, Command ──────┤          host's Address                         │
//	                            └──────────────────────────────────────────────────┘
//
// There are two ways to use it:
//
//   - Test files of a driver with the build tag lab, in functions TestLab…, run inside a
//     machine: go test -exec "vcn-lab exec" (see vcnlab).
//   - Tests that need two machines, a wire or a power cut run on the host and use this
//     package. For and CableFor clean up after a test and keep the logs of a failed one.
//
// With Config.Server a machine is a server with Debian alone, on which a test installs something.
//
// The root file system is fresh at every Boot; only spare disks remember. With Config.Reboots it outlasts
// the machine's own reboots. Machines and cables end with the process.
//
// Bounds: 16 processors, 16 disks, 8 cards, at least 256 MiB of memory; 10 minutes to boot;
// a request of 4 MiB.
//
// Decisions: docs/design/testing.md.
package lab
