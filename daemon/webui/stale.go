package webui

import (
	"sync/atomic"
	"time"

	"vcn/api"
	"vcn/api/client"
)

// staleness records whether the API has given a stale answer for a page.
type staleness struct {
	answer atomic.Pointer[client.Stale]
}

func (s *staleness) record(answer client.Stale) { s.answer.Store(&answer) }

// Age returns how old the state behind a stale answer is, or "" if no answer was stale.
func (s *staleness) Age(now time.Time) string {
	answer := s.answer.Load()
	if answer == nil {
		return ""
	}
	return api.FormatDuration(max(now.Sub(answer.LastChange).Truncate(time.Second), time.Second))
}
