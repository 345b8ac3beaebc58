package httpapi

import (
	"sync"
	"time"
)

const (
	// batchEvery is how often the leader commits reports while many hosts send them.
	batchEvery = 250 * time.Millisecond
	// batchHosts are that many hosts, within batchWindow.
	batchHosts  = 10
	batchWindow = 2 * time.Second
)

// reportBatches makes the reports of many hosts reach Raft at the same moment. They then share a compressed log
// entry, a write to each voter's disk, and a round of the leader's tasks.
type reportBatches struct {
	mu     sync.Mutex
	recent [batchHosts]hostReported // the hosts that reported last, the latest first
}

type hostReported struct {
	host string
	at   time.Time
}

// delay returns how long a report that arrives now waits for others.
func (b *reportBatches) delay(host string, now time.Time) time.Duration {
	b.mu.Lock()
	defer b.mu.Unlock()
	i := 0
	for i < batchHosts-1 && b.recent[i].host != host {
		i++
	}
	copy(b.recent[1:], b.recent[:i])
	b.recent[0] = hostReported{host, now}
	if now.Sub(b.recent[batchHosts-1].at) > batchWindow {
		return 0
	}
	return now.Truncate(batchEvery).Add(batchEvery).Sub(now)
}
