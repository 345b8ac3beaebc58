// Package project has the commands for projects: their limits, members, approvals, usage and audit log.
package project
