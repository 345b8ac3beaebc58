// Package transfer streams images, and the memory of migrating nodes, from one host to another. Both
// ends use the listener between hosts, which has authenticated the peer.
//
//	agent ──▶ Fetcher ── GET  /internal/images/{digest}   ──▶ Server ──▶ Images
//	                  ── POST /internal/memories/{ticket} ──▶        ──▶ Memories
package transfer
