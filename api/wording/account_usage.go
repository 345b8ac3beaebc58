package wording

import (
	"time"

	"vcn/api"
)

// SizeOutOf writes a size with its limit, if there is one.
func SizeOutOf(bytes, limit int64) string {
	if limit == 0 {
		return Size(api.Quantity(bytes))
	}
	return Size(api.Quantity(bytes)) + " of " + Size(api.Quantity(limit))
}

var accountLimits = map[api.AccountLimit]struct{ near, exceeded string }{
	api.AccountMemory: {"uses much memory", "lost a program: out of memory"},
	api.AccountTasks:  {"runs many processes", "lost a program: too many processes"},
	api.AccountHome:   {near: "little or no room in the home"},
}

// AccountWarnings names the limits that an account is near, and one that it has exceeded in the last hour.
func AccountWarnings(u api.AccountUsage, now time.Time) (all []string) {
	for _, limit := range u.Near {
		all = append(all, accountLimits[limit].near)
	}
	if now.Sub(u.ExceededAt) < time.Hour {
		all = append(all, accountLimits[u.Exceeded].exceeded)
	}
	return all
}
