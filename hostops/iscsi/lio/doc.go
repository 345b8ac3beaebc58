// Package lio serves volumes by the kernel's own iSCSI target (LIO), which it drives
// through configfs. It keeps no table: every call says what is to be served, and the
// package reads from the kernel what is. The reasons, and what is weaker than in the
// embedded engine, are in docs/design/storage.md under "LIO".
//
//	Publish(export) ─▶ observe ─▶ fence ─▶ furnish ─▶ portals ─▶ enable
//
//	/sys/kernel/config/target
//	  core/fileio_N/vcn.OWNER.VOLUME      a backstore: a device or a file, opened with O_DSYNC
//	  iscsi/IQN/tpgt_1
//	    auth/userid                       vcn.OWNER.VOLUME: the mark
//	    lun/lun_1/unit ─▶ core/...
//	    acls/INITIATOR                    one for each host with access
//	      auth/{userid,password}  lun_1/unit  tag = "vcn GENERATION DIGEST"
//	    np/ADDRESS:PORT
//	    enable
//
// # Contract
//
// When Publish returns nil, no session of an older generation writes any more: the
// kernel has let the directory of its access entry go, which it does after the last command
// has come back. Withdraw does the same, to the last directory. Only what carries our
// mark is changed or removed.
//
// # Bounds
//
// 64 commands in a session's window; 512 MiB in one descriptor of UNMAP; paths of
// 255 bytes without a comma; CHAP users and secrets of 255 bytes that do not
// begin with NULL (the kernel's word for none); names in lower case; one secret
// for an initiator of a volume.
package lio
