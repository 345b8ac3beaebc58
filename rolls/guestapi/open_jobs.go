package guestapi

import "time"

// An open-ended job is one without a time limit, on a site that bounds how far ahead extra workers are booked. It waits
// with a short limit, so that it fits into a gap. Once it runs, OpenJobs lets its limit follow the ends of its workers.
const (
	// OpenJobSure is the least time that is worth the start of an open-ended job.
	OpenJobSure = time.Hour
	// OpenJobMargin is how long before its worker's end an open-ended job may be stopped.
	OpenJobMargin = 5 * time.Minute
)

// OpenJobLimit returns the time limit with which an open-ended job waits. extraFor is the site's policy, or 0.
func OpenJobLimit(extraFor time.Duration) time.Duration {
	if extraFor == 0 {
		return OpenJobSure + OpenJobMargin
	}
	return min(OpenJobSure+OpenJobMargin, extraFor.Truncate(time.Minute))
}
