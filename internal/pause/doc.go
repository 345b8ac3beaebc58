// Package pause lets a caller wait for a while, and no longer than its context lives. Backoff says how long.
//
//	For(ctx, d) ──▶ d has passed: true
//	          └───▶ ctx ended:    false
package pause
