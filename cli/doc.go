// Package cli implements vcnctl. It is an ordinary client of the public API, so any other program can do what
// vcnctl does. The exception is "vcnctl simulate", which runs the planner locally.
//
//	arguments, environment, config.yaml ─▶ command ─▶ api/client ─▶ any host
//	                                          ├─▶ stdout: the result, as a table, JSON or YAML
//	                                          └─▶ stderr: progress and errors
//
// [Main] receives the arguments, the streams and the environment as parameters, and returns the exit code. Tests can
// therefore run whole commands without starting a process.
//
// This package only builds the tree of commands. The commands themselves are in one package for each subject, such
// as reservation, volume and site. Package app has the code that they share.
//
// "make update" generates docs/reference/cli.md from the tree of commands, and a test fails if that page is outdated.
//
// See docs/design/access.md for the design, and docs/developing.md for how to add a command.
package cli
