// Package calendar adds up what is held of hosts over time, and decides whether more fits.
//
//	Booking ──Add, Remove──▶ Line: what is held of one host, as steps
//	                          │
//	            Peak over the slot
//	                          ▼
//	  capacity − held = free ──▶ Fits(want, free) ──▶ yes or no
//
// The leader plans with Lines, and the state machine admits with Lines. Both ask Fits, so a plan
// that fits is refused only if the state has changed meanwhile.
//
// Amounts has a number for each resource of the table in resource.go. A Line does not care what its
// holder is: a host, the pool of identifiers, or a stock of a Kind that the site has named.
//
// A slot is half-open: a booking that ends at an instant does not overlap one that begins then.
// A Line never changes once it is made: Add and Remove return another. So Lines may be shared
// between goroutines without locks.
//
// Nothing here reads a clock or depends on the order of a map, because the state machine uses it.
// The decisions are in docs/design/planning.md.
package calendar
