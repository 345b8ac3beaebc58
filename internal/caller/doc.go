// Package caller says who makes a request, and what they may do.
//
//	token ──httpapi──▶ Caller ──▶ control ──▶ events, refusals, idempotency keys
//	                     │ Grants
//	route ── Action ──▶ May(action, project) ◀── the table of roles (rights.go)
//
// May is the only function that decides. The zero Caller may do nothing.
//
// Decisions: docs/design/httpapi.md.
package caller
