// Package revocation works out what must be taken away again after a restore, and which other changes are lost.
//
//	audit trails ──history.go────────┐
//	                                 ├──▶ History ──Revocations──▶ fsm.AccessRevoke
//	assignments ──assignments.go─────┘
//
// The last change of a grant decides. If a restore has lost it, and it has not given the grant, it is repeated. So a
// member who was removed and added again stays, and what somebody decides after the restore stands.
//
// The package is pure: daemon/control asks the hosts, and commits. Decisions: docs/design/access.md.
package revocation
