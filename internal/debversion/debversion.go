package debversion

import (
	"cmp"
	"strings"
)

// Compare returns -1, 0 or 1 as version a is older than, the same as or newer than b. It orders any two texts.
func Compare(a, b string) int {
	epochA, upstreamA, revisionA := Split(a)
	epochB, upstreamB, revisionB := Split(b)
	return cmp.Or(comparePart(epochA, epochB), comparePart(upstreamA, upstreamB), comparePart(revisionA, revisionB))
}

// Split returns the parts of a version. Those that it lacks are empty.
func Split(version string) (epoch, upstream, revision string) {
	epoch, upstream, hasEpoch := strings.Cut(version, ":")
	if !hasEpoch {
		epoch, upstream = "", version
	}
	if i := strings.LastIndexByte(upstream, '-'); i >= 0 {
		upstream, revision = upstream[:i], upstream[i+1:]
	}
	return epoch, upstream, revision
}

// comparePart compares alternating runs of other characters and of digits.
func comparePart(a, b string) int {
	for a != "" || b != "" {
		for weight(a) != 0 || weight(b) != 0 {
			if order := cmp.Compare(weight(a), weight(b)); order != 0 {
				return order
			}
			a, b = a[1:], b[1:]
		}
		var numberA, numberB string
		numberA, a = cutNumber(a)
		numberB, b = cutNumber(b)
		if order := cmp.Or(cmp.Compare(len(numberA), len(numberB)), strings.Compare(numberA, numberB)); order != 0 {
			return order
		}
	}
	return 0
}

// weight orders the first character of a text: a tilde, then the end or a digit, then letters, then all others.
func weight(text string) int {
	if text == "" {
		return 0
	}
	switch c := text[0]; {
	case c == '~':
		return -1
	case '0' <= c && c <= '9':
		return 0
	case 'a' <= c && c <= 'z', 'A' <= c && c <= 'Z':
		return int(c)
	default:
		return int(c) + 256
	}
}

// cutNumber returns the digits at the start of a text without leading zeros, and the rest.
func cutNumber(text string) (number, rest string) {
	rest = strings.TrimLeft(text, "0123456789")
	return strings.TrimLeft(text[:len(text)-len(rest)], "0"), rest
}
