// Package iscsi is the session layer of vcn's own iSCSI target (RFC 7143): logins
// with CHAP, sessions, and the transfer of data. It serves Devices and knows nothing
// of files; vcn's Device is scsi.Unit. The reasons are in docs/design/storage.md.
//
//	accept ─▶ login ──────────────▶ bind ─▶ full feature phase
//	  │ slot   │ address, IQN, CHAP   │       reader ─▶ task ─▶ (R2T ◀─▶ Data-Out) ─▶ worker ─▶ Device.Exec
//	  ▼        ▼                      │         │                                       │
//	refused  refused                  │         └─ quick: data in memory ─▶ queue ◀─────┘ Data-In, status
//	                                  │                                       └─▶ one writev for all of it
//	                                  └─ under one lock with Publish and Withdraw:
//	                                     is this access still in force? is an older
//	                                     session of this initiator gone?
//
// # Contract
//
// When Publish returns nil, no command runs any more of a session that the new access
// list or epoch does not cover, and others may log in. When Withdraw returns nil, no
// command of any session runs any more. If the context ends first, the target stays
// shut, and the same call goes on waiting. Fencing stands on this.
//
// A target has one session of each initiator name. A session has one connection and
// error recovery level 0.
//
// # Bounds
//
//	connections         1024 (Config.MaxConnections); addresses without access: 1/16 of it,
//	                    8 each; an address with access, without a session: 1/4 of it
//	login               15 s, 32 exchanges, 64 KiB of text
//	commands            64 outstanding and 32 running a session, 4096 running in all
//	data in memory      128 MiB a session, 1 GiB in all; beyond it: TASK SET FULL
//	unsent answers      16 to pings, text and rejects, then the session is not read any
//	                    more; 128 to commands
//	data-out            60 s for the burst that was asked for first (Config.DataTimeout)
//	stalled initiator   60 s, then its connection is cut (Config.SendTimeout)
//	log                 1 line a second for refused logins, 1 in 10 s for refused connections
package iscsi
