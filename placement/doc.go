// Package placement chooses a host for each node and disk of a reservation.
//
// An Inventory contains the hosts and their bookings over time. It answers these questions:
//
//	Plan       Where does a request fit in a given slot? If it does not fit, *NoFit says why.
//	Earliest   What is the first start at which it fits?
//	Longest    How long can it last from a given start?
//	Most       How many of its nodes fit?
//	Extend     How far can existing bookings be extended?
//	FreeOver   How much capacity is free on all hosts together?
//	Why        Why was a node placed on its host?
//
// A node stays on one host for its whole slot. It fits on a host if there is enough of each resource at every
// instant of the slot. That includes the host's devices, such as GPUs (kinds.go). A long slot may span a short
// shutdown of the whole site (pause.go).
//
// The package reads no clock, random numbers or files, so the same input always gives the same answer.
//
// If all nodes for each class of host have the same size, a request is refused only if it cannot fit. With mixed
// sizes, a request may in rare cases be refused although another arrangement would fit.
//
// See docs/design/planning.md, which has an example of how Earliest searches.
package placement
