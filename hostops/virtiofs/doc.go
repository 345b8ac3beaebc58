// Package virtiofs is hostops.Shares with virtiofsd. Each node has one process for each share. It runs as the
// share's account, with the share as its root directory and without a network, and it refuses all writes.
// Under systemd it has a scope in machine.slice.
//
//	Watch ─▶ probe, as the account ─▶ Fault
//	Serve ─▶ probe ─▶ virtiofsd ◀─ socket ─ QEMU
//	                      └─ locks its record while it lives ◀─ List, Withdraw
//
// Only child processes touch a shared file system, so one that hangs never holds a thread of vcnd.
// libvirt could start virtiofsd itself, but only as root.
package virtiofs
