// Package e2e holds the tests of the whole: real vcnd processes on four hosts of one
// testbed, real QEMU guests, a real Slurm. They run with the build tag rooted, as root,
// on the programs that "make build" made. Each test is a story with hosts of its own,
// and runs alone by its name: make TestClustersSurviveFaults.
//
//	         operator: vcnctl, ssh
//	───┬──────────────┬──────────────┬──────────────┬── private LAN 198.18.N.0/24
//	  h1             h2             h3             h4
//	gateway        storage        storage         (large, never a Raft peer)
//	compute        compute        compute        compute
//	voter          voter          voter          follower
//	  │ public LAN 198.19.N.0/24
//
// Decisions: docs/design/testing.md.
package e2e
