// Package cli is vcnctl, the command of owners, users and operators. Whatever it does, any
// program can do over /v1, except simulation.
//
//	args, env, config.yaml ──▶ settings{hosts, CA, token} ──▶ api/client ──▶ any host
//	spec.yaml / blueprint + flags ──▶ api.Spec ──Validate──▶ reserve ──▶ progress until ready
//	question with ranges ──▶ when ──▶ offers ──▶ reserve --offer ID
//	flags of a change + what is there ──▶ api.Change ──▶ plan (--dry-run), or change until done (--wait)
//	calendar ──▶ chart{row per host, column per step} ──▶ blocks in colour | letters
//	simulate ──▶ cli/simulate ──▶ report
//	answer ──▶ table | json | yaml on stdout      errors ──▶ text | problem object on stderr
//
// [Main] takes everything that it touches (arguments, streams, environment) and returns
// the exit code. Only the answer to a command goes to stdout.
//
// This package builds the command tree and tests it whole. The commands are in one package for each
// subject, over cli/app.
//
// A test writes the reference docs/reference/cli.md from the command tree, and fails when it is stale.
//
// Decisions: docs/design/cli.md.
package cli
