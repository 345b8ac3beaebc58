// Package spellings finds input that a release accepted, and that today's code refuses or reads otherwise.
//
//	flags of the command tree ─┐                         ┌─▶ requests to a canned host ─┐
//	fields of sample files ────┼─▶ spellings ─▶ [Case] ──┤                              ├─▶ [Reading]
//	lists of people ───────────┘                         └─▶ vcnd.yaml, roll.yaml ──────┘
//
// The script record copies this package into the tree of a release, where [Record] writes each accepted case
// with its reading. So the package must compile in every release. [Compare] replays the recordings with
// today's code, and needs no history. The tests that call both are in package cli.
//
// Commands run in this process, in virtual time. The canned host is an [net/http.RoundTripper], so no
// value makes a command open a connection. Commands that would dial or start a program only parse their flags.
//
// The canned host refuses nothing. So this package does not see what only real hosts check.
package spellings
