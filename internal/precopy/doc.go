// Package precopy has the rules of a live migration: how many connections carry a node's memory, when the node is paused
// for the rest, and when the copy is given up. Drivers apply them, and the planner estimates by them. It imports nothing
// of ours, and reads no clock.
//
//	copy all memory ─▶ copy what has changed ─┬─ little is left ───▶ the hypervisor pauses it for a moment
//	                      ▲                   ├─ no gain, and the rest fits into the bound ─▶ pause it
//	                      └──── it shrinks ───┴─ no gain, and it does not fit ──────────────▶ give up
//
// Decisions: docs/design/agent.md.
package precopy
