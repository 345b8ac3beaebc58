package cluster

import (
	"encoding/binary"
	"maps"
	"math"
	"time"

	"vcn/internal/pause"
)

// Each advert says what its host's wall clock showed when it was sent. Others count on from that, so they
// must know the advert's age. Broadcasts are taken as new. A full exchange ends with the ages of its adverts:
//
//	4 bytes  agesMark, a length that no advert has
//	8 bytes  for each advert, in their order: its age in nanoseconds
const agesMark = math.MaxUint32

// keyWall is the key of the reading in Advert.Extra.
const keyWall = "wall"

// readingEvery returns after how long a host sends its advert again, for the drift of clocks. The whole
// cluster sends about one in ten seconds, because every advert is work for every host.
func readingEvery(hosts int) time.Duration { return time.Duration(max(hosts, 3)) * 10 * time.Second }

// withReading returns the advert as it is sent at this time.
func (a Advert) withReading(now time.Time) Advert {
	extra := map[string]string{keyWall: now.UTC().Format(time.RFC3339Nano)}
	maps.Copy(extra, a.Extra)
	a.Extra = extra
	return a
}

// Wall returns what the host's wall clock shows now, or zero if it has not said.
func (m Member) Wall() time.Time {
	at, err := time.Parse(time.RFC3339Nano, m.Extra[keyWall])
	if err != nil {
		return time.Time{}
	}
	return at.Add(time.Since(m.AdvertAt))
}

// readingDue reports whether a reading is too old, or the clock has been set since. It has passed by the
// monotonic clock, and shown by the wall clock.
func readingDue(passed, shown time.Duration, hosts int) bool {
	return passed >= readingEvery(hosts) || (shown-passed).Abs() > time.Second
}

// renewReading has the own advert sent again if its reading is due.
func (g *gossip) renewReading() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if now, at := time.Now(), g.host(g.own.HostID).advertAt; readingDue(now.Sub(at), now.Round(0).Sub(at), g.aliveCount()) {
		g.dirty = true
		pause.Wake(g.wake)
	}
}

// takeAges corrects when adverts were sent. Whoever hears one takes it for younger than it is, so the
// highest age is the best.
func (g *gossip) takeAges(adverts [][]byte, ages []byte) {
	if len(ages) != 8*len(adverts) {
		return
	}
	sent, now := map[string]time.Time{}, time.Now()
	for i, packed := range adverts {
		sent[string(packed)] = now.Add(-time.Duration(binary.BigEndian.Uint64(ages[8*i:])))
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	for id, h := range g.hosts {
		if at, ok := sent[string(h.packed)]; ok && id != g.own.HostID && at.Before(h.advertAt) {
			h.advertAt = at
		}
	}
}
