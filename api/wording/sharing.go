package wording

import (
	"strings"

	"vcn/api"
)

// StillOpenIn warns of the clusters that keep a private volume although their owners may not mount it. It is empty if
// there is none.
func StillOpenIn(v api.Volume) string {
	if len(v.OpenIn) == 0 {
		return ""
	}
	return "It stays in " + strings.Join(v.OpenIn, ", ") + ", where others can still read it. Remove the volume there, or ask a manager to release those clusters."
}
