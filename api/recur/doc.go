// Package recur turns a slot that repeats into its dates. It reads no clock: the
// present is an argument.
//
//	slot.start, zone ──▶ first start ──▶ wall time of the zone ──▶ rrule-go (floating time)
//	slot.repeat ─────────────────────────────────────────────────▶     │ wall times in order
//	                                                                   ▼
//	        Dates ◀── slot.except ◀── COUNT, UNTIL, limits ◀── wall time to moment
//	        Skipped ◀── wall times that clocks never show ────────────┘
//
// Every date is as long as the first one, in hours. A first start that the rule does not
// give is an error that names the next one.
//
// Bounds: at most 400 dates (or what the caller allows, if that is less), from the first
// start to the last at most 5 years; a rule of at most 512 bytes, 400 exceptions.
//
// Decisions: docs/design/access.md.
package recur
