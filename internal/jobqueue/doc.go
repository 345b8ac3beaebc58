// Package jobqueue reads and writes what a cluster's scheduler says of its queue. The same lines go from a
// roll's hook to the host, and from there into the replicated state. docs/reference/rolls.md describes them.
//
// The text is a stranger's. Parse bounds all of it, and leaves out each line that it does not understand.
package jobqueue
