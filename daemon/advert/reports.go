package advert

import (
	"context"
	"errors"
	"sync"
	"time"
)

// unreportedAfter is how long reports may fail while a host leads. One try takes up to ten seconds.
const unreportedAfter = 30 * time.Second

// ReportWatch knows since when this host's reports fail although a host leads.
type ReportWatch struct {
	mu    sync.Mutex
	since time.Time
}

// Note takes the outcome of a report, and returns what to tell the others; "" for nothing.
func (w *ReportWatch) Note(err error, led bool, now time.Time) string {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case err == nil || !led: // the want of a leader is a finding of its own
		w.since = time.Time{}
	case w.since.IsZero():
		w.since = now
	case now.Sub(w.since) < unreportedAfter:
	case errors.Is(err, context.DeadlineExceeded): // its text differs with each try
		return "the host that leads does not confirm them"
	default:
		return err.Error()
	}
	return ""
}
