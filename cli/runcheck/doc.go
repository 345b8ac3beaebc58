// Package runcheck says before the booking why a run will not work, and what would fit.
//
//	the command ──▶ simple commands ──▶ programs and their rolls
//	                  ▲     │       ──▶ files, as they are sent
//	                  │     ▼       ──▶ jobs, against the workers and the slot
//	             wrappers, sh -c, scripts
//
// It reads the commands in the order in which they would run, and runs nothing. A false warning
// is worse than none. So it is silent about a command that runs only under a condition, about a
// word with a variable, and about whatever an earlier command may have made or installed.
//
// It imports only api and internal.
package runcheck
