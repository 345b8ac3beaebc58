// Package caller says who makes a request, and what they may do.
//
//	token ──httpapi──▶ Caller ──▶ control ──▶ events, refusals, idempotency keys
//	                     │ Grants
//	route ── Action ──▶ May(action, project) ◀── the table of roles (rights.go)
//
// May decides by roles, and Entitled by who owns an object (ownership.go). MayDo asks both. The zero Caller may do nothing.
//
// Decisions: docs/design/access.md.
package caller
