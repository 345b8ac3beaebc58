package daemon

import (
	"context"
	"errors"
	"sync"
	"time"

	"vcn/fsm"
	"vcn/internal/vitals"
)

// unreportedAfter is how long reports may fail while a host leads. One try takes up to ten seconds.
const unreportedAfter = 30 * time.Second

// reportWatch knows since when this host's reports fail although a host leads.
type reportWatch struct {
	mu    sync.Mutex
	since time.Time
}

// note takes the outcome of a report, and returns what to tell the others; "" for nothing.
func (w *reportWatch) note(err error, led bool, now time.Time) string {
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

// Report hands the host's account to the leader, and gossips a failure that lasts.
func (s agentSource) Report(ctx context.Context, r fsm.HostReport) error {
	err := s.Client.Report(ctx, r)
	_, _, led := s.node.Leader()
	why := s.reports.note(err, led, time.Now())
	s.node.SetVitals(func(v *vitals.Vitals) { v.Unreported = why })
	return err
}
