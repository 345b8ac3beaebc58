// Package rights applies the rule of ownership to requests.
//
//	fsm.View ── whose is it? ──▶ caller.Ownership ──▶ Caller.Entitled ──▶ a refusal, or the "may" of an answer
//
// The rule itself is [caller.Caller.Entitled], and docs/reference/rights.md has its table. This package knows which
// objects a request touches, such as the volumes of a booking, and what everybody may do with their own account.
//
// The Check functions do not look at roles, which daemon/httpapi has checked before. Each refusal is an *api.Problem
// that names the owner and says what would help. The package is pure.
package rights
