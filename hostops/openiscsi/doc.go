// Package openiscsi attaches volumes of other hosts with the kernel's own iSCSI
// initiator: hostops.Initiators by way of Debian's open-iscsi (iscsid and iscsiadm) and
// of sysfs. A volume of a storage host appears as a block device of the compute host,
// which hands it to the guest.
//
//	Attach ─▶ sysfs: ours already? ──same access──▶ look at its size again ─▶ path
//	            │ no, or another portal or secret (logged out first; in use: ErrBusy)
//	            ▼
//	      dial portal ─▶ records (0600, renamed into place) ─▶ iscsiadm --login ─▶ iscsid
//	                                                                                │
//	      path ◀─ LUN and serial are the volume's ◀─ udev's link ◀─ block device ◀──┘ kernel
//	Detach ─▶ nobody uses it ─▶ flush ─▶ iscsiadm --logout ─▶ records gone
//	List   ─▶ /sys/class/iscsi_session + our records
//
// Only sessions to our targets with our initiator name are touched. While a target is
// away I/O waits. The host does not look into a guest's disk. open-iscsi.service must not
// be stopped while guests run: it logs out of every session.
//
// Bounds:
//
//	one Attach or Detach    Config.Timeout, 60 s by default
//	dial                    5 s; then the target counts as away
//	login                   10 s for an answer; a target that is not ready is asked again meanwhile
//	logout                  15 s for an answer, then the session is cut
//	a tool that hangs       given up after its bound; it ends when the kernel lets it
//
// Decisions: docs/design/storage.md.
package openiscsi
