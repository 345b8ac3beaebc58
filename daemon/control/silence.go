package control

import (
	"sync"
	"time"

	"vcn/fsm/model"
)

// reporters remembers when each host last showed in this term that it works on its assignment. The state
// cannot tell: it is not given reports that repeat themselves.
type reporters struct {
	mu    sync.Mutex
	since time.Time // the begin of the term
	last  map[string]reported
}

type reported struct {
	at      time.Time
	applied uint64
}

func (r *reporters) begin(now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.since, r.last = now, map[string]reported{}
}

// heard notes a report. It counts if it is about the host's present assignment, which has this version, or
// about a newer one than the host's last report.
func (r *reporters) heard(rep *model.HostReport, version uint64, now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.last != nil && (rep.Applied >= version || rep.Applied > r.last[rep.Host].applied) {
		r.last[rep.Host] = reported{now, rep.Applied}
	}
}

// Silence returns how long a host has sent no report that keeps up with its assignment. It counts only the
// time in which this host has led and that host has been alive.
func (c *Control) Silence(h *model.Host) time.Duration {
	r := &c.reporters
	r.mu.Lock()
	last, since := r.last[h.ID].at, r.since
	r.mu.Unlock()
	if since.IsZero() || c.cfg.State.View().InRecovery() {
		return 0
	}
	if last.IsZero() {
		last = since
	}
	return min(time.Since(last), c.now().Sub(h.StatusSince))
}
