// Package httpapi is the HTTP server of a host. It serves the public API under /v1, the API's documentation, health
// checks and metrics. It also serves the internal routes that agents and other hosts call.
//
//	request ─▶ does this host lead? ── yes ─▶ check token and action ─▶ operation ─▶ package present
//	              └─ no ─▶ is a leader known within 5 s? ── yes ─▶ forward the request to it
//	                          └─ no ─▶ answer a read from this host's own state (X-Vcn-Stale), or 503
//
// Terminals and file transfers are not forwarded. The leader only authorises them, and the host that received the
// request connects to the frontend by ssh.
//
// Clients can rely on the following:
//
//   - Any host accepts any request, and a client sees its own changes.
//   - 429 and 503 mean that nothing was done. 504 means that the outcome is unknown. A request with an
//     Idempotency-Key can then be repeated safely.
//   - An object of another project is treated as if it did not exist.
//   - A secret appears only in the answer that creates it, and never in the log. Personal links are the exception:
//     they can be read again.
//
// server_flight.go limits the concurrent requests of each caller. A handler must call limit.Yield when it waits, so
// that other requests can run. server_dryrun.go implements dry runs, and server_stale.go lists the reads that work
// without a leader.
//
// The name of a file begins with its subject:
//
//	server_       routing and forwarding               auth_     tokens, logins and rights
//	reservation_  bookings, offers and changes         calendar  free capacity and feeds
//	node_         power, consoles and usage            host_     agents, drains and installation
//	account_      terminals, files and applications    disk_     data volumes and backups
//	project_      members, approvals and the ledger    image_    images, rolls and packages
//	site_         doctor, events, audit trail, CA      network_  pools and DNS names
//
// See docs/design/access.md for the design, and docs/developing.md for how to add a route.
package httpapi
