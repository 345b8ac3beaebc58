// Package rights says what a caller may do with another person's home, and with a cluster that has one.
//
//	                       its person, managers, operators   other members
//	any home               everything                        see it, enlarge it, back it up
//	a shared one                                             also mount it, copy it, read its snapshots and backups
//	a cluster that has     everything                        see it, join it without sudo, work as their own account,
//	a private one                                            leave it, extend it, release it; with sudo there, everything
//
// A snapshot of a home counts as that home. Others do not copy the homes of a cluster that has a private one.
// The caller's role in the project is checked before, and elsewhere.
//
// The package is pure. daemon/control asks it about volumes, bookings and changes, and daemon/httpapi about the
// ways into a cluster. Each refusal is an *api.Problem that says whose home it is, and what would help.
package rights
