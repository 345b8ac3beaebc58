package cluster

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"

	"vcn/internal/pause"
)

// gossip holds what this host has heard. memberlist calls its methods with its
// own locks held, so they never call memberlist back.
type gossip struct {
	n     *Node
	list  *memberlist.Memberlist
	keys  *memberlist.Keyring
	queue *memberlist.TransmitLimitedQueue

	mu      sync.Mutex
	hosts   map[string]*heard
	partial map[string]*partial
	alive   atomic.Int64 // read under the queue's lock, so not under mu
	own     Advert       // as last published, or to be
	dirty   bool         // own changed since it was sent
	sentAt  time.Time    // of own
	wake    chan struct{}
	news    chan struct{} // there is something to spread
	probes  chan probe    // to be answered
	echoes  chan probe

	described atomic.Bool   // SetAdvert has been called
	unsent    atomic.Bool   // a broadcast was queued since the last packet
	recent    atomic.Int64  // new adverts of hosts outside the Raft group; exchange halves it in each round
	owed      atomic.Int64  // exchanges that are to make up for adverts not passed on
	counted   chan struct{} // one of the two has risen
}

// heard is one host as gossip knows it, ourselves included.
type heard struct {
	advert   Advert
	packed   []byte // nil: no advert yet
	addr     string // gossip address
	status   Status
	since    time.Time
	advertAt time.Time
	inGossip bool // memberlist has it alive
}

func newGossip(n *Node) *gossip {
	g := &gossip{
		n: n, hosts: map[string]*heard{}, partial: map[string]*partial{}, wake: make(chan struct{}, 1), news: make(chan struct{}, 1),
		probes: make(chan probe, 64), echoes: make(chan probe, 64), counted: make(chan struct{}, 1), keys: &memberlist.Keyring{},
	}
	g.queue = newQueue(g.aliveCount)
	// Sequence numbers go on growing over a restart because they start at the
	// clock; should the clock have gone back, merge sees our old advert and jumps.
	g.own = Advert{
		HostID: n.cfg.HostID, Name: n.cfg.Name, FailureDomain: n.cfg.FailureDomain,
		NeverPeer: n.cfg.NeverPeer, Incarnation: n.cfg.Incarnation, Credentials: n.cfg.Trust.Serial, Seq: uint64(time.Now().UnixNano()),
	}
	return g
}

// start opens the sockets. The own advert must carry the internal address by then.
func (g *gossip) start() error {
	c, t := &g.n.cfg, &g.n.cfg.Timing
	m := memberlist.DefaultLANConfig()
	m.Name = c.HostID
	m.Label = gossipLabel(c.ClusterID)
	if err := setGossipKeys(g.keys, c.credentials()); err != nil {
		return err
	}
	m.Keyring = g.keys
	m.BindAddr, m.BindPort = c.GossipBind.Addr().String(), int(c.GossipBind.Port())
	m.AdvertiseAddr, m.AdvertisePort = m.BindAddr, m.BindPort
	if c.GossipAdvertise.IsValid() {
		m.AdvertiseAddr, m.AdvertisePort = c.GossipAdvertise.Addr().String(), int(c.GossipAdvertise.Port())
	}
	m.ProbeInterval, m.ProbeTimeout, m.PushPullInterval = t.ProbeInterval, t.ProbeTimeout, t.PushPull
	m.GossipInterval, m.GossipNodes = gossipIdle, gossipTo
	m.EnableCompression = false // adverts are packed already, and the rest is a few bytes
	m.TCPTimeout = 5 * time.Second
	m.DeadNodeReclaimTime = 10 * time.Second // a dead host may come back at another address
	m.Delegate, m.Events, m.Alive = g, g, g
	m.Logger = gossipLogger(g.n.log)
	m.DNSConfigPath = ""
	transport, err := g.n.net.Gossip(c.GossipBind)
	if err != nil {
		return fmt.Errorf("start gossip: %w", err)
	}
	m.Transport = transport
	if g.list, err = memberlist.Create(m); err != nil {
		return fmt.Errorf("start gossip on %v: %w", c.GossipBind, err)
	}
	return nil
}

func gossipLabel(clusterID string) string { return "vcn/" + clusterID }

func (g *gossip) aliveCount() int { return max(1, int(g.alive.Load())) }

func (g *gossip) host(id string) *heard {
	h := g.hosts[id]
	if h == nil {
		h = &heard{status: StatusUnknown, since: time.Now(), advert: Advert{HostID: id}}
		g.hosts[id] = h
	}
	return h
}

// NotifyJoin: memberlist has found a host alive.
func (g *gossip) NotifyJoin(m *memberlist.Node) { g.noteAlive(m) }

// NotifyUpdate: its address or meta changed.
func (g *gossip) NotifyUpdate(m *memberlist.Node) { g.noteAlive(m) }

func (g *gossip) noteAlive(m *memberlist.Node) {
	g.mu.Lock()
	if len(g.hosts) >= membersMax && g.hosts[m.Name] == nil || !idPattern.MatchString(m.Name) {
		g.mu.Unlock()
		g.n.log.Warn("host ignored: too many, or malformed id", "peer", m.Name)
		return
	}
	h := g.host(m.Name)
	if !h.inGossip {
		h.inGossip = true
		h.status, h.since = StatusAlive, time.Now()
		g.alive.Add(1)
	}
	h.addr = m.Address()
	g.mu.Unlock()
	g.stir()
	g.n.changed()
}

// NotifyLeave: a host died.
func (g *gossip) NotifyLeave(m *memberlist.Node) {
	g.mu.Lock()
	if h := g.hosts[m.Name]; h != nil && h.inGossip {
		h.inGossip = false
		g.alive.Add(-1)
		h.status, h.since = StatusDead, time.Now()
	}
	g.mu.Unlock()
	g.stir() // memberlist has queued it before
	g.n.changed()
}

// NodeMeta is empty: everything is in the advert.
func (g *gossip) NodeMeta(int) []byte { return nil }

// NotifyMsg takes a chunk of an advert, an expulsion, a probe or an echo.
func (g *gossip) NotifyMsg(b []byte) {
	if len(b) > 0 && b[0] == kindNotice {
		g.n.expel(string(b[1:]))
		return
	}
	if len(b) > 0 && (b[0] == kindProbe || b[0] == kindEcho) {
		g.heardProbe(b)
		return
	}
	c, err := decodeChunk(b)
	if err != nil {
		g.n.log.Debug("gossip message ignored", "err", err)
		return
	}
	g.mu.Lock()
	h := g.hosts[c.host]
	if h != nil && h.packed != nil && h.advert.Seq >= c.seq && c.host != g.own.HostID {
		g.mu.Unlock()
		return
	}
	ofPeer := h != nil && h.advert.RaftRole != RoleNone
	p := g.partial[c.host]
	if p == nil {
		if len(g.partial) >= membersMax {
			clear(g.partial) // push/pull mends what this loses
		}
		p = &partial{}
		g.partial[c.host] = p
	}
	fresh, packed := p.add(c)
	if packed != nil {
		delete(g.partial, c.host)
	}
	g.mu.Unlock()
	if fresh && c.host != g.n.cfg.HostID {
		g.relay(c, ofPeer)
	}
	if packed != nil {
		g.merge(packed, false)
	}
}

// merge takes a whole advert if it is news; spread passes it on in chunks.
func (g *gossip) merge(packed []byte, spread bool) {
	a, err := decodeAdvert(packed)
	if err != nil {
		g.n.log.Debug("advert ignored", "err", err)
		return
	}
	if a.HostID != g.n.cfg.HostID && g.n.out.has(a.HostID) {
		return
	}
	if a.HostID != g.n.cfg.HostID {
		g.n.takeProof(a.HostID, a.Proof)
	}
	g.mu.Lock()
	if a.HostID == g.own.HostID {
		if known := a.claim(); g.own.claim().Outdated(known) {
			g.n.replaced.Store(&known)
			defer g.n.changed()
		} else if a.Seq > g.own.Seq || a.Seq == g.own.Seq && !bytes.Equal(packed, g.host(a.HostID).packed) {
			// The advert is from before the restart, and its clock was not behind ours. Other hosts ignore ours until it has a higher number.
			g.own.Seq, g.dirty, g.sentAt = a.Seq, true, time.Time{}
			pause.Wake(g.wake)
		}
		g.mu.Unlock()
		return
	}
	if len(g.hosts) >= membersMax && g.hosts[a.HostID] == nil {
		g.mu.Unlock()
		return
	}
	h := g.host(a.HostID)
	if h.packed != nil && (a.claim().Outdated(h.advert.claim()) || h.advert.Seq >= a.Seq && a.Incarnation <= h.advert.Incarnation) {
		g.mu.Unlock()
		return
	}
	h.advert, h.packed, h.advertAt = a, packed, time.Now()
	g.mu.Unlock()
	if a.RaftRole == RoleNone {
		g.countAdvert()
	}
	if spread {
		for _, c := range split(a.HostID, a.Seq, packed) {
			g.relay(c, a.RaftRole != RoleNone)
		}
	}
	g.n.changed()
}

// GetBroadcasts hands memberlist what fits in its next packet.
func (g *gossip) GetBroadcasts(overhead, limit int) [][]byte {
	unsent := g.unsent.Swap(false)
	out := g.queue.GetBroadcasts(overhead, limit)
	if unsent && len(out) == 0 {
		// memberlist's own news comes first. After a start it tells of each host, which fills the packets for long.
		g.oweExchanges()
	}
	return out
}

// LocalState is every expulsion and every advert known, each behind its length (4 bytes,
// big-endian), and then the adverts' ages. Expulsions come first: a host that was off learns whom not
// to talk to before it learns any address.
func (g *gossip) LocalState(bool) []byte {
	var out []byte
	for _, text := range g.n.out.notices() {
		out = binary.BigEndian.AppendUint32(out, uint32(len(text)))
		out = append(out, text...)
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	ages := binary.BigEndian.AppendUint32(nil, agesMark)
	for _, h := range g.hosts {
		if h.packed == nil || len(out)+len(h.packed) > advertStateMax {
			continue
		}
		if h.status == StatusUnknown && time.Since(h.since) > deadRememberedMax {
			continue
		}
		out = binary.BigEndian.AppendUint32(out, uint32(len(h.packed)))
		out = append(out, h.packed...)
		ages = binary.BigEndian.AppendUint64(ages, uint64(time.Since(h.advertAt)))
	}
	return append(out, ages...)
}

// MergeRemoteState takes what LocalState of another host made.
func (g *gossip) MergeRemoteState(b []byte, _ bool) {
	// Most adverts are known to the byte, and need not be unpacked again.
	known := map[string]bool{}
	g.mu.Lock()
	for id, h := range g.hosts {
		if h.packed != nil && id != g.own.HostID {
			known[string(h.packed)] = true
		}
	}
	g.mu.Unlock()
	news := len(known) > 0 // what a newcomer learns is known to all others
	var adverts [][]byte
	for len(b) >= 4 {
		size := int(binary.BigEndian.Uint32(b))
		if size == agesMark {
			g.takeAges(adverts, b[4:])
			return
		}
		if size > AdvertBytesMax || size > len(b)-4 {
			g.n.log.Debug("gossip state ignored", "bytes", size)
			return
		}
		if frame := b[4 : 4+size]; isNotice(frame) {
			g.n.expel(string(frame))
		} else if adverts = append(adverts, frame); !known[string(frame)] {
			g.merge(slices.Clone(frame), news)
		}
		b = b[4+size:]
	}
}

// update changes the own advert. soon sends it at once; otherwise small changes
// wait for company, the longer the more hosts there are.
func (g *gossip) update(soon bool, change func(a *Advert)) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	next := g.own
	change(&next)
	next.HostID, next.Seq = g.own.HostID, g.own.Seq
	if reflect.DeepEqual(next, g.own) {
		return nil // what is not sent yet will be
	}
	if _, err := new(next.withReading(time.Now())).encode(); err != nil {
		return err
	}
	g.own, g.dirty = next, true
	if soon {
		g.sentAt = time.Time{}
	}
	pause.Wake(g.wake)
	return nil
}

// flush publishes the own advert when it is time, and says when to look again.
func (g *gossip) flush() (again time.Duration) {
	g.mu.Lock()
	if !g.dirty {
		g.mu.Unlock()
		return time.Hour
	}
	pause := max(time.Second, time.Duration(g.alive.Load())*250*time.Millisecond)
	if wait := pause - time.Since(g.sentAt); wait > 0 && !g.sentAt.IsZero() {
		g.mu.Unlock()
		return wait
	}
	g.own.Seq++
	now := time.Now()
	sent := g.own.withReading(now)
	packed, err := sent.encode()
	if err != nil { // update has tried it already
		g.mu.Unlock()
		g.n.log.Error("advert not sent", "err", err)
		return time.Hour
	}
	g.dirty, g.sentAt = false, now
	h := g.host(g.own.HostID)
	h.advert, h.packed, h.advertAt = sent, packed, now
	seq := g.own.Seq
	g.mu.Unlock()
	for _, c := range split(g.n.cfg.HostID, seq, packed) {
		g.tell(c)
	}
	g.n.changed()
	return time.Hour
}

// publish runs until ctx ends.
func (g *gossip) publish(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-g.wake:
		case <-time.After(g.flush()):
		}
	}
}

// Join contacts gossip addresses ("ip:port"); one answer is enough. The node
// goes on looking for hosts it has lost by itself afterwards.
func (n *Node) Join(ctx context.Context, peers []string) error {
	if len(peers) == 0 {
		return nil
	}
	for _, p := range peers {
		if _, err := netip.ParseAddrPort(p); err != nil {
			return fmt.Errorf("join cluster: %w", err)
		}
	}
	n.saved.add(peers)
	got := make(chan error, 1)
	if !n.spawn(func() {
		_, err := n.gossip.list.Join(peers)
		got <- err
	}) {
		return ErrShutdown
	}
	select {
	case err := <-got:
		if err != nil {
			return fmt.Errorf("join cluster: %w", err)
		}
		return nil
	case <-ctx.Done():
		return fmt.Errorf("join cluster: %w", ctx.Err())
	case <-n.done:
		return ErrShutdown
	}
}

// rejoin looks for hosts that gossip has lost: memberlist forgets the dead after
// half a minute, and two halves of a cut network would never meet again.
func (n *Node) rejoin(ctx context.Context) {
	for {
		every := n.cfg.Timing.Rejoin
		if !pause.For(ctx, every+time.Duration(rand.Int64N(int64(every)/4+1))) {
			return
		}
		lost, alone := n.lostPeers()
		if len(lost) == 0 {
			continue
		}
		rand.Shuffle(len(lost), func(i, j int) { lost[i], lost[j] = lost[j], lost[i] })
		tries := 1
		if alone {
			tries = 3
		}
		for _, addr := range lost[:min(tries, len(lost))] {
			if _, err := n.gossip.list.Join([]string{addr}); err != nil {
				n.log.Debug("host still out of reach", "gossip", addr, "err", err)
			}
		}
	}
}

// lostPeers are gossip addresses where a host should be that is not alive.
func (n *Node) lostPeers() (addrs []string, alone bool) {
	alive := map[string]bool{}
	alone = true
	for _, m := range n.Members() {
		switch {
		case m.Status == StatusAlive:
			alive[m.Gossip] = true
			alone = alone && m.HostID == n.cfg.HostID
		case m.Gossip != "":
			addrs = append(addrs, m.Gossip)
		}
	}
	if alone {
		addrs = append(addrs, n.saved.list()...)
	}
	addrs = slices.DeleteFunc(addrs, func(a string) bool { return alive[a] })
	slices.Sort(addrs)
	return slices.Compact(addrs), alone
}
