// Package people answers the leader's requests about persons, their sessions and their memberships.
//
//	httpapi ──▶ Service ──▶ Leader.Apply ──▶ fsm
//
//	login.go, device_login.go, session_use.go  logins and sessions
//	members.go, invitations.go                 roles in a project
//	persons.go, person_*.go, lapse_mail.go     the people of the site
//	leftovers_*.go, orphans.go                 what a person leaves behind
//
// These requests plan no capacity, so the package needs only the few calls of [Leader], and does not import daemon/control.
// The consequences of a lost role are in the state machine (fsm/project_roles.go). The accounts in clusters follow by a
// task of daemon/control.
package people
