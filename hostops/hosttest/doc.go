// Package hosttest is the conformance suite of hostops: one function for each
// interface, which real drivers and the fake host must both pass. A factory
// gives each case an empty environment of its own, and the few things that
// only the implementation can do: a foreign object, damage, a base image.
//
//	fake_test.go, libvirt/rooted_test.go, … ─factory─▶ TestDomains(t, factory) ─▶ cases
//
// The cases know the contract only. What is special to one driver is tested beside it.
//
// Decisions: docs/design/agent.md.
package hosttest
