package cluster

import "testing"

func TestAdvertsOfOneLengthDoNotReplaceEachOtherInTheQueue(t *testing.T) {
	q := newQueue(func() int { return 3 })
	for _, c := range []chunk{{host: "h3", seq: 1}, {host: "h3", seq: 2}, {host: "h1", seq: 1}, {host: "h2", seq: 1}} {
		q.QueueBroadcast(&queued{c, c.encode()})
	}
	if got := len(q.GetBroadcasts(0, 1400)); got != 3 {
		t.Errorf("%d adverts are sent, want the latest of each of 3 hosts", got)
	}
}
