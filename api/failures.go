package api

import (
	"slices"
	"strings"
)

// failureWords are the last words of the kinds of events that tell of a failure.
var failureWords = []string{"failed", "image_failed", "lost", "disk_lost", "many_lost", "dead", "damaged", "degraded",
	"missing_resources", "disk_full", "short", "aborted", "copy_refused", "cut_off", "writes_lost"}

// IsFailure reports whether events of a kind tell that something has failed, is lost, or has run full.
func IsFailure(kind string) bool {
	return slices.Contains(failureWords, kind[strings.LastIndexByte(kind, '.')+1:])
}
