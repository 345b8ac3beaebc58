package debversion

import (
	"cmp"
	"strings"

	"pault.ag/go/debian/version"
)

// Compare returns a negative number, 0 or a positive number if version a is older than, the same as or newer than b.
// It orders any two strings, because guests report versions and the replicated state depends on their order.
// That is why it does not use version.Parse, which refuses malformed versions.
func Compare(a, b string) int {
	epochA, upstreamA, revisionA := Split(a)
	epochB, upstreamB, revisionB := Split(b)
	return cmp.Or(
		version.Compare(version.Version{Version: epochA}, version.Version{Version: epochB}),
		version.Compare(version.Version{Version: upstreamA, Revision: revisionA}, version.Version{Version: upstreamB, Revision: revisionB}),
	)
}

// Split returns the parts of a version. Those that it lacks are empty.
func Split(text string) (epoch, upstream, revision string) {
	epoch, upstream, hasEpoch := strings.Cut(text, ":")
	if !hasEpoch {
		epoch, upstream = "", text
	}
	if i := strings.LastIndexByte(upstream, '-'); i >= 0 {
		upstream, revision = upstream[:i], upstream[i+1:]
	}
	return epoch, upstream, revision
}
