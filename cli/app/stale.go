package app

import (
	"time"

	"vcn/api"
	"vcn/api/client"
)

// warnOfStale says that an answer is stale, and how old it is. Further answers from the same state get no warning.
func (a *App) warnOfStale(stale client.Stale) {
	if last := a.staleNoted.Swap(&stale); last != nil && *last == stale {
		return
	}
	const warning = "warning: this answer may be out of date: %s reaches no leader"
	if stale.LastChange.IsZero() {
		a.Note(warning, stale.Host)
		return
	}
	age := max(a.Now().Sub(stale.LastChange).Truncate(time.Second), time.Second)
	a.Note(warning+", and its state is %s old", stale.Host, api.FormatDuration(age))
}
