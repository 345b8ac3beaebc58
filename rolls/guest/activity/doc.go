// Package activity tells a host whether a node is in use, and when the queues of its schedulers change.
//
// Hosts ask all day, so it starts no other program while nothing happens.
//
// The hooks of schedulers: docs/reference/rolls.md, "Queues".
package activity
