// Package progress waits for a reservation or a change, and shows how far its nodes are. It has no command.
package progress
