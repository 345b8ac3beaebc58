// Package certificate serves this host's certificate to clients of the API, and renews it long before
// it ends. A renewal needs no operator. If it keeps failing, the host warns.
//
//	due ──▶ new key and request ──Sign──▶ leader ──▶ Use between hosts ──▶ Save ──▶ serve
package certificate
