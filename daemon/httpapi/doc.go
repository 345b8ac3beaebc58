// Package httpapi is the HTTP server of a host: the public API /v1 with its OpenAPI
// document and documentation, health and metrics, and the internal routes that agents
// and other hosts use. A file's prefix is its subject:
//
//	server_       routes and their groups, forwarding     auth_     tokens, logins, rights
//	reservation_  booking, offers, changes, series        calendar  free room, feeds, policy
//	node_         power, consoles, usage                  host_     agents, drains, installs
//	account_      shells, files, applications, links      disk_     data volumes, backups
//	project_      members, approvals, ledger              image_    images, rolls, packages
//	site_         doctor, events, audit, CA, snapshots    network_  pools, DNS names
//
//	public TLS listener                         internal mTLS listener
//	  │                                           │
//	  ├─ /docs /openapi.json /healthz /metrics    ├─ /internal/… agents: assignment, report, register
//	  └─ /v1/… ── route                           └─ /v1/…  forwarded by another host
//	       │ body read whole, bounded                  │ sender's certificate = X-Vcn-Forwarded
//	       ├─ this host leads ─────────┐               ├─ this host leads ──┐
//	       ├─ a leader is known ── forward, one hop ──▶│                    │
//	       ├─ none: held ≤ 5 s         │               └─ else: 503, not    ▼
//	       └─ still none: GET at a peer├──▶ guard ──▶ operation ──▶ Control │ View ──▶ present
//	          from own state, X-Vcn-Stale   (token and action, checked by who answers)
//	          else 503 no_leader
//
// server_flight.go bounds each caller's requests. Code that waits during a request calls limit.Yield.
// server_dryrun.go serves a dry run with the operation's own handler, on a copy of the state.
// server_stale.go says what a host answers without a leader. Shells and files of accounts are not forwarded:
// the leader only decides, and the host that was asked enters the frontend by ssh (docs/design/way-in.md).
//
// What clients may rely on:
//
//   - Any host answers, and a client that has written reads its own writes.
//   - 429 and 503 mean that nothing was done. 504 means that the outcome is unknown; with an
//     Idempotency-Key the request can be repeated.
//   - Each route names an action, and internal/caller says who may do it. An object of
//     another project is answered as if it did not exist.
//   - No answer and no log line contains a secret, except the answer that creates it. Personal
//     links can be read again.
//
// Decisions: docs/design/httpapi.md.
package httpapi
