package pause

import "time"

// Backoff gives the pauses between tries. They begin at First and double up to Max.
type Backoff struct {
	First, Max time.Duration
	failures   int
}

// Nth returns the pause after failure n of a series, counted from 0.
func (b Backoff) Nth(n int) time.Duration {
	if b.First > b.Max>>n {
		return b.Max
	}
	return b.First << n
}

// Next counts a failure and returns the pause after it.
func (b *Backoff) Next() time.Duration {
	b.failures++
	return b.Nth(b.failures - 1)
}

// Reset makes the next pause the first again.
func (b *Backoff) Reset() { b.failures = 0 }
