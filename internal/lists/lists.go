package lists

// Equal reports whether two lists have equal elements. It distinguishes a nil list from an empty one, as JSON does. It
// takes constant time if the lists share their memory.
func Equal[T any](a, b []T, equal func(x, y *T) bool) bool {
	if len(a) != len(b) || (a == nil) != (b == nil) {
		return false
	}
	return commonPrefix(a, b, equal) == len(a)
}

// CommonEnds returns the number of elements with which both lists begin, and the number of further elements with which
// both end.
func CommonEnds[T any](a, b []T, equal func(x, y *T) bool) (prefix, suffix int) {
	prefix = commonPrefix(a, b, equal)
	rest := min(len(a), len(b)) - prefix
	for suffix < rest && equal(&a[len(a)-1-suffix], &b[len(b)-1-suffix]) {
		suffix++
	}
	return prefix, suffix
}

func commonPrefix[T any](a, b []T, equal func(x, y *T) bool) (n int) {
	shorter := min(len(a), len(b))
	if shorter > 0 && &a[0] == &b[0] {
		return shorter
	}
	for n < shorter && equal(&a[n], &b[n]) {
		n++
	}
	return n
}
