// Package qemupath makes directories that other users may pass through without
// seeing what is in them. The modes hold whatever the process's umask is.
//
//	vcnd (root) ── makes ──▶ /var/lib/vcn/nodes/r1/frontend/seed-1.iso
//	                            x       x    x     x       owner set by libvirt
//	QEMU (libvirt-qemu) ── opens ──────────────────────────────┘
//
// Decisions: docs/design/agent.md.
package qemupath
