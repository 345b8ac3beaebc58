package allocs

import "runtime"

// Bytes returns how many bytes the process allocates while f runs. A test that uses it must not run in parallel.
func Bytes(f func()) int {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return int(after.TotalAlloc - before.TotalAlloc)
}
