// Package limits shares a node between its accounts. Each has one cgroup, its slice. When memory or tasks run
// out, the account that uses most loses a program.
//
// Processes and cgroups come and go while they are read, so a file that cannot be read counts as empty.
//
// Decisions: docs/design/images.md.
package limits
