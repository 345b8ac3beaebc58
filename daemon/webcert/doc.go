// Package webcert gives the pages a certificate that browsers trust. It comes from the operator's
// files or from an ACME server (RFC 8555). vcn's own clients still get the host's certificate.
//
//	files, read every 5 s ───────────────┐
//	another host with the same names ────┼─▶ Keeper ──▶ TLSConfig ──▶ browsers that ask for its names
//	ACME server ◀── order ── first host ─┘
//	   └── TLS-ALPN-01 ──▶ any host: the first has given all others the answer
//
// Decisions: docs/design/access.md.
package webcert
