package wording

import "strings"

// SkippedOccurrence says why a series has no reservation at a local time of api.SeriesResult.Skipped.
func SkippedOccurrence(local string) string {
	day, clock, _ := strings.Cut(local, "T")
	return "The series skips " + day + ", because the clocks are put forward and " + clock + " does not exist on that day."
}
