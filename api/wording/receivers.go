package wording

import (
	"cmp"
	"strings"

	"vcn/api"
)

// Owner returns the name of a reservation's owner, or its id if it has no name.
func Owner(r api.Reservation) string { return cmp.Or(r.OwnerName, r.Owner) }

// Receivers lists who gets mail about a reservation. The operators get it if nobody else does.
func Receivers(r api.Reservation) string {
	return cmp.Or(strings.Join(r.Receivers, ", "), "only the site's operators")
}
