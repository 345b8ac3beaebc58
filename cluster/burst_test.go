package cluster

import (
	"crypto/rand"
	"slices"
	"testing"
	"time"

	"vcn/internal/vitals"
)

func TestNewsOfAllHostsAtOnceSpreadsInFewPackets_Slow(t *testing.T) {
	const hosts = 40
	simulate(t, func(t *testing.T, w *world) {
		for range hosts {
			w.add()
		}
		time.Sleep(15 * time.Second)
		// An advert of this size fills a packet.
		a := Advert{CPUs: 8}
		for range 30 {
			a.Version += rand.Text()
		}
		before := w.sim.packets.Load()
		for _, h := range w.hosts {
			if err := h.SetAdvert(a); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(10 * time.Second)
		missed := 0
		for _, h := range w.hosts {
			missed += len(slices.DeleteFunc(h.Members(), func(m Member) bool { return m.CPUs == a.CPUs && m.Status == StatusAlive }))
		}
		// Gossip is random. The periodic exchange mends the rare miss.
		if missed > hosts*hosts/100 {
			t.Errorf("%d of %d adverts have not arrived", missed, hosts*hosts)
		}
		// Broadcasts alone take eight packets for each advert.
		each := (w.sim.packets.Load() - before) / hosts
		t.Logf("each host sent %d packets, and %d adverts are missing", each, missed)
		if each > 5*hosts {
			t.Errorf("want at most %d", 5*hosts)
		}
		if slices.ContainsFunc(w.hosts, func(h *host) bool { return h.gossip.inBurst() }) {
			t.Error("the burst has not ended")
		}
	})
}

func TestEndlessNewsDoesNotFloodTheHosts_Slow(t *testing.T) {
	const hosts, seconds = 30, 5
	simulate(t, func(t *testing.T, w *world) {
		for range hosts {
			w.add()
		}
		time.Sleep(10 * time.Second)
		leader, before, last := w.leader(), w.sim.packets.Load(), ""
		for range seconds * time.Second / spreadEvery {
			last = rand.Text()
			leader.SetVitals(func(v *vitals.Vitals) { v.Unreported = last })
			time.Sleep(spreadEvery)
		}
		// Pings at the full pace and their answers are 60 packets a second.
		if each := (w.sim.packets.Load() - before) / hosts / seconds; each > 30 {
			t.Errorf("each host sent %d packets a second, want at most 30", each)
		}
		for _, h := range w.hosts {
			w.eventually("the last news to arrive", 2*time.Minute, func() bool {
				m, _ := h.member(leader.cfg.HostID)
				return m.Vitals.Unreported == last
			})
		}
	})
}

func TestNewsWithoutRoomInAPacketGoesByExchange(t *testing.T) {
	for room, want := range map[int]int64{1400: 0, 100: burstExchanges} {
		g := newGossip(&Node{})
		g.tell(chunk{host: "h1", many: 1, data: make([]byte, 400)})
		g.GetBroadcasts(0, room)
		if got := g.owed.Load(); got != want {
			t.Errorf("with room for %d bytes %d exchanges are owed, want %d", room, got, want)
		}
	}
}
