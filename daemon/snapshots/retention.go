package snapshots

import "time"

const (
	keepNewest = 6  // however close they are
	keepHourly = 24 // the first of each hour that has one, so that a burst replaces none from before it
	keepDaily  = 7  // and the last of those on each day before
)

// surplus returns what need not be kept of a list whose newest comes first.
func surplus[T any](all []T, timeOf func(T) time.Time) (out []T) {
	hours, days := 0, map[string]bool{}
	for i, c := range all {
		at := timeOf(c).UTC()
		day := at.Format(time.DateOnly)
		firstOfHour := i == len(all)-1 || timeOf(all[i+1]).Before(at.Truncate(time.Hour))
		switch {
		case firstOfHour && hours < keepHourly:
			hours++
		case firstOfHour && !days[day] && len(days) < keepDaily:
			days[day] = true
		case i >= keepNewest:
			out = append(out, c)
		}
	}
	return out
}
