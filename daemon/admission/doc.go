// Package admission decides whether this machine may run as the host whose data directory it has. A
// copy of a data directory must not vote, start nodes or serve disks. The package gathers the
// evidence and acts on the verdict; the rule is in internal/place.
//
//	marks of this machine, answers of other hosts ──▶ place.Judge ──▶ save the new place, or Refuse
//
// Other hosts answer only if they believe this one, so CatchUp comes first.
// An Adoption is "vcnd adopt": the operator declares that the host has moved here.
//
// Decisions: docs/design/raft.md.
package admission
