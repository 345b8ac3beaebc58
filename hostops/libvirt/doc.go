// Package libvirt is hostops.Domains and hostops.Guests on libvirtd, over its unix
// socket, in pure Go. Nothing outside this package knows libvirt.
//
//	DomainSpec ─parts─▶ domain XML (+ our metadata) ─define─ create ─▶ QEMU
//	                    secret (CHAP, ephemeral) ───┘
//	Start: sysfs + the machines that run ─layout─▶ pinned cores, or a NUMA node to float in
//	List:  all domains ─live XML─▶ ours by metadata; ready = agent channel connected
//	Run:   guest-exec ─▶ guest-exec-status, again and again ─▶ exit code, outputs
//	Xen:   the same through libxl; the agent by a socket, readiness by XenStore (xen*.go)
//	Watch: lifecycle + agent events ─coalesced─▶ one channel; reconnects by itself
//
// What callers may rely on:
//
//   - The element <vcn:node> in a domain's metadata makes it ours, never its name.
//   - When the context ends, the call returns. What libvirtd had begun goes on there, and
//     the next call finds and completes it.
//   - A guest that stopped on an I/O error goes on at the next Ensure.
//   - Run never keeps a node from being stopped.
//
// Decisions: docs/design/agent.md.
package libvirt
