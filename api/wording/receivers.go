package wording

import (
	"cmp"
	"strings"

	"vcn/api"
)

// Receivers lists who gets mail about a reservation. The operators get it if nobody else does.
func Receivers(r api.Reservation) string {
	return cmp.Or(strings.Join(r.Receivers, ", "), "only the site's operators")
}
