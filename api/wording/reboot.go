package wording

import (
	"strings"

	"vcn/api"
)

// RebootNotes says who notices the reboot of a host, and what it waits for.
func RebootNotes(r api.HostReboot) string {
	var notes []string
	add := func(what string, clusters []string) {
		if len(clusters) > 0 {
			notes = append(notes, what+": "+strings.Join(clusters, ", "))
		}
	}
	add("nodes restart", r.Restarts)
	add("nodes pause", r.Pauses)
	add("moves live", r.Migrates)
	if r.Message != "" {
		notes = append(notes, r.Message)
	}
	return strings.Join(notes, "; ")
}
