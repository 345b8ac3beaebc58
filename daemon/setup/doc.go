// Package setup takes a server from the installed package to a running host. It is "vcnd init" and "vcnd join" for
// a server whose operator has not written its address into vcnd.yaml.
//
//	addresses.go  choose the address between hosts, and the one that users reach
//	checks.go     check KVM, disk space, the mirror, the clock and the MTU      nothing has changed so far
//	file.go       write vcnd.yaml
//	              make the host's identity, with package bootstrap
//	services.go   start vcnd, and wait until it answers
//	operator.go   init only: the operator's context, a project, a login link and a join token
//
// A second run skips the steps that are done, so it also finishes a run that was cut short.
//
// Decisions: docs/design/overview.md.
package setup
