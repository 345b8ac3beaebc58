package plan

import (
	"time"

	"vcn/api"
)

// Zone returns the time zone of a name, or UTC if it names none.
func Zone(name string) *time.Location {
	if z, err := api.LoadZone(name); err == nil && name != "" {
		return z
	}
	return time.UTC
}
