// Package volume has the commands for data volumes, their snapshots and backups, and stores.
package volume
