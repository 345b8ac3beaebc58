// Package appguard stands between accounts and the web applications of /etc/vcn/apps. It asks the kernel whose
// connection it has, and writes that account into the header X-Vcn-Account.
//
//	a port ── nftables (tproxy) ──▶ 127.0.0.1:1023 ─┐    an account: httputil.ReverseProxy
//	                                                ├─▶
//	a socket, whose original is now PATH.app ───────┘    the system: bytes as they come
//
// Decisions: docs/design/access.md.
package appguard
