// Package reservation implements the vcnctl commands that book, show, change and release clusters. It also has the
// commands for a cluster's nodes and accounts, and "vcnctl run".
//
//	file or blueprint + flags ─▶ api.Spec ─▶ validate ─▶ reserve ─▶ show progress
//	reservation + flags ───────▶ api.Change ───────────▶ change, or show the plan of a dry run
//
// Most files are named after their command. The files spec*.go build a specification from flags, and options.go creates
// those flags from the table in api/option. vcnctl validates a specification before it sends it, so that an error can
// name the flag that caused it.
//
// See docs/design/access.md for the design, and docs/developing.md for how to add a command or an option.
package reservation
