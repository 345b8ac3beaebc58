// Package targetd is the target process: it serves volumes of this host over iSCSI, and
// the daemon drives it through a unix socket. It is a process of its own, so that
// restarting or upgrading the daemon never stops a disk. The reasons are in
// docs/design/storage.md.
//
//	daemon ── Client ── JSON over HTTP, unix socket 0600 ──▶ Server ─▶ exports.json (fsync + rename)
//	(hostops.Targets)                                          │
//	                                                         engine
//	                              ┌────────────────────────────┴───────────┐
//	                              ▼ embedded                               ▼ LIO
//	          iscsi.Server ─▶ scsi.Unit ─▶ file or device    lio.Engine ─▶ configfs ─▶ kernel
//	                ▲                                                        ▲
//	guest ── QEMU's or the kernel's initiator ── iSCSI, CHAP ────────────────┘
//
// The table, generations, validation and order are here, and one operation runs for a volume at
// a time. An engine opens, serves, cuts and drains. Config.Engine chooses it: auto takes LIO
// where the kernel has it; Client.Engine says which one it is and why.
//
// # Publish, in order
//
//	refuse a lower generation ─▶ write the table ─▶ shut the target to logins
//	  ─▶ cut and drain the sessions that are not covered any more ─▶ open it
//
// If the caller gives up waiting, the target stays shut; the same Publish, repeated, goes on
// waiting. Every call is idempotent.
//
// # Lost writes
//
// If the host has crashed while a volume had unflushed writes, the embedded engine fails all
// I/O of that volume, and List says Lost. Only a higher generation, or a Withdraw, ends that.
//
// # Start and end
//
// At the start everything in the table is published before the portal listens. A volume that
// cannot be opened is listed as failed. A table that cannot be read ends the process. At the
// end (context) the control socket closes, then the embedded engine's sessions; their commands
// are drained and the volumes flushed. LIO's sessions go on without this process.
package targetd
