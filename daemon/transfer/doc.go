// Package transfer streams images, disks, and the memory of migrating nodes, from one host to another. Both
// ends use the listener between hosts, which has authenticated the peer.
//
//	agent ──▶ Fetcher ── GET  /internal/images/{digest}   ──▶ Server ──▶ Images
//	                  ── POST /internal/memories/{ticket} ──▶        ──▶ Memories
//	                  ── GET  …/{ticket}/{number}         ──▶        ──▶ its channels, each on a connection of its own
//	                  ── GET, POST /internal/disks/…      ──▶        ──▶ Disks
//
// A leader without the password of the backups reaches them in the same way, by RemoteBackups.
package transfer
