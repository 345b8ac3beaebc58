// Package proxy opens TCP connections through the proxy that HTTPS_PROXY names, unless NO_PROXY
// excepts the address. It speaks HTTP's CONNECT, also over TLS, and SOCKS 5. The proxy only carries
// bytes: the caller's TLS runs inside the tunnel.
//
//	address ──▶ in NO_PROXY, or of this machine ──▶ direct connection
//	        └─▶ any other ──▶ proxy ──▶ tunnel to the host
//
// Decisions: docs/design/access.md.
package proxy
