// Package scsi is the disk that vcn's own target serves: one SCSI block device (SPC-4,
// SBC-3) over one file or block device. It knows nothing of iSCSI. The reasons are
// in docs/design/storage.md.
//
//	session ──Exec(nexus, cdb, out)──▶ Unit ──┬─ our handlers ─▶ File (os file, faults, …)
//	      │                            │      └─ kept commands ─▶ gotgt api.SCSILu.PerformCommand
//	      │                            ├─ is a unit attention pending for this initiator?
//	      │                            └─ recover: a panic is HARDWARE ERROR, never the end of the process
//	      └─ExecNow: a READ of data that is in the page cache
//
// # Contract
//
//   - The unit serves what QEMU's initiator and the kernel's send to a disk. Any other
//     command gets INVALID COMMAND OPERATION CODE.
//   - A write that was answered is durable after SYNCHRONIZE CACHE or FUA; with
//     Config.WriteThrough, at once.
//   - An error of the file reaches the initiator. After a flush that may have lost
//     answered writes, the unit refuses writes and flushes for good (Config.OnFail,
//     Failed). Reads go on.
//   - Config.Mark is set while there are answered writes that no flush has made durable.
//     If the host has crashed in that state, reads, writes and flushes fail until the
//     caller clears the mark.
//   - Serial number and NAA come from Config.VolumeID, so a guest sees the same disk
//     wherever it is served.
package scsi
