// Package client speaks /v1 to a cluster of hosts over HTTPS. It survives the
// loss of any host: it holds a list of addresses, stays with the one that
// answered last, and goes on to the next when a host cannot be reached or
// answers that it cannot serve now.
//
//	call ──▶ attempt on host i ──▶ answer 2xx/4xx ──▶ result or *api.Problem
//	            │ no connection, a broken answer, 429, 502, 503, 504
//	            ▼
//	         host i+1 … after a whole round: wait (Retry-After, bounded) ──▶ again, until RetryFor is over
//
// What callers may rely on:
//
//   - Only a host with a certificate of the cluster's CA gets the token.
//   - No request is carried out twice: creates carry an idempotency key, and a request that
//     the hosts may not remember is repeated only if it cannot have been carried out.
//   - An answer may have any length. It is decoded while it arrives.
//
// Decisions: docs/design/access.md.
package client
