// Package earlyhome knows the names by which the pages of releases 0.4 and 0.5 told a person's home from other volumes.
//
// The state reads them once, when the log gets format 9. The pages read them only until then. Old log entries depend on
// this package, so it never changes. It imports nothing of ours.
package earlyhome
